/** The driver's application, vehicles and documents. */
import { useEffect, useState } from 'preact/hooks';
import { post, remove } from '../../../shared/src/gateway/api';
import { cityNow, type City } from '../../../shared/src/gateway/cities';
import { FACE, plateKey, sidesOf } from '../../../shared/src/photos/subject';
import { Problem } from '../../../shared/src/page/problem';
import { texts, locale } from '../../../shared/src/locale/texts';
import { Confirm } from '../parts/confirm';
import { DocumentForm } from './document-form';
import { documentName, missingDocument, obstacleText } from './obstacles';
import { driverProblem } from '../problems';
import { loadProfile, profile, setProfile, type Profile } from './profile';
import { dayOf } from '../earnings/statement';
import { Page } from '../parts/page';
import { PhotoFields } from './photo-field';
import { useAction } from '../parts/use-action';
import { VehicleForm } from './vehicle-form';

const t = texts(
  {
    title: 'Documents',
    loading: 'Loading…',
    NEW: 'Apply as a driver',
    NEWText: 'Submit your name, vehicle and documents, with photos. The office will review them.',
    APPLIED: 'Your application is under review',
    APPLIEDText: 'You can go online when the office has approved it.',
    APPROVED: 'You are approved',
    APPROVEDText: 'Thank you for driving with us.',
    SUSPENDED: 'You are suspended',
    SUSPENDEDText: 'Please call the office.',
    name: 'Your name',
    firstName: 'First name, shown to riders',
    lastName: 'Last name',
    next: 'Continue',
    portrait: 'Your photo',
    portraitText: 'The office compares it with your driving licence. Riders do not see it.',
    addPhotos: 'Add photos',
    vehicles: 'Vehicles',
    addVehicle: 'Add a vehicle',
    seats: (count: number) => `${count} seats`,
    inUse: 'In use',
    use: 'Use this one',
    remove: 'Remove',
    removeQuestion: (plate: string) => `Remove the vehicle ${plate}?`,
    waits: 'Awaiting approval',
    documents: 'Documents',
    addDocument: 'Add or renew a document',
    until: (day: string) => `Valid until ${day}`,
    forEver: 'Does not expire',
    soon: (days: number) => (days === 0 ? 'Expires today' : days === 1 ? 'Expires tomorrow' : `Expires in ${days} days`),
    expired: 'Expired',
  },
  {
    title: 'Dokumente',
    loading: 'Wird geladen …',
    NEW: 'Als Fahrer bewerben',
    NEWText: 'Senden Sie Ihren Namen, Ihr Fahrzeug und Ihre Dokumente, mit Fotos. Die Zentrale prüft sie.',
    APPLIED: 'Ihre Bewerbung wird geprüft',
    APPLIEDText: 'Sie können online gehen, sobald die Zentrale zugestimmt hat.',
    APPROVED: 'Sie sind zugelassen',
    APPROVEDText: 'Schön, dass Sie mit uns fahren.',
    SUSPENDED: 'Sie sind gesperrt',
    SUSPENDEDText: 'Bitte rufen Sie die Zentrale an.',
    name: 'Ihr Name',
    firstName: 'Vorname, den Fahrgäste sehen',
    lastName: 'Nachname',
    next: 'Weiter',
    portrait: 'Ihr Foto',
    portraitText: 'Die Zentrale vergleicht es mit Ihrem Führerschein. Fahrgäste sehen es nicht.',
    addPhotos: 'Fotos hinzufügen',
    vehicles: 'Fahrzeuge',
    addVehicle: 'Fahrzeug hinzufügen',
    seats: (count) => `${count} Plätze`,
    inUse: 'In Gebrauch',
    use: 'Dieses benutzen',
    remove: 'Entfernen',
    removeQuestion: (plate) => `Das Fahrzeug ${plate} entfernen?`,
    waits: 'Wird geprüft',
    documents: 'Dokumente',
    addDocument: 'Dokument hinzufügen oder erneuern',
    until: (day) => `Gültig bis ${day}`,
    forEver: 'Läuft nicht ab',
    soon: (days) => (days === 0 ? 'Läuft heute ab' : days === 1 ? 'Läuft morgen ab' : `Läuft in ${days} Tagen ab`),
    expired: 'Abgelaufen',
  },
);

/** From this time on, the app reminds the driver of a new document. */
const REMINDER_DAYS = 30;
const DAY_MS = 86_400_000;

export function Papers({ city }: { city: City }) {
  const [problem, setProblem] = useState<string>();
  const load = () => {
    setProblem(undefined);
    loadProfile().catch((error: unknown) => setProblem(driverProblem(error)));
  };
  useEffect(load, []);
  const known = profile.value;
  return (
    <Page title={t().title}>
      <Problem text={problem} again={load} />
      {!known && !problem && <p role="status">{t().loading}</p>}
      {known && (
        <>
          <section class="card" data-state={known.state}>
            <h2>{t()[known.state]}</h2>
            <p>{t()[`${known.state}Text`]}</p>
            <ul class="obstacles">
              {known.obstacles.map((obstacle) => (
                <li key={obstacle.detail}>{obstacleText(obstacle)}</li>
              ))}
            </ul>
          </section>
          {known.state === 'NEW' ? <NameForm /> : <Submitted city={city} known={known} />}
        </>
      )}
    </Page>
  );
}

/** The first step of an application. */
function NameForm() {
  const { isBusy, problem, run } = useAction();
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    const fields = new FormData(event.currentTarget as HTMLFormElement);
    const text = (name: string) => String(fields.get(name)).trim();
    run(async () => setProfile(await post('/v1/driver/profile', { first_name: text('first'), last_name: text('last') })));
  };
  return (
    <form class="card" onSubmit={submit} aria-label={t().name}>
      <label>
        {t().firstName}
        <input name="first" required maxLength={60} />
      </label>
      <label>
        {t().lastName}
        <input name="last" required maxLength={60} />
      </label>
      {problem && <p role="alert">{problem}</p>}
      <button class="main" disabled={isBusy}>
        {t().next}
      </button>
    </form>
  );
}

function Submitted({ city, known }: { city: City; known: Profile }) {
  const [adding, setAdding] = useState<'vehicle' | 'document'>();
  const done = () => setAdding(undefined);
  const missing = known.obstacles.map(missingDocument).find((kind) => kind !== undefined);
  return (
    <>
      <section class="card" aria-labelledby="vehicles">
        <h2 id="vehicles">{t().vehicles}</h2>
        <ul class="entries vehicles">
          {known.vehicles.map((vehicle) => (
            <VehicleEntry key={`${vehicle.plate} ${vehicle.approved}`} known={known} vehicle={vehicle} />
          ))}
        </ul>
        {adding === 'vehicle' || known.vehicles.length === 0 ? (
          <VehicleForm city={city} done={done} />
        ) : (
          <button onClick={() => setAdding('vehicle')}>{t().addVehicle}</button>
        )}
      </section>
      <section class="card" aria-labelledby="documents">
        <h2 id="documents">{t().documents}</h2>
        <ul class="entries">
          {known.documents.map((document) => (
            <DocumentEntry key={`${document.kind} ${document.approved}`} city={city} known={known} document={document} />
          ))}
        </ul>
        {adding === 'document' || (missing && known.vehicles.length > 0) ? (
          <DocumentForm key={missing} kind={missing ?? 'driving_licence'} done={done} />
        ) : (
          <button onClick={() => setAdding('document')}>{t().addDocument}</button>
        )}
      </section>
      <section class="card" aria-labelledby="portrait">
        <h2 id="portrait">{t().portrait}</h2>
        <p class="hint">{t().portraitText}</p>
        <PhotoFields subjects={[FACE]} />
      </section>
    </>
  );
}

function DocumentEntry({ city, known, document }: { city: City; known: Profile; document: Profile['documents'][number] }) {
  const { kind, approved } = document;
  // The photos of a checked document are deleted. Empty places would seem to ask for new ones.
  const [isAsked, setAsked] = useState(!approved);
  const hasPhotos = (known.photos ?? []).some((photo) => photo.document === kind);
  const isReplaced = approved && known.documents.some((other) => !other.approved && other.kind === kind);
  return (
    <li>
      <span>
        {documentName(kind)}
        <small translate={false}>{document.number}</small>
      </span>
      <Validity city={city} document={document} />
      {isReplaced ? null : isAsked || hasPhotos ? (
        <PhotoFields subjects={sidesOf(kind)} />
      ) : (
        <button class="quiet" aria-label={`${t().addPhotos}: ${documentName(kind)}`} onClick={() => setAsked(true)}>
          {t().addPhotos}
        </button>
      )}
    </li>
  );
}

function VehicleEntry({ known, vehicle }: { known: Profile; vehicle: Profile['vehicles'][number] }) {
  const { isBusy, problem, run } = useAction();
  const [isAsked, setAsked] = useState(false);
  const { plate } = vehicle;
  const isReplaced = vehicle.approved && known.vehicles.some((other) => !other.approved && plateKey(other.plate) === plateKey(plate));
  const removeIt = () => {
    setAsked(false);
    run(async () => {
      await remove('/v1/driver/vehicles', { query: { plate } });
      await loadProfile();
    });
  };
  return (
    <li>
      <span>
        <span translate={false}>{plate}</span>
        <small>
          {vehicle.colour} {vehicle.make} {vehicle.model}, {t().seats(vehicle.seats)}
        </small>
        {!vehicle.approved && <small class="late">{t().waits}</small>}
        {problem && <span role="alert">{problem}</span>}
      </span>
      {!isReplaced && <PhotoFields subjects={[{ subject: 'VEHICLE', plate }]} />}
      {known.vehicle_in_use === plate ? (
        <span class="badge">{t().inUse}</span>
      ) : (
        <button disabled={isBusy} onClick={() => run(async () => setProfile(await post('/v1/driver/profile', { vehicle_in_use: plate })))}>
          {t().use}
        </button>
      )}
      <button class="quiet" disabled={isBusy} aria-label={`${t().remove}: ${plate}`} onClick={() => setAsked(true)}>
        {t().remove}
      </button>
      {isAsked && <Confirm question={t().removeQuestion(plate)} answer={t().remove} yes={removeIt} no={() => setAsked(false)} />}
    </li>
  );
}

function Validity({ city, document }: { city: City; document: Profile['documents'][number] }) {
  const { expires_on: last, approved } = document;
  if (!last) return <span>{approved ? t().forEver : t().waits}</span>;
  const days = Math.round((Date.parse(last) - Date.parse(dayOf(cityNow(), city))) / DAY_MS);
  const day = new Intl.DateTimeFormat(locale(), { timeZone: 'UTC', dateStyle: 'medium' }).format(Date.parse(last));
  const warning = days < 0 ? t().expired : days <= REMINDER_DAYS ? t().soon(days) : undefined;
  return (
    <span class="validity">
      {t().until(day)}
      {warning && <small class={days < 0 ? 'bad' : 'late'}>{warning}</small>}
      {!approved && <small class="late">{t().waits}</small>}
    </span>
  );
}
