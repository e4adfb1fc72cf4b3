/** The partner fleets, and the rides that fleets offer each other. */
import { useState } from 'preact/hooks';
import { query, setQuery } from '../../../../shared/src/page/address';
import { get, type Schemas } from '../../../../shared/src/gateway/api';
import { addressWith, Nothing, Part, Split, Waiting } from '../../parts/layout';
import { useLoaded } from '../../parts/data/load';
import type { PageProps } from '../../pages';
import { inPercent, t } from '../../locale/language';
import { Row } from '../../parts/row';
import { EditFleet, InviteOperator } from './edit';
import { ownFleet } from './me';
import { HandedRides } from './rides';
import './fleets.css';

type Fleet = Schemas['FleetView'];
type Dialog = { kind: 'new' } | { kind: 'edit' | 'invite'; fleet: Fleet };

export function FleetsPage({ city }: PageProps) {
  const fleets = useLoaded('', (stop) => get('/v1/operator/fleets', { signal: stop }));
  const [dialog, setDialog] = useState<Dialog>();
  const [link, setLink] = useState<string>();
  const isHouse = ownFleet() === 'house';
  const close = () => setDialog(undefined);
  const known = fleets.value?.fleets ?? [];
  const chosen = known.find((fleet) => fleet.id === query.value.get('fleet'));
  const details = chosen && (
    <>
      <Details fleet={chosen} ask={isHouse ? setDialog : undefined} />
      <HandedRides city={city} fleets={known} only={chosen.id} />
    </>
  );
  return (
    <main class="page">
      <div class="page-head">
        <h1>{t('Fleets', 'Flotten')}</h1>
        {isHouse && (
          <span class="actions">
            <button class="main" onClick={() => setDialog({ kind: 'new' })}>
              {t('Add a partner fleet…', 'Partnerflotte hinzufügen…')}
            </button>
          </span>
        )}
      </div>
      {link && (
        <p class="note" role="status">
          {link}
        </p>
      )}
      <Split name={t('Fleet', 'Flotte')} chosen={chosen?.id} details={details} otherwise={<HandedRides city={city} fleets={known} />} close={() => setQuery({ fleet: undefined })}>
        {!fleets.value ? (
          <Waiting problem={fleets.problem} reload={fleets.reload} />
        ) : known.length === 0 ? (
          <Nothing title={t('All cars belong to your own fleet', 'Alle Wagen gehören zur eigenen Flotte')}>
            <p>{t('A partner fleet is another company whose cars serve your riders.', 'Eine Partnerflotte ist ein anderes Unternehmen, dessen Wagen Ihre Fahrgäste fahren.')}</p>
          </Nothing>
        ) : (
          <Fleets fleets={known} chosen={chosen} />
        )}
      </Split>
      {dialog?.kind === 'new' && <EditFleet changed={fleets.reload} close={close} />}
      {dialog?.kind === 'edit' && <EditFleet fleet={dialog.fleet} changed={fleets.reload} close={close} />}
      {dialog?.kind === 'invite' && <InviteOperator fleet={dialog.fleet} passOn={setLink} close={close} />}
    </main>
  );
}

function acceptance(fleet: Fleet): string {
  const commission = inPercent(fleet.max_commission_bp);
  return fleet.accepts_rides ? t(`Accepts all, for up to ${commission} commission`, `Nimmt alle an, für bis zu ${commission} Provision`) : t('Accepts rides manually', 'Entscheidet über jede Fahrt');
}

function Fleets({ fleets, chosen }: { fleets: readonly Fleet[]; chosen: Fleet | undefined }) {
  return (
    <div class="scrolls card">
      <table class="trips">
        <thead>
          <tr>
            <th>{t('Partner fleet', 'Partnerflotte')}</th>
            <th>{t('Phone', 'Telefon')}</th>
            <th>{t('Offered rides', 'Angebotene Fahrten')}</th>
          </tr>
        </thead>
        <tbody>
          {fleets.map((fleet) => (
            <tr key={fleet.id} aria-current={fleet === chosen}>
              <td class="wraps">
                <a class="opens" href={addressWith('fleet', fleet.id)} translate={false}>
                  {fleet.name}
                </a>
              </td>
              <td>{fleet.phone && <a href={`tel:${fleet.phone}`}>{fleet.phone}</a>}</td>
              <td class="wraps">{acceptance(fleet)}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

/** Only the house can `ask` for a dialog. */
function Details({ fleet, ask }: { fleet: Fleet; ask: ((dialog: Dialog) => void) | undefined }) {
  return (
    <Part title={fleet.name}>
      <dl class="facts">
        {fleet.phone && (
          <Row name={t('Phone', 'Telefon')}>
            <a href={`tel:${fleet.phone}`}>{fleet.phone}</a>
          </Row>
        )}
        {fleet.email && (
          <Row name={t('E-mail', 'E-Mail')}>
            <a href={`mailto:${fleet.email}`}>{fleet.email}</a>
          </Row>
        )}
        {fleet.address && <Row name={t('Address', 'Adresse')}>{fleet.address}</Row>}
        {fleet.tax_id && <Row name={t('Tax id', 'Steuernummer')}>{fleet.tax_id}</Row>}
        <Row name={t('Offered rides', 'Angebotene Fahrten')}>{acceptance(fleet)}</Row>
      </dl>
      {ask && (
        <p class="actions">
          <a class="button" href={`/console/drivers?find=${fleet.id}`}>
            {t('Drivers', 'Fahrer')}
          </a>
          <button onClick={() => ask({ kind: 'invite', fleet })}>{t('Invite an operator…', 'Disponent einladen…')}</button>
          <button onClick={() => ask({ kind: 'edit', fleet })}>{t('Change…', 'Ändern…')}</button>
        </p>
      )}
    </Part>
  );
}
