/** What each number of the navigation means, as a sentence. The page Today has the same sentences. */
import { t } from '../locale/language';

export const QUEUE_TEXTS = {
  applications: (count: number) => (count === 1 ? t('1 driver waits for approval', '1 Fahrer wartet auf die Prüfung') : t(`${count} drivers wait for approval`, `${count} Fahrer warten auf die Prüfung`)),
  papers: (count: number) => (count === 1 ? t('1 driver has papers that expire', 'Bei 1 Fahrer laufen Papiere ab') : t(`${count} drivers have papers that expire`, `Bei ${count} Fahrern laufen Papiere ab`)),
  objections: (count: number) => (count === 1 ? t('1 objection is open', '1 Einspruch ist offen') : t(`${count} objections are open`, `${count} Einsprüche sind offen`)),
  alerts: (count: number) => (count === 1 ? t('1 alert is open', '1 Alarm ist offen') : t(`${count} alerts are open`, `${count} Alarme sind offen`)),
  payouts: (count: number) =>
    count === 1 ? t('1 payout waits for the bank’s result', '1 Auszahlung wartet auf das Ergebnis der Bank') : t(`${count} payouts wait for the bank’s result`, `${count} Auszahlungen warten auf das Ergebnis der Bank`),
  riders: (count: number) => (count === 1 ? t('1 rider waits', '1 Fahrgast wartet') : t(`${count} riders wait`, `${count} Fahrgäste warten`)),
} as const;
