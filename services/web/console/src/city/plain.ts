/** What each rule means for people who never edit `city.toml`. */
import { distance } from '../../../shared/src/locale/format';
import { distanceUnit } from '../../../shared/src/locale/units';
import { t } from '../locale/language';
import { nameInWords, valueInWords } from './words';

interface Plain {
  name: string;
  meaning?: string;
  /** What a value means, where its number or word does not say it. */
  values?: Record<string, string>;
}

const rule = (name: string, meaning?: string, values?: Record<string, string>): Plain => ({ name, ...(meaning && { meaning }), ...(values && { values }) });

/** The fare of a vehicle class, by the last part of the key. */
const FARE: Record<string, Plain> = {
  name: rule(t('Name', 'Name')),
  base_minor: rule(t('Base fare', 'Grundpreis')),
  per_km_minor: rule(t('Per kilometre', 'Je Kilometer')),
  per_minute_minor: rule(t('Per minute', 'Je Minute'), t('of the drive', 'der Fahrt')),
  minimum_minor: rule(t('Lowest fare', 'Mindestpreis'), t('without the booking fee', 'ohne die Buchungsgebühr')),
  booking_fee_minor: rule(t('Booking fee', 'Buchungsgebühr'), t('for every ride; the company keeps it', 'für jede Fahrt; das Unternehmen behält sie')),
  included_passengers: rule(t('Passengers in the fare', 'Fahrgäste im Fahrpreis')),
  per_passenger_minor: rule(t('Each further passenger', 'Jeder weitere Fahrgast')),
  group_minor: rule(t('Once for a larger group', 'Einmal für eine größere Gruppe')),
  included_luggage: rule(t('Pieces of luggage in the fare', 'Gepäckstücke im Fahrpreis')),
  per_luggage_minor: rule(t('Each further piece', 'Jedes weitere Stück')),
  prices_include_tax: rule(t('These amounts include the tax', 'Diese Beträge enthalten die Steuer')),
  tax: rule(t('Tax on the fare', 'Steuer auf den Fahrpreis')),
  driver_share: rule(t('The driver’s share', 'Anteil des Fahrers'), t('of the fare, without booking fee and tax', 'am Fahrpreis, ohne Buchungsgebühr und Steuer')),
  cancellation_minor: rule(t('Fee for a late cancellation', 'Gebühr für späte Stornierung'), t('also when the rider does not come', 'auch wenn der Fahrgast nicht kommt')),
  free_cancellation_s: rule(t('Cancelling is free for', 'Stornieren ist kostenlos für'), t('after a driver has accepted', 'nachdem ein Fahrer angenommen hat')),
  waiting_free_s: rule(t('Waiting is free for', 'Warten ist kostenlos für'), t('at the pickup', 'am Abholort')),
  waiting_per_minute_minor: rule(t('Waiting after that, per minute', 'Warten danach, je Minute')),
  seats: rule(t('Seats for passengers', 'Sitze für Fahrgäste')),
  reserve: rule(t('Held on the card beyond the estimate', 'Über die Schätzung hinaus reserviert'), t('the taximeter decides the price', 'das Taxameter bestimmt den Preis')),
  limit: rule(t('Highest amount of the taximeter', 'Höchster Betrag des Taxameters'), t('as a multiple of the estimate', 'als Vielfaches der Schätzung')),
};

const RULES: Record<string, Plain> = {
  'surge.floor': rule(t('Lowest multiplier', 'Kleinster Faktor')),
  'surge.cap': rule(t('Highest multiplier', 'Größter Faktor'), undefined, { 10000: t('no surge', 'kein Zuschlag') }),
  'surge.step': rule(t('Rounded to', 'Gerundet auf')),
  'surge.hysteresis': rule(t('Changes by at least', 'Ändert sich um mindestens')),
  'surge.interval_s': rule(t('Computed every', 'Berechnet alle')),
  'surge.window_s': rule(t('Demand counts for', 'Nachfrage zählt für'), t('after somebody has asked for a price or a ride', 'nachdem jemand nach einem Preis oder einer Fahrt gefragt hat')),
  'surge.half_life_s': rule(t('Half of a change is visible after', 'Die Hälfte einer Änderung wirkt nach')),
  'surge.minimum_samples': rule(t('Least demand for surge', 'Mindestnachfrage für einen Zuschlag'), t('requests in one cell of the map', 'Anfragen in einer Zelle der Karte')),
  'surge.neighbour_weight': rule(t('Neighbouring cells count with', 'Nachbarzellen zählen mit')),
  'surge.stale_after_s': rule(t('Ends without new figures after', 'Endet ohne neue Zahlen nach')),
  'dispatch.policy': rule(t('Who gets a request', 'Wer eine Anfrage bekommt'), t('planning gives the least waiting for all', 'die Planung ergibt die kürzeste Wartezeit für alle'), {
    nearest: t('the nearest driver', 'der nächste Fahrer'),
    batched: t('planned together', 'gemeinsam geplant'),
    swaps: t('planned, with exchanges', 'geplant, mit Tausch'),
  }),
  'dispatch.window_ms': rule(t('Requests are collected for', 'Anfragen werden gesammelt für'), t('and then planned together', 'und dann gemeinsam geplant'), { 0: t('not at all', 'gar nicht') }),
  'dispatch.offer_ttl_s': rule(t('A driver can answer an offer for', 'Ein Fahrer kann ein Angebot beantworten für')),
  'dispatch.text_offer_ttl_s': rule(t('An offer by text message', 'Ein Angebot per SMS'), t('for drivers without the app', 'für Fahrer ohne die App')),
  'dispatch.request_ttl_s': rule(t('The search ends after', 'Die Suche endet nach'), t('if no driver was found', 'wenn kein Fahrer gefunden wurde')),
  'dispatch.max_candidates': rule(t('Drivers who are compared', 'Verglichene Fahrer'), t('for each request, at most', 'je Anfrage, höchstens')),
  'dispatch.radius_m': rule(t('Longest distance to the pickup', 'Größte Entfernung zum Abholort')),
  'dispatch.max_position_age_s': rule(t('A position counts for', 'Eine Position gilt für'), t('a driver whose phone is silent for longer gets no offer', 'ein Fahrer, dessen Telefon länger schweigt, bekommt kein Angebot')),
  'dispatch.patience_s': rule(t('Longest wait for a driver', 'Längste Wartezeit auf einen Fahrer'), t('drivers who would arrive later are not sent', 'Fahrer, die später ankämen, werden nicht geschickt')),
  'dispatch.waiting_credit': rule(t('Priority for those who have waited longer', 'Vorrang für die, die länger gewartet haben'), undefined, { 0: t('none', 'keine') }),
  'dispatch.ride_weight': rule(t('Priority for short rides', 'Vorrang für kurze Fahrten'), t('when drivers are scarce, so that more riders are served', 'wenn Fahrer knapp sind, damit mehr Fahrgäste bedient werden'), { 0: t('none', 'keine') }),
  'dispatch.exchange.on': rule(t('Drivers can exchange trips', 'Fahrer können Fahrten tauschen')),
  'dispatch.exchange.takeover': rule(t('Free drivers can take over a trip', 'Freie Fahrer können eine Fahrt übernehmen')),
  'dispatch.exchange.until_s': rule(t('Not within the last', 'Nicht in den letzten'), t('before the driver arrives', 'bevor der Fahrer ankommt')),
  'dispatch.exchange.min_gain_s': rule(t('An exchange saves at least', 'Ein Tausch spart mindestens'), t('of waiting', 'Wartezeit')),
  'dispatch.exchange.lost_minor': rule(t('A driver who loses a trip gets', 'Ein Fahrer, der eine Fahrt verliert, bekommt')),
  'dispatch.exchange.turned_minor': rule(t('A driver who gets another trip for it gets', 'Ein Fahrer, der dafür eine andere bekommt, erhält')),
  'dispatch.experiment.id': rule(t('Name', 'Name')),
  'dispatch.experiment.period_s': rule(t('An area keeps its method for', 'Ein Gebiet behält sein Verfahren für')),
  'reposition.policy': rule(t('Method', 'Verfahren'), undefined, { flow: t('by the expected requests', 'nach den erwarteten Anfragen'), none: t('none', 'keine') }),
  'reposition.suggestions': rule(t('Drivers see suggestions', 'Fahrer sehen Vorschläge')),
  'reposition.place_values': rule(t('Dispatch considers where a ride ends', 'Die Disposition berücksichtigt, wo eine Fahrt endet')),
  'reposition.rider_worth_s': rule(t('Longest empty drive for one certain rider', 'Längste Leerfahrt für einen sicheren Fahrgast')),
  'reposition.near_s': rule(t('A driver covers riders within a drive of', 'Ein Fahrer deckt Fahrgäste ab im Umkreis von')),
  'reposition.every_s': rule(t('Computed every', 'Berechnet alle')),
  'reposition.answer_s': rule(t('A suggestion counts for', 'Ein Vorschlag gilt für')),
  'reposition.dismissed_rest_s': rule(t('None after a refusal for', 'Keiner nach einer Ablehnung für')),
  'reposition.assumed_follow': rule(t('Drivers who are expected to follow', 'Fahrer, die ihm voraussichtlich folgen')),
  'reposition.measured_from': rule(t('Suggestions before the measured share counts', 'Vorschläge, bevor der gemessene Anteil zählt'), undefined, { 0: t('never', 'nie') }),
  'trip.boarding_s': rule(t('Time for getting in and paying', 'Zeit zum Einsteigen und Bezahlen')),
  'trip.cash': rule(t('Riders can pay in cash', 'Fahrgäste können bar zahlen')),
  'trip.cash_step_minor': rule(t('Cash is rounded to', 'Barzahlungen werden gerundet auf'), undefined, { 1: t('not at all', 'gar nicht') }),
  'trip.terminal': rule(t('Riders can pay by card in the car', 'Fahrgäste können im Wagen mit Karte zahlen')),
  'trip.start_code': rule(t('A ride begins with the rider’s code', 'Eine Fahrt beginnt mit dem Code des Fahrgasts'), undefined, {
    always: t('always', 'immer'),
    app: t('for own orders in the app', 'bei eigener Bestellung in der App'),
    never: t('never', 'nie'),
  }),
  'trip.street_rides': rule(t('Drivers take passengers from the street or the rank', 'Fahrer nehmen Fahrgäste von der Straße oder vom Standplatz mit')),
  'trip.rider_open_max': rule(t('Most rides of one rider at the same time', 'Höchstzahl gleichzeitiger Fahrten eines Fahrgasts')),
  'trip.rider_booked_max': rule(t('Most rides that one rider can book ahead', 'Höchstzahl der Vorbestellungen eines Fahrgasts')),
  'trip.office_open_max': rule(t('Most rides of one caller or desk at the same time', 'Höchstzahl gleichzeitiger Fahrten eines Anrufers oder Empfangs')),
  'trip.office_booked_max': rule(t('Most rides booked ahead for one caller or desk', 'Höchstzahl der Vorbestellungen eines Anrufers oder Empfangs')),
  'trip.direct_calls': rule(t('Rider and driver get each other’s phone numbers', 'Fahrgast und Fahrer bekommen die Nummer des anderen'), t('if no provider masks them', 'wenn kein Anbieter sie verbirgt')),
  'trip.show_caller_number': rule(t('Drivers see the number of a caller', 'Fahrer sehen die Nummer eines Anrufers'), t('or of the passenger, in an order by phone. With direct calls they always see it', 'oder des Fahrgasts, bei einer Bestellung am Telefon. Mit direkten Anrufen sehen sie sie immer')),
  'trip.debts_first': rule(t('Riders must pay their debts first', 'Fahrgäste müssen erst ihre Schulden bezahlen'), t('before they order a ride that is paid by card', 'bevor sie eine Fahrt mit Karte bestellen')),
  'trip.no_show_after_s': rule(t('A driver waits for the rider for', 'Ein Fahrer wartet auf den Fahrgast'), t('and can then report that nobody came', 'und kann dann melden, dass niemand kam')),
  'trip.pickup_geofence_m': rule(t('A driver can report the arrival within', 'Ein Fahrer kann die Ankunft melden im Umkreis von'), t('of the pickup', 'um den Abholort')),
  'trip.schedule_ahead_s': rule(t('Rides can be booked ahead for', 'Fahrten können vorbestellt werden für')),
  'trip.schedule_lead_s': rule(t('The search for a booked ride begins', 'Die Suche für eine Vorbestellung beginnt'), t('before the pickup', 'vor der Abholung')),
  'trip.stall_min_s': rule(t('A driver who does not arrive loses the trip after', 'Ein Fahrer, der nicht ankommt, verliert die Fahrt nach'), t('or after three times the expected drive, if that is longer', 'oder nach dem Dreifachen der erwarteten Anfahrt, wenn das länger ist')),
  'safety.stop_s': rule(t('A car stands still with its rider for', 'Ein Auto steht mit seinem Fahrgast'), t('while others around it drive', 'während andere um es herum fahren'), { 0: t('never reported', 'nie gemeldet') }),
  'safety.detour': rule(t('A ride gets longer than its quote', 'Eine Fahrt wird länger als angeboten'), undefined, { 10000: t('never reported', 'nie gemeldet') }),
  'safety.detour_min_m': rule(t('… and by at least', '… und um mindestens')),
  'safety.phones': rule(t('Text messages about an SOS go to', 'SMS über ein SOS gehen an'), undefined, { '': t('nobody', 'niemanden') }),
  'safety.emails': rule(t('E-mails about an SOS go to', 'E-Mails über ein SOS gehen an'), undefined, { '': t('nobody', 'niemanden') }),
  'shifts.online_max_s': rule(t('Longest time online within 24 hours', 'Längste Zeit online in 24 Stunden'), undefined, { 0: t('no limit', 'keine Grenze') }),
  'shifts.online_week_max_s': rule(t('Longest time online in a week', 'Längste Zeit online in einer Woche'), undefined, { 0: t('no limit', 'keine Grenze') }),
  'shifts.driving_max_s': rule(t('Longest drive without a rest', 'Längste Fahrzeit ohne Pause'), undefined, { 0: t('no limit', 'keine Grenze') }),
  'shifts.driving_day_max_s': rule(t('Longest driving time within 24 hours', 'Längste Fahrzeit in 24 Stunden'), undefined, { 0: t('no limit', 'keine Grenze') }),
  'shifts.driving_week_max_s': rule(t('Longest driving time in a week', 'Längste Fahrzeit in einer Woche'), undefined, { 0: t('no limit', 'keine Grenze') }),
  'shifts.rest_s': rule(t('A rest lasts', 'Eine Pause dauert')),
  'shifts.waiting_is_rest': rule(t('Waiting for a ride counts as a rest', 'Warten auf eine Fahrt zählt als Pause'), t('from driving', 'vom Fahren')),
  'shifts.warning_s': rule(t('Drivers are warned', 'Fahrer werden gewarnt'), t('before a limit', 'vor einer Grenze')),
  'shifts.ends_after_s': rule(t('A shift ends after', 'Eine Schicht endet nach'), t('offline', 'offline')),
  name: rule(t('Name', 'Name')),
  country: rule(t('Country', 'Land'), t('of phone numbers without a country code', 'von Telefonnummern ohne Landesvorwahl')),
  pickup_area: rule(t('Rides begin only in', 'Fahrten beginnen nur in')),
  currency: rule(t('Currency', 'Währung')),
  time_zone: rule(t('Time zone', 'Zeitzone')),
  quote_ttl_s: rule(t('A price can be booked for', 'Ein Preis kann gebucht werden für'), t('after it was shown', 'nachdem er gezeigt wurde')),
};

/** The groups of rules: the beginning of their keys, and a title. A rule is in the first one that fits. */
export const GROUPS = [
  ['trip.', t('Pickups and bookings', 'Abholung und Bestellung')],
  ['surge.', t('Prices at high demand', 'Preise bei hoher Nachfrage')],
  ['dispatch.exchange.', t('Exchanges between drivers', 'Tausch zwischen Fahrern')],
  ['dispatch.experiment.', t('Experiment', 'Versuch')],
  ['dispatch.', t('Finding drivers', 'Fahrer finden')],
  ['reposition.', t('Where idle drivers wait', 'Wo freie Fahrer warten')],
  ['shifts.', t('Shifts and rests', 'Schichten und Pausen')],
  ['safety.', t('Alerts about rides', 'Alarme über Fahrten')],
  ['zones.', t('Zones', 'Zonen')],
  ['holidays.', t('Holidays', 'Feiertage')],
  ['company.', t('The company', 'Das Unternehmen')],
  ['', t('The city', 'Die Stadt')],
] as const;

export const groupOf = (key: string) => GROUPS.find(([begin]) => key.startsWith(begin))!;

/** The API leaves these fields of a fare out while they have these values. */
export const FARE_DEFAULTS: Readonly<Record<string, string>> = {
  included_passengers: '1',
  per_passenger_minor: '0',
  group_minor: '0',
  included_luggage: '0',
  per_luggage_minor: '0',
  prices_include_tax: 'false',
};

export const STEP = /(?:^|\.)steps\.(\d+)\.per_km_minor$/;
/** The key has the zone of the rate, its distance, or both. */
const TAX_RATE = /(?:^|\.)tax_rates\.([^.]*?)-?(\d{3,})?\.tax$/;

const ORDER = [...Object.keys(FARE), ...Object.keys(RULES)];

/** Compares two keys by what people want to know first. */
export function byInterest(a: string, b: string): number {
  // A step or a tax rate follows the usual value.
  const own = (key: string) => (key.startsWith('products.') ? key.split('.').at(-1)! : key);
  const rank = (key: string) => (ORDER.includes(own(key)) ? ORDER.indexOf(own(key)) : ORDER.length);
  return rank(a) - rank(b) || a.localeCompare(b, 'en', { numeric: true });
}

export function perDistance(fromM?: number): string {
  const isMile = distanceUnit().symbol === 'mi';
  if (fromM === undefined) return isMile ? t('Per mile', 'Je Meile') : t('Per kilometre', 'Je Kilometer');
  const from = distance(fromM);
  return isMile ? t(`Per mile after ${from}`, `Je Meile ab ${from}`) : t(`Per kilometre after ${from}`, `Je Kilometer ab ${from}`);
}

function taxRate(zone: string | undefined, aboveM: string | undefined): string {
  if (!aboveM) return t(`Tax on rides within ${zone}`, `Steuer auf Fahrten innerhalb von ${zone}`);
  const above = distance(Number(aboveM));
  if (!zone) return t(`Tax on rides above ${above}`, `Steuer auf Fahrten über ${above}`);
  return t(`Tax on rides above ${above} within ${zone}`, `Steuer auf Fahrten über ${above} innerhalb von ${zone}`);
}

function find(key: string): Plain | undefined {
  if (!key.startsWith('products.')) return RULES[key];
  const from = STEP.exec(key)?.[1];
  if (key.endsWith('.per_km_minor')) return rule(perDistance(from ? Number(from) : undefined));
  const [isRate, zone, above] = TAX_RATE.exec(key) ?? [];
  return isRate ? rule(taxRate(zone, above)) : FARE[key.split('.').at(-1)!];
}

/** Whether there are words for a rule. The others only repeat a part of their key, or are for engineers. */
export const isExplained = (key: string) => find(key) !== undefined;

export const plainName = (key: string): string => find(key)?.name ?? nameInWords(key);

export const plainMeaning = (key: string): string | undefined => find(key)?.meaning;

/** The values of a rule that have their own words. */
export const namedValues = (key: string): Record<string, string> => find(key)?.values ?? {};

export const plainValue = (key: string, value: string, currency: string): string => namedValues(key)[value] ?? valueInWords(key, value, currency);
