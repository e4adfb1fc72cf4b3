/** What each number of the navigation means, as a sentence. The page Today has the same sentences. */
import { t } from '../locale/language';

export const QUEUE_TEXTS = {
  applications: (count: number) => (count === 1 ? t('1 driver is awaiting approval', '1 Fahrer wartet auf die Prüfung') : t(`${count} drivers are awaiting approval`, `${count} Fahrer warten auf die Prüfung`)),
  papers: (count: number) => (count === 1 ? t('1 driver has expiring documents', 'Bei 1 Fahrer laufen Dokumente ab') : t(`${count} drivers have expiring documents`, `Bei ${count} Fahrern laufen Dokumente ab`)),
  objections: (count: number) => (count === 1 ? t('1 open dispute', '1 offene Reklamation') : t(`${count} open disputes`, `${count} offene Reklamationen`)),
  alerts: (count: number) => (count === 1 ? t('1 open alert', '1 offener Alarm') : t(`${count} open alerts`, `${count} offene Alarme`)),
  payouts: (count: number) =>
    count === 1 ? t('1 payout is awaiting the bank’s result', '1 Auszahlung wartet auf das Ergebnis der Bank') : t(`${count} payouts are awaiting the bank’s result`, `${count} Auszahlungen warten auf das Ergebnis der Bank`),
  riders: (count: number) => (count === 1 ? t('1 rider waiting', '1 Fahrgast wartet') : t(`${count} riders waiting`, `${count} Fahrgäste warten`)),
} as const;
