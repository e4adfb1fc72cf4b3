/** What drivers are owed, and the payouts with their sums. */
import { useState } from 'preact/hooks';
import { query, setQuery } from '../../../../shared/src/page/address';
import { get, type Schemas } from '../../../../shared/src/gateway/api';
import { clockTime, money } from '../../../../shared/src/locale/format';
import { may } from '../../people/fleets/me';
import { t } from '../../locale/language';
import type { LiveCity } from '../../live/feed';
import { addressWith, Nothing, Split, Switch, Totals } from '../../parts/layout';
import { useLoaded } from '../../parts/data/load';
import { MonthFilter, ofMonth } from '../../parts/month';
import { ListEnd, usePaged } from '../../parts/paged';
import { total } from '../../parts/data/total';
import { refreshQueues } from '../../today/queues';
import { BatchParts, BatchState } from './batch';
import { CreateBatch } from './create';

type Batch = Schemas['PayoutView'];

const VIEWS = [
  ['', t('All', 'Alle')],
  ['OPEN', t('Open', 'Offen')],
  ['CONFIRMED', t('Confirmed', 'Bestätigt')],
] as const;

const driversText = (count: number) => (count === 1 ? t('1 driver', '1 Fahrer') : t(`${count} drivers`, `${count} Fahrer`));
const payoutsText = (count: number) => (count === 1 ? t('1 payout', '1 Auszahlung') : t(`${count} payouts`, `${count} Auszahlungen`));

export function PayoutsPage({ city: { city } }: { city: LiveCity }) {
  const [isCreating, setCreating] = useState(false);
  const { currency, time_zone: zone } = city;
  const list = usePaged('', async (page_token, signal) => {
    const page = await get('/v1/operator/payouts', { query: { page_token }, signal });
    return { items: page.payouts, next: page.next_page_token };
  });
  const owed = useLoaded(currency, (signal) => get('/v1/operator/payout-preview', { query: { currency }, signal }));
  const changed = () => {
    list.reload();
    owed.reload();
    refreshQueues();
  };
  const view = VIEWS.find(([key]) => key === query.value.get('show'))?.[0] ?? '';
  const chosen = query.value.get('batch');
  const batches = list.items?.filter((batch) => ofMonth(batch.as_of, zone));
  const shown = batches?.filter((batch) => !view || batch.state === view);
  const sumOf = (name: string, state: Batch['state']) => {
    const some = batches?.filter((batch) => batch.state === state);
    return [name, some ? total(some.map((batch) => batch.total), currency) : list.problem && '–', some && payoutsText(some.length)] as const;
  };
  return (
    <main class="page">
      <div class="page-head">
        <h1>{t('Payouts', 'Auszahlungen')}</h1>
        <Switch name={t('Filter payouts', 'Auszahlungen filtern')} options={VIEWS} value={view} choose={(key) => setQuery({ show: key })} />
        <MonthFilter times={list.items?.map((batch) => batch.as_of) ?? []} zone={zone} />
        {may('payments:write') && (
          <span class="actions">
            <button class="main" onClick={() => setCreating(true)}>
              {t('Pay the drivers…', 'Fahrer bezahlen…')}
            </button>
          </span>
        )}
      </div>
      <Totals
        of={[
          [t('Ready to pay', 'Bereit zur Auszahlung'), owed.value ? money(owed.value.total) : owed.problem && '–', owed.value && driversText(owed.value.count)],
          sumOf(t('Awaiting the bank', 'Wartet auf die Bank'), 'OPEN'),
          sumOf(t('Confirmed, with returned payments', 'Bestätigt, mit Rückläufern'), 'CONFIRMED'),
        ]}
      />
      <Split name={t('Payout', 'Auszahlung')} chosen={chosen} details={chosen && <BatchParts id={chosen} city={city} changed={changed} />} close={() => setQuery({ batch: undefined })}>
        {shown?.length === 0 && (
          <Nothing title={list.items?.length ? t('No matching payouts', 'Keine Auszahlung passt') : t('No payouts yet', 'Noch keine Auszahlungen')}>
            <p>{t('A payout reserves what the drivers are owed, and gives you a file for your bank.', 'Eine Auszahlung reserviert das Guthaben der Fahrer und gibt Ihnen eine Datei für Ihre Bank.')}</p>
          </Nothing>
        )}
        {!!shown?.length && <Batches batches={shown} chosen={chosen} zone={zone} />}
        {list.more && <p class="hint">{t('The totals cover only the payouts shown.', 'Die Summen enthalten ältere Auszahlungen erst, wenn sie gezeigt werden.')}</p>}
        <ListEnd list={list} />
      </Split>
      {isCreating && <CreateBatch city={city} changed={changed} close={() => setCreating(false)} />}
    </main>
  );
}

function Batches({ batches, chosen, zone }: { batches: readonly Batch[]; chosen: string | null; zone: string }) {
  return (
    <div class="scrolls card">
      <table class="trips">
        <thead>
          <tr>
            <th>{t('Earnings up to', 'Guthaben bis')}</th>
            <th>{t('Status', 'Status')}</th>
            <th class="number">{t('Total', 'Summe')}</th>
            <th class="number">{t('To', 'An')}</th>
          </tr>
        </thead>
        <tbody>
          {batches.map((batch) => (
            <tr key={batch.id} aria-current={batch.id === chosen}>
              <td>
                <a class="opens" href={addressWith('batch', batch.id)}>
                  {batch.as_of ? clockTime(batch.as_of, zone, 'date') : t('Payout', 'Auszahlung')}
                </a>
              </td>
              <td>
                <BatchState batch={batch} />
              </td>
              <td class="number">{money(batch.total)}</td>
              <td class="number">{driversText(batch.count)}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}
