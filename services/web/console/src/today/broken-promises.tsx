/** Where riders and drivers were let down on a day. It is the list of `hexcab verify`. */
import type { JSX } from 'preact';
import { get, type Schemas } from '../../../shared/src/gateway/api';
import { money, roughly } from '../../../shared/src/locale/format';
import { localText } from '../../../shared/src/locale/zone';
import type { LiveCity } from '../live/feed';
import { decimal, t } from '../locale/language';
import { useLoaded } from '../parts/data/load';
import { Part, Waiting } from '../parts/layout';
import { isOfHouse, me } from '../people/fleets/me';
import type { Report } from './figures';
import { TaskLink } from './task-link';

type Broken = Schemas['BrokenPromiseView'];

function describe({ kind, distance_m, late_s, former_fare, fare }: Broken): string {
  const distance = `${decimal((distance_m ?? 0) / 1000)} km`;
  const late = roughly(late_s ?? 0);
  const before = money(former_fare);
  const after = money(fare);
  const texts: Record<string, string> = {
    CAR_NOT_ASKED: t(`An order expired, and a free car ${distance} away was never asked`, `Eine Bestellung verfiel, und ein freier Wagen in ${distance} Entfernung wurde nie gefragt`),
    BOOKING_LATE: t(`A booked car was ${late} late`, `Ein vorbestellter Wagen kam ${late} zu spät`),
    BOOKING_EXPIRED: t('A pre-booking got no car', 'Eine Vorbestellung bekam keinen Wagen'),
    DRIVER_STOOD: t(`A driver stood still ${distance} from the pickup`, `Ein Fahrer blieb ${distance} vor dem Abholort stehen`),
    PRICE_CHANGED: t(`The price of the same ride went from ${before} to ${after}`, `Der Preis derselben Fahrt ging von ${before} auf ${after}`),
    RIDE_UNPAID: t('A ride was driven, and is not paid', 'Eine Fahrt wurde gefahren und ist nicht bezahlt'),
  };
  return texts[kind] ?? kind;
}

/** The present day shows those of yesterday, because its own list is not complete. */
export function BrokenPromises({ city: { city }, report }: { city: LiveCity; report: Report }): JSX.Element | null {
  const { date } = report.is_today ? report.day_before : report.day;
  const isAllowed = me.value && isOfHouse();
  const { value, problem, reload } = useLoaded(isAllowed ? date : undefined, (signal) => get('/v1/operator/broken-promises', { query: { city: city.id, date }, signal }));
  if (!problem && !value?.promises.length) return null;
  return (
    <Part title={report.is_today ? t('Broken promises yesterday', 'Gestern nicht eingehalten') : t('Broken promises', 'Nicht eingehalten')}>
      {problem && <Waiting problem={problem} reload={reload} />}
      <ul class="decisions">
        {value?.promises.map((broken) => (
          <TaskLink key={broken.trip + broken.kind} href={`/console/trips/${broken.trip}`} icon="alerts" level={1} title={describe(broken)} note={localText(Date.parse(broken.occurred_at ?? date), city.time_zone).slice(11)} />
        ))}
      </ul>
      {value?.next_page_token && <p class="hint">{t('These are the last 100 of the day.', 'Dies sind die letzten 100 des Tages.')}</p>}
    </Part>
  );
}
