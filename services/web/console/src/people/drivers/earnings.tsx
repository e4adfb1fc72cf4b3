/** What a driver has earned and was paid, and what they owe. */
import { useState } from 'preact/hooks';
import { query, setQuery } from '../../../../shared/src/page/address';
import { get, post, saveFile, type Schemas } from '../../../../shared/src/gateway/api';
import { clockTime, money, type Money } from '../../../../shared/src/locale/format';
import { instantOf, localText } from '../../../../shared/src/locale/zone';
import { may } from '../fleets/me';
import type { LiveCity } from '../../live/feed';
import { AmountField, amountIn } from '../../parts/amount';
import { Ask, textOf } from '../../parts/ask';
import { Part, Switch, Waiting } from '../../parts/layout';
import { useLoaded } from '../../parts/data/load';
import { Row } from '../../parts/row';
import { t, words } from '../../locale/language';
import { statementFile } from './statement-file';

const PERIODS = [
  ['last', t('Last week', 'Letzte Woche')],
  ['7', t('7 days', '7 Tage')],
  ['30', t('30 days', '30 Tage')],
  ['all', t('All', 'Alle')],
] as const;
type Period = (typeof PERIODS)[number][0];

const DAY_MS = 24 * 60 * 60_000;
/** The newest entries are enough for most questions. */
const LINES = 10;

/** The time of a statement. Last week is from Monday to Sunday, as the city's clock shows them. */
function timesOf(period: Period, now: number, zone: string): { from?: string; to?: string } {
  if (period === 'all') return {};
  if (period !== 'last') return { from: new Date(now - Number(period) * DAY_MS).toISOString() };
  const today = Date.parse(`${localText(now, zone).slice(0, 10)}T00:00Z`);
  const monday = today - ((new Date(today).getUTCDay() + 6) % 7) * DAY_MS;
  const midnight = (day: number) => new Date(instantOf(new Date(day).toISOString().slice(0, 16), zone)).toISOString();
  return { from: midnight(monday - 7 * DAY_MS), to: midnight(monday) };
}

export function Earnings({ driver, name, city }: { driver: string; name: string; city: LiveCity }) {
  const days = (query.value.get('days') ?? '30') as Period;
  const loaded = useLoaded(`${driver} ${days}`, async (stop) => {
    const times = timesOf(days, city.now(), city.city.time_zone);
    return (await get('/v1/operator/drivers/{id}/statement', { id: driver, query: times, signal: stop })).statements;
  });
  const period = (
    <Switch name={t('Period', 'Zeitraum')} options={PERIODS} value={days} choose={(value) => setQuery({ days: value }, true)} />
  );
  return (
    <Part title={t('Earnings', 'Einnahmen')} aside={period}>
      {!loaded.value ? (
        <Waiting problem={loaded.problem} reload={loaded.reload} />
      ) : (
        loaded.value.map((statement) => (
          <Statement key={statement.closing?.currency} driver={driver} name={name} statement={statement} zone={city.city.time_zone} changed={loaded.reload} />
        ))
      )}
      {loaded.value?.length === 0 && <p class="empty">{t('No earnings or payments in this period.', 'In diesem Zeitraum wurde nichts verdient oder bezahlt.')}</p>}
    </Part>
  );
}

interface StatementProps {
  driver: string;
  /** The driver's name, for the name of the file. */
  name: string;
  statement: Schemas['StatementView'];
  zone: string;
  changed: () => void;
}

function Statement({ driver, name, statement, zone, changed }: StatementProps) {
  const { opening, closing, lines } = statement;
  const [isPaying, setPaying] = useState(false);
  const [shown, setShown] = useState(LINES);
  const sums = new Map<string, Money>();
  for (const { kind, amount } of lines) {
    if (amount) sums.set(kind, { ...amount, amount_minor: amount.amount_minor + (sums.get(kind)?.amount_minor ?? 0) });
  }
  const owes = closing && closing.amount_minor < 0 ? { ...closing, amount_minor: -closing.amount_minor } : undefined;
  const record = async (fields: FormData) => {
    const amount = amountIn(fields, 'amount', owes!.currency)!;
    await post('/v1/operator/drivers/{id}/payments', { amount, note: textOf(fields, 'note') }, { id: driver });
    changed();
    return t(`Recorded: the driver paid ${money(amount)}.`, `Eingetragen: Der Fahrer hat ${money(amount)} gezahlt.`);
  };
  return (
    <>
      <dl class="facts">
        <Row name={t('Opening balance', 'Anfangssaldo')}>{money(opening)}</Row>
        {Array.from(sums, ([kind, amount]) => (
          <Row key={kind} name={words(kind)}>
            {money(amount)}
          </Row>
        ))}
        <Row name={owes ? t('The driver owes', 'Der Fahrer schuldet') : t('Owed to the driver', 'Guthaben des Fahrers')}>
          <strong data-level={owes ? 2 : 0}>{money(owes ?? closing)}</strong>
        </Row>
      </dl>
      {owes && may('payments:write') && <button onClick={() => setPaying(true)}>{t('Record a driver payment…', 'Zahlung des Fahrers eintragen…')}</button>}
      {isPaying && owes && (
        <Ask title={t('Driver payment', 'Zahlung des Fahrers')} action={t('Record', 'Eintragen')} submit={record} close={() => setPaying(false)}>
          <p>{t(`Record money that the driver has given you in cash or by bank transfer: at most ${money(owes)}.`, `Tragen Sie Geld ein, das der Fahrer bar oder per Überweisung gezahlt hat: höchstens ${money(owes)}.`)}</p>
          <AmountField name="amount" label={t('Amount', 'Betrag')} currency={owes.currency} required />
          <label>
            {t('Note', 'Notiz')}
            <input name="note" required maxLength={200} placeholder={t('Cash, receipt 17', 'Bar, Quittung 17')} autocomplete="off" />
          </label>
        </Ask>
      )}
      {lines.length > 0 && (
        <div class="scrolls">
          <table class="entries">
            <caption class="unseen">{t('Entries, newest first', 'Einträge, der neueste zuerst')}</caption>
            <thead>
              <tr>
                <th>{t('When', 'Wann')}</th>
                <th>{t('Description', 'Beschreibung')}</th>
                <th class="number">{t('Amount', 'Betrag')}</th>
                <th class="number">{t('Balance', 'Saldo')}</th>
              </tr>
            </thead>
            <tbody>
              {lines.toReversed().slice(0, shown).map((line, at) => (
                // Entries have no ids, and never change.
                // oxlint-disable-next-line react/no-array-index-key
                <tr key={lines.length - at}>
                  <td>{line.at && clockTime(line.at, zone, 'date')}</td>
                  <td>
                    {line.trip || line.payout ? <a href={line.trip ? `/console/trips/${line.trip}` : `/console/payouts/${line.payout}`}>{words(line.kind)}</a> : words(line.kind)}
                  </td>
                  <td class="number">{money(line.amount)}</td>
                  <td class="number">{money(line.balance)}</td>
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
      <p class="actions">
        {lines.length > shown && <button onClick={() => setShown(lines.length)}>{t(`Show all ${lines.length} entries`, `Alle ${lines.length} Einträge zeigen`)}</button>}
        {lines.length > 0 && <button onClick={() => saveFile(statementFile(statement, zone), `${name}.csv`)}>{t('Save as CSV', 'Als CSV speichern')}</button>}
      </p>
    </>
  );
}
