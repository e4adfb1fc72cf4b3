/** One payout: its file for the bank, who gets how much, and the bank's result. */
import { useState } from 'preact/hooks';
import { download, get, post, type Schemas } from '../../../../shared/src/gateway/api';
import { clockTime, money } from '../../../../shared/src/locale/format';
import { may } from '../../people/fleets/me';
import { t, words } from '../../locale/language';
import type { City } from '../../live/feed';
import type { PageProps } from '../../pages';
import { Ask, textOf } from '../../parts/ask';
import { Part, Waiting } from '../../parts/layout';
import { useLoaded } from '../../parts/data/load';
import { DriverName } from '../../parts/name';
import { driverName } from '../../parts/data/names';
import { say } from '../../parts/notice';
import { total } from '../../parts/data/total';
import { problemText } from '../../locale/problems';
import { Row } from '../../parts/row';
import { refreshQueues } from '../../today/queues';
import { LeftOut } from './left-out';
import './payouts.css';

type Batch = Schemas['PayoutView'];
type Line = Schemas['PayoutLineView'];

const payee = (line: Line) => line.account?.holder ?? driverName(line.driver);

export function PayoutPage({ id, city }: PageProps) {
  return (
    <main class="page">
      <div class="page-head">
        <a class="back" href="/console/payouts">
          {t('All payouts', 'Alle Auszahlungen')}
        </a>
        <h1>{t('Payout', 'Auszahlung')}</h1>
      </div>
      <div class="columns">
        <BatchParts id={id} city={city.city} changed={refreshQueues} />
      </div>
    </main>
  );
}

export function BatchState({ batch }: { batch: Batch }) {
  return (
    <span class="mark" data-kind={batch.state === 'OPEN' ? 'new' : 'good'}>
      {batch.state === 'OPEN' ? t('Awaiting the bank', 'Wartet auf die Bank') : words(batch.state)}
    </span>
  );
}

/** Two cards: the payout with its buttons, and its lines. */
export function BatchParts({ id, city, changed }: { id: string; city: City; changed: () => void }) {
  const [isConfirming, setConfirming] = useState(false);
  const { value: batch, problem, reload } = useLoaded(id, (stop) => get('/v1/operator/payouts/{id}', { id, signal: stop }));
  if (!batch) {
    return (
      <Part title={t('Payout', 'Auszahlung')}>
        <Waiting problem={problem} reload={reload} />
      </Part>
    );
  }
  const save = (format: 'csv' | 'pain.001') => async () => {
    try {
      await download('GET', '/v1/operator/payouts/{id}/file', `payout-${id}`, { id, query: { format } });
      say(t('The file is in your downloads. Upload it to your bank, and confirm when the bank has paid.', 'Die Datei ist in Ihren Downloads. Laden Sie sie bei Ihrer Bank hoch, und bestätigen Sie, wenn die Bank gezahlt hat.'));
    } catch (error) {
      say(problemText(error));
    }
  };
  const confirmed = () => {
    reload();
    changed();
  };
  const lines = batch.lines ?? [];
  const failed = lines.filter((line) => line.state === 'FAILED');
  const isSepa = lines.some((line) => line.account?.has_iban) && batch.total?.currency === 'EUR';
  const sum = money(batch.total);
  return (
    <>
      <Part title={batch.count === 1 ? t(`${sum} to 1 driver`, `${sum} an 1 Fahrer`) : t(`${sum} to ${batch.count} drivers`, `${sum} an ${batch.count} Fahrer`)}>
        <dl class="facts">
          <Row name={t('Status', 'Status')}>
            <BatchState batch={batch} />
          </Row>
          {batch.as_of && <Row name={t('Earnings up to', 'Guthaben bis')}>{clockTime(batch.as_of, city.time_zone, 'date')}</Row>}
          {failed.length > 0 && <Row name={t('Returned by the bank', 'Von der Bank zurückgegeben')}>{total(failed.map((line) => line.amount))}</Row>}
        </dl>
        <LeftOut drivers={batch.left_out ?? []} />
        <p class="actions">
          {batch.state === 'OPEN' && may('payments:write') && (
            <button class="main" onClick={() => setConfirming(true)}>
              {t('Confirm…', 'Bestätigen…')}
            </button>
          )}
          {isSepa && <button onClick={save('pain.001')}>{t('Download for the bank (pain.001)', 'Für die Bank herunterladen (pain.001)')}</button>}
          <button onClick={save('csv')}>{t('Download as CSV', 'Als CSV herunterladen')}</button>
        </p>
        {isConfirming && <Confirm batch={batch} changed={confirmed} close={() => setConfirming(false)} />}
      </Part>
      <Lines lines={lines} />
    </>
  );
}

function Lines({ lines }: { lines: readonly Line[] }) {
  const [text, setText] = useState('');
  const wanted = text.trim().toLowerCase();
  const matches = (line: Line) => [driverName(line.driver), line.account?.holder, line.reference].join(' ').toLowerCase().includes(wanted);
  // What the bank has returned needs work, so it stands first.
  const found = (wanted ? lines.filter(matches) : lines).toSorted((a, b) => Number(b.state === 'FAILED') - Number(a.state === 'FAILED'));
  const label = t('Name, plate or reference', 'Name, Kennzeichen, Referenz');
  return (
    <Part title={t('Payments', 'Zahlungen')} aside={<input type="search" aria-label={label} placeholder={label} value={text} onInput={(event) => setText(event.currentTarget.value)} />}>
      {found.length === 0 && <p class="empty">{t('No matching payments.', 'Keine Zahlung passt.')}</p>}
      <ul class="payout-lines">
        {found.map((line) => (
          <li key={line.number}>
            <a href={`/console/drivers/${line.driver}`} data-row>
              <DriverName id={line.driver} />
            </a>
            <b class="number">{money(line.amount)}</b>
            {line.account && (
              <small class="hint">
                <bdi>{line.account.holder}</bdi>, …{line.account.number_end}
              </small>
            )}
            {line.state === 'FAILED' && <small class="no">{t(`Not paid: ${line.failure}`, `Nicht bezahlt: ${line.failure}`)}</small>}
            {wanted && <small class="id">{line.reference}</small>}
          </li>
        ))}
      </ul>
    </Part>
  );
}

/** The operator names the payments that the bank refused. All others count as paid. */
function Confirm({ batch, changed, close }: { batch: Batch; changed: () => void; close: () => void }) {
  const [failed, setFailed] = useState<readonly string[]>([]);
  const lines = batch.lines ?? [];
  const toggle = (driver: string) => setFailed(failed.includes(driver) ? failed.filter((one) => one !== driver) : [...failed, driver]);
  const submit = async (fields: FormData) => {
    const list = failed.map((driver) => ({ driver, reason: textOf(fields, driver) }));
    await post('/v1/operator/payouts/{id}/confirm', { failed: list }, { id: batch.id }).finally(changed);
    const paid = lines.length - failed.length;
    if (failed.length > 0) return t(`Paid: ${paid} of ${lines.length}. The failed amounts are owed to the drivers again.`, `Bezahlt: ${paid} von ${lines.length}. Die fehlgeschlagenen Beträge sind wieder Guthaben der Fahrer.`);
    return paid === 1 ? t('1 driver paid.', 'Ein Fahrer ist bezahlt.') : t(`${paid} drivers paid.`, `${paid} Fahrer sind bezahlt.`);
  };
  return (
    <Ask title={t('Confirm the bank’s result', 'Ergebnis der Bank bestätigen')} action={t(`Confirm ${lines.length - failed.length} of ${lines.length} payments`, `${lines.length - failed.length} von ${lines.length} Zahlungen bestätigen`)} submit={submit} close={close}>
      <p>{t('Mark the payments that the bank rejected or returned. All others count as paid.', 'Markieren Sie die Zahlungen, die die Bank abgelehnt oder zurückgegeben hat. Alle anderen gelten als bezahlt.')}</p>
      <ul class="failed-lines">
        {lines.map((line) => (
          <li key={line.number}>
            <label class="choice">
              <input type="checkbox" checked={failed.includes(line.driver)} onChange={() => toggle(line.driver)} />
              <span>
                {payee(line)}, {money(line.amount)}
                <small class="id"> {line.reference}</small>
              </span>
            </label>
            {failed.includes(line.driver) && (
              <input name={line.driver} required maxLength={200} placeholder={t('Bank’s reason', 'Grund der Bank')} aria-label={t(`Why the payment to ${payee(line)} failed`, `Warum die Zahlung an ${payee(line)} fehlschlug`)} />
            )}
          </li>
        ))}
      </ul>
    </Ask>
  );
}
