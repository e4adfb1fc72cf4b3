/**
 * Connects Traccar Client, an app that reports the position also while the screen is off. The app takes its settings from a link on the
 * same phone, or from a QR code on another screen (docs/fleet/drivers.md).
 */
import { useEffect, useState } from 'preact/hooks';
import { get, post, remove, type Schemas } from '../../shared/src/gateway/api';
import { inCell } from '../../shared/src/gateway/cell';
import type { City } from '../../shared/src/gateway/cities';
import { when } from '../../shared/src/locale/local';
import { texts } from '../../shared/src/locale/texts';
import { QrCode } from '../../shared/src/page/qr-code';
import type { Shift } from './shift/shift';
import { useAction } from './parts/use-action';

const t = texts(
  {
    title: 'Background location',
    text: 'A browser stops sharing your location when the screen is off. The free Traccar Client app keeps sharing it. Install it on your phone and connect it here.',
    name: 'Phone name',
    myPhone: 'My phone',
    connect: 'Connect Traccar Client',
    once: 'This address is a secret key for your location. It is shown only once.',
    open: 'Open Traccar Client with these settings',
    scan: 'On another phone, scan this code in Traccar Client’s settings, or enter the address as the server URL.',
    code: 'QR code with the address',
    last: (time: string) => `Last location: ${time}`,
    never: 'No location yet',
    end: 'Disconnect',
  },
  {
    title: 'Standort bei ausgeschaltetem Bildschirm',
    text: 'Ein Browser meldet Ihren Standort nicht mehr, wenn der Bildschirm aus ist. Die kostenlose App Traccar Client macht weiter. Installieren Sie sie auf Ihrem Telefon, und verbinden Sie sie hier.',
    name: 'Name des Telefons',
    myPhone: 'Mein Telefon',
    connect: 'Traccar Client verbinden',
    once: 'Diese Adresse ist ein Schlüssel zu Ihrem Standort. Sie wird nur einmal angezeigt.',
    open: 'Traccar Client mit diesen Einstellungen öffnen',
    scan: 'Auf einem anderen Telefon: Scannen Sie diesen Code in den Einstellungen von Traccar Client, oder geben Sie die Adresse als Server-URL ein.',
    code: 'QR-Code mit der Adresse',
    last: (time) => `Letzter Standort: ${time}`,
    never: 'Noch kein Standort',
    end: 'Trennen',
  },
);

type Key = Schemas['PositionKeyView'];

/**
 * Every five seconds, and also while the car stands. Dispatch ignores positions that are too old. With the accuracy `highest`, the app
 * would ignore the interval and send a position every second.
 */
const SETTINGS = { accuracy: 'high', interval: '5', distance: '0', stop_detection: 'false', buffer: 'true' };

export function Traccar({ city, shift }: { city: City; shift: Shift }) {
  const [keys, setKeys] = useState<readonly Key[]>();
  const [address, setAddress] = useState<string>();
  const { isBusy, problem, run } = useAction();
  const read = () => get('/v1/driver/position-keys').then((answer) => setKeys(answer.keys));
  useEffect(() => void read().catch(() => undefined), []);
  // A gateway without the identity service has no keys.
  if (!keys) return null;
  const create = (event: SubmitEvent) => {
    event.preventDefault();
    const title = String(new FormData(event.currentTarget as HTMLFormElement).get('title'));
    run(async () => {
      const { path } = await post('/v1/driver/position-keys', { title, city: city.id, available: shift.isOnline.value });
      setAddress(location.origin + inCell(path));
      await read();
    });
  };
  const end = (id: string) =>
    run(async () => {
      await remove('/v1/driver/position-keys/{id}', { id });
      setAddress(undefined);
      await read();
    });
  return (
    <section class="card" aria-labelledby="traccar">
      <h2 id="traccar">{t().title}</h2>
      <p>{t().text}</p>
      <ul class="entries">
        {keys.map((key) => (
          <li key={key.id}>
            <span>
              {key.title}
              <small>{key.last_used_at ? t().last(when(key.last_used_at, city.time_zone, 'moment')) : t().never}</small>
            </span>
            <button disabled={isBusy} aria-label={`${t().end}: ${key.title}`} onClick={() => end(key.id)}>
              {t().end}
            </button>
          </li>
        ))}
      </ul>
      {problem && <p role="alert">{problem}</p>}
      {address ? (
        <Address address={address} />
      ) : (
        <form onSubmit={create}>
          <label>
            {t().name}
            <input name="title" required maxLength={60} defaultValue={t().myPhone} />
          </label>
          <button disabled={isBusy}>{t().connect}</button>
        </form>
      )}
    </section>
  );
}

function Address({ address }: { address: string }) {
  const settings = new URLSearchParams(SETTINGS);
  const code = `${address}?${settings.toString()}`;
  const link = `org.traccar.client://config?${new URLSearchParams({ url: address, ...SETTINGS }).toString()}`;
  return (
    <div class="address">
      <p>
        <strong>{t().once}</strong>
      </p>
      <a class="button main" href={link}>
        {t().open}
      </a>
      <p>{t().scan}</p>
      <QrCode text={code} label={t().code} />
      <code>{address}</code>
    </div>
  );
}
