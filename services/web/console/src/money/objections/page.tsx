/** Objections to what a trip cost or paid, with their sums. */
import { query, setQuery } from '../../../../shared/src/page/address';
import { get, type Schemas } from '../../../../shared/src/gateway/api';
import { clockTime, money } from '../../../../shared/src/locale/format';
import { t } from '../../locale/language';
import type { LiveCity } from '../../live/feed';
import { addressWith, Nothing, Split, Switch, Totals } from '../../parts/layout';
import { MonthFilter, ofMonth } from '../../parts/month';
import { ListEnd, usePaged } from '../../parts/paged';
import { total } from '../../parts/data/total';
import { refreshQueues } from '../../today/queues';
import { Case, Objector } from './case';

type Objection = Schemas['ObjectionView'];

const VIEWS = [
  ['OPEN', t('Open', 'Offen')],
  ['ACCEPTED', t('Accepted', 'Angenommen')],
  ['REJECTED', t('Rejected', 'Abgelehnt')],
] as const;

export function ObjectionsPage({ city }: { city: LiveCity }) {
  const { id, currency, time_zone: zone } = city.city;
  const state = VIEWS.find(([key]) => key === query.value.get('show'))?.[0] ?? 'OPEN';
  const list = usePaged(state, async (page_token, signal) => {
    const page = await get('/v1/operator/objections', { query: { city: id, state, page_token }, signal });
    return { items: page.objections, next: page.next_page_token };
  });
  const changed = () => {
    list.reload();
    refreshQueues();
  };
  const shown = list.items?.filter((objection) => ofMonth(objection.created_at, zone));
  const chosen = shown?.find((objection) => objection.id === query.value.get('objection'));
  return (
    <main class="page">
      <div class="page-head">
        <h1>{t('Disputes', 'Reklamationen')}</h1>
        <Switch name={t('Filter disputes', 'Reklamationen filtern')} options={VIEWS} value={state} choose={(key) => setQuery({ show: key === 'OPEN' ? undefined : key, objection: undefined })} />
        <MonthFilter times={list.items?.map((objection) => objection.created_at) ?? []} zone={zone} />
      </div>
      {!!shown?.length && (
        <Totals
          of={[
            [t('Disputes', 'Reklamationen'), shown.length, list.more && t('excluding older ones', 'ohne ältere')],
            [t('Disputed amount', 'Strittige Beträge'), total(shown.map((one) => one.charge), currency)],
            ...(state === 'ACCEPTED' ? [[t('Granted', 'Gewährt'), total(shown.map((one) => one.amount), currency)] as const] : []),
          ]}
        />
      )}
      <Split name={t('Dispute', 'Reklamation')} chosen={chosen?.id} details={chosen && <Case city={city} objection={chosen} changed={changed} />} close={() => setQuery({ objection: undefined })}>
        {shown?.length === 0 && (
          <Nothing title={state === 'OPEN' && !list.items?.length ? t('No open disputes', 'Keine offenen Reklamationen') : t('No disputes', 'Keine Reklamationen')}>
            <p>{t('Riders and drivers can dispute a charge in their app.', 'Fahrgäste und Fahrer können einen Betrag in ihrer App reklamieren.')}</p>
          </Nothing>
        )}
        {!!shown?.length && <Cases objections={shown} chosen={chosen} zone={zone} />}
        <ListEnd list={list} />
      </Split>
    </main>
  );
}

function Cases({ objections, chosen, zone }: { objections: readonly Objection[]; chosen: Objection | undefined; zone: string }) {
  return (
    <div class="scrolls card">
      <table class="trips">
        <thead>
          <tr>
            <th>{t('Raised by', 'Eingereicht von')}</th>
            <th class="spare">{t('Complaint', 'Worum es geht')}</th>
            <th>{t('Received', 'Eingegangen')}</th>
            <th class="number">{t('Amount', 'Betrag')}</th>
          </tr>
        </thead>
        <tbody>
          {objections.map((objection) => (
            <tr key={objection.id} aria-current={objection === chosen}>
              <td>
                <a class="opens" href={addressWith('objection', objection.id)}>
                  <Objector objection={objection} />
                </a>
                <small>{objection.rider ? t('Rider', 'Fahrgast') : t('Driver', 'Fahrer')}</small>
                {objection.pending && <span class="badge bad">{t('Incomplete', 'Nicht vollständig')}</span>}
              </td>
              <td class="wraps spare">
                <span class="excerpt">{objection.text}</span>
              </td>
              <td>{objection.created_at && clockTime(objection.created_at, zone, 'day')}</td>
              <td class="number">{money(objection.charge)}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}
