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
  per_minute_minor: rule(t('Per minute', 'Je Minute'), t('of driving time', 'der Fahrt')),
  minimum_minor: rule(t('Minimum fare', 'Mindestpreis'), t('excluding the booking fee', 'ohne die Buchungsgebühr')),
  booking_fee_minor: rule(t('Booking fee', 'Buchungsgebühr'), t('per booking; the company keeps it', 'je Bestellung; das Unternehmen behält sie')),
  included_passengers: rule(t('Passengers included', 'Fahrgäste im Fahrpreis')),
  per_passenger_minor: rule(t('Each additional passenger', 'Jeder weitere Fahrgast')),
  group_minor: rule(t('Large group surcharge', 'Großraumzuschlag')),
  included_luggage: rule(t('Bags included', 'Gepäckstücke im Fahrpreis')),
  per_luggage_minor: rule(t('Each additional bag', 'Jedes weitere Stück')),
  prices_include_tax: rule(t('Prices include tax', 'Diese Beträge enthalten die Steuer')),
  tax: rule(t('Tax on the fare', 'Steuer auf den Fahrpreis')),
  driver_share: rule(t('Driver’s share', 'Anteil des Fahrers'), t('of the fare, excluding booking fee and tax', 'am Fahrpreis, ohne Buchungsgebühr und Steuer')),
  cancellation_minor: rule(t('Late cancellation fee', 'Stornogebühr'), t('also charged for no-shows', 'auch bei einer Fehlfahrt')),
  free_cancellation_s: rule(t('Free cancellation period', 'Kostenlose Stornierung'), t('after a driver has accepted', 'nachdem ein Fahrer angenommen hat')),
  waiting_free_s: rule(t('Free waiting time', 'Freie Wartezeit'), t('at the pickup', 'am Abholort')),
  waiting_per_minute_minor: rule(t('Waiting fee per minute', 'Wartezeit je Minute')),
  seats: rule(t('Passenger seats', 'Fahrgastplätze')),
  reserve: rule(t('Card hold above the estimate', 'Über die Schätzung hinaus reserviert'), t('for metered fares', 'das Taxameter bestimmt den Preis')),
  limit: rule(t('Maximum metered fare', 'Höchster Betrag des Taxameters'), t('as a multiple of the estimate', 'als Vielfaches der Schätzung')),
};

const RULES: Record<string, Plain> = {
  'surge.good_pickup_s': rule(t('No surge up to a pickup time of', 'Kein Zuschlag bis zu einer Anfahrt von')),
  'surge.cap': rule(t('Maximum multiplier', 'Größter Faktor'), undefined, { 10000: t('no surge', 'kein Zuschlag') }),
  'surge.step': rule(t('Rounded to', 'Gerundet auf')),
  'surge.hysteresis': rule(t('Minimum change', 'Ändert sich um mindestens')),
  'surge.interval_s': rule(t('Update interval', 'Berechnet alle')),
  'surge.half_life_s': rule(t('Smoothing half-life', 'Die Hälfte einer Änderung wirkt nach')),
  'surge.stale_after_s': rule(t('Expires without updates after', 'Endet ohne neue Zahlen nach')),
  'dispatch.policy': rule(t('Matching policy', 'Vermittlungsverfahren'), t('batching minimises the total wait', 'die Planung ergibt die kürzeste Wartezeit für alle'), {
    nearest: t('nearest driver', 'der nächste Fahrer'),
    batched: t('batched', 'gemeinsam geplant'),
    swaps: t('batched, with swaps', 'geplant, mit Tausch'),
  }),
  'dispatch.window_ms': rule(t('Batching window', 'Anfragen werden gesammelt für'), t('requests in it are matched together', 'und dann gemeinsam geplant'), { 0: t('off', 'gar nicht') }),
  'dispatch.offer_ttl_s': rule(t('Offer timeout', 'Annahmefrist')),
  'dispatch.text_offer_ttl_s': rule(t('Offer timeout by SMS', 'Annahmefrist per SMS'), t('for drivers without the app', 'für Fahrer ohne die App')),
  'dispatch.request_ttl_s': rule(t('Search timeout', 'Die Suche endet nach'), t('if no driver was found', 'wenn kein Fahrer gefunden wurde')),
  'dispatch.max_candidates': rule(t('Candidate drivers', 'Verglichene Fahrer'), t('per request, at most', 'je Anfrage, höchstens')),
  'dispatch.radius_m': rule(t('Maximum pickup distance', 'Größte Anfahrt')),
  'dispatch.max_position_age_s': rule(t('Maximum location age', 'Eine Position gilt für'), t('drivers with an older location get no offers', 'ein Fahrer, dessen Telefon länger schweigt, bekommt kein Angebot')),
  'dispatch.patience_s': rule(t('Maximum pickup time', 'Längste Wartezeit auf einen Fahrer'), t('drivers who would arrive later are not sent', 'Fahrer, die später ankämen, werden nicht geschickt')),
  'dispatch.waiting_credit': rule(t('Priority for long waits', 'Vorrang bei langer Wartezeit'), undefined, { 0: t('none', 'keine') }),
  'dispatch.ride_weight': rule(t('Priority for short rides', 'Vorrang für kurze Fahrten'), t('when drivers are scarce, so that more riders are served', 'wenn Fahrer knapp sind, damit mehr Fahrgäste bedient werden'), { 0: t('none', 'keine') }),
  'fairness.credit_max_s': rule(t('Head start for drivers who have earned less', 'Vorsprung für Fahrer mit weniger Umsatz'), t('per hour online; at most', 'je Stunde online; höchstens'), { 0: t('none', 'keiner') }),
  'dispatch.exchange.on': rule(t('Swap trips between drivers', 'Fahrer können Fahrten tauschen')),
  'dispatch.exchange.takeover': rule(t('Available drivers can take over a trip', 'Freie Fahrer können eine Fahrt übernehmen')),
  'dispatch.exchange.until_s': rule(t('Not within the last', 'Nicht in den letzten'), t('before the driver arrives', 'bevor der Fahrer ankommt')),
  'dispatch.exchange.min_gain_s': rule(t('Minimum saving per swap', 'Ein Tausch spart mindestens'), t('of waiting', 'Wartezeit')),
  'dispatch.exchange.lost_minor': rule(t('Compensation for a lost trip', 'Entschädigung für eine verlorene Fahrt')),
  'dispatch.exchange.turned_minor': rule(t('Compensation for a swapped trip', 'Entschädigung für eine getauschte Fahrt')),
  'dispatch.experiment.id': rule(t('Name', 'Name')),
  'dispatch.experiment.period_s': rule(t('An area keeps its policy for', 'Ein Gebiet behält sein Verfahren für')),
  'reposition.policy': rule(t('Policy', 'Verfahren'), undefined, { flow: t('by forecast demand', 'nach den erwarteten Anfragen'), none: t('none', 'keine') }),
  'reposition.suggestions': rule(t('Drivers see suggestions', 'Fahrer sehen Vorschläge')),
  'reposition.place_values': rule(t('Dispatch considers where a ride ends', 'Die Disposition berücksichtigt, wo eine Fahrt endet')),
  'reposition.rider_worth_s': rule(t('Maximum empty drive per expected rider', 'Längste Leerfahrt für einen sicheren Fahrgast')),
  'reposition.near_s': rule(t('Coverage of a driver', 'Ein Fahrer deckt Fahrgäste ab im Umkreis von')),
  'reposition.every_s': rule(t('Update interval', 'Berechnet alle')),
  'reposition.answer_s': rule(t('A suggestion expires after', 'Ein Vorschlag gilt für')),
  'reposition.dismissed_rest_s': rule(t('Pause after a declined suggestion', 'Keiner nach einer Ablehnung für')),
  'reposition.assumed_follow': rule(t('Expected share of drivers who follow', 'Fahrer, die ihm voraussichtlich folgen')),
  'reposition.measured_from': rule(t('Suggestions before the measured share is used', 'Vorschläge, bevor der gemessene Anteil zählt'), undefined, { 0: t('never', 'nie') }),
  'trip.boarding_s': rule(t('Time for boarding and payment', 'Zeit zum Einsteigen und Bezahlen')),
  'trip.cash': rule(t('Riders can pay in cash', 'Fahrgäste können bar zahlen')),
  'trip.cash_step_minor': rule(t('Cash is rounded to', 'Barzahlungen werden gerundet auf'), undefined, { 1: t('off', 'gar nicht') }),
  'trip.terminal': rule(t('Riders can pay by card in the car', 'Fahrgäste können im Wagen mit Karte zahlen')),
  'trip.start_code': rule(t('Start code required', 'Startcode nötig'), undefined, {
    always: t('always', 'immer'),
    app: t('for a rider’s own app bookings', 'bei eigener Bestellung in der App'),
    never: t('never', 'nie'),
  }),
  'trip.street_rides': rule(t('Allow street hails and rank pickups', 'Einsteiger auf der Straße und am Halteplatz erlauben')),
  'trip.rider_open_max': rule(t('Maximum concurrent rides per rider', 'Höchstzahl gleichzeitiger Fahrten eines Fahrgasts')),
  'trip.rider_booked_max': rule(t('Maximum pre-bookings per rider', 'Höchstzahl der Vorbestellungen eines Fahrgasts')),
  'trip.office_open_max': rule(t('Maximum concurrent rides per caller or desk', 'Höchstzahl gleichzeitiger Fahrten eines Anrufers oder Empfangs')),
  'trip.reject_in_shortage': rule(t('Reject app orders that no car can serve in time', 'App-Bestellungen ablehnen, für die kein Wagen rechtzeitig frei wird')),
  'trip.office_booked_max': rule(t('Maximum pre-bookings per caller or desk', 'Höchstzahl der Vorbestellungen eines Anrufers oder Empfangs')),
  'trip.direct_calls': rule(t('Direct calls between rider and driver', 'Fahrgast und Fahrer bekommen die Nummer des anderen'), t('shares their numbers unless a provider masks them', 'wenn kein Anbieter sie verbirgt')),
  'trip.show_caller_number': rule(t('Drivers see the caller’s number', 'Fahrer sehen die Nummer eines Anrufers'), t('or the passenger’s, for phone bookings. With direct calls they always see it', 'oder des Fahrgasts, bei einer Bestellung am Telefon. Mit direkten Anrufen sehen sie sie immer')),
  'trip.debts_first': rule(t('Riders must settle outstanding balances', 'Fahrgäste müssen offene Beträge zuerst bezahlen'), t('before booking another ride by card', 'bevor sie eine Fahrt mit Karte bestellen')),
  'trip.no_show_after_s': rule(t('Wait before a no-show', 'Wartezeit vor einer Fehlfahrt'), t('the driver can then report a no-show', 'danach kann der Fahrer eine Fehlfahrt melden')),
  'trip.pickup_geofence_m': rule(t('Drivers can report arrival within', 'Ein Fahrer kann die Ankunft melden im Umkreis von'), t('of the pickup', 'um den Abholort')),
  'trip.schedule_ahead_s': rule(t('Advance booking limit', 'Fahrten können vorbestellt werden für')),
  'trip.schedule_lead_s': rule(t('Dispatch lead time for pre-bookings', 'Vorlaufzeit für Vorbestellungen'), t('before the pickup', 'vor der Abholung')),
  'trip.stall_min_s': rule(t('Reassign if the driver has not arrived after', 'Ein Fahrer, der nicht ankommt, verliert die Fahrt nach'), t('or after three times the expected drive, if that is longer', 'oder nach dem Dreifachen der erwarteten Anfahrt, wenn das länger ist')),
  'confirmed.fares': rule(t('The example fares are yours', 'Die Beispielpreise gelten')),
  'confirmed.no_tax': rule(t('No tax is due', 'Es fällt keine Steuer an')),
  'safety.stop_s': rule(t('Stationary with a passenger for', 'Ein besetzter Wagen steht seit'), t('while nearby cars are moving', 'während andere um es herum fahren'), { 0: t('never reported', 'nie gemeldet') }),
  'safety.detour': rule(t('Ride exceeds its quoted length by', 'Eine Fahrt wird länger als angeboten'), undefined, { 10000: t('never reported', 'nie gemeldet') }),
  'safety.detour_min_m': rule(t('… and by at least', '… und um mindestens')),
  'safety.phones': rule(t('Send SOS alerts by SMS to', 'SMS über ein SOS gehen an'), undefined, { '': t('nobody', 'niemanden') }),
  'safety.emails': rule(t('Send SOS alerts by e-mail to', 'E-Mails über ein SOS gehen an'), undefined, { '': t('nobody', 'niemanden') }),
  'shifts.online_max_s': rule(t('Maximum time online in 24 hours', 'Längste Zeit online in 24 Stunden'), undefined, { 0: t('no limit', 'keine Grenze') }),
  'shifts.online_week_max_s': rule(t('Maximum time online per week', 'Längste Zeit online in einer Woche'), undefined, { 0: t('no limit', 'keine Grenze') }),
  'shifts.driving_max_s': rule(t('Maximum driving without a break', 'Längste Lenkzeit ohne Pause'), undefined, { 0: t('no limit', 'keine Grenze') }),
  'shifts.driving_day_max_s': rule(t('Maximum driving time in 24 hours', 'Längste Lenkzeit in 24 Stunden'), undefined, { 0: t('no limit', 'keine Grenze') }),
  'shifts.driving_week_max_s': rule(t('Maximum driving time per week', 'Längste Lenkzeit in einer Woche'), undefined, { 0: t('no limit', 'keine Grenze') }),
  'shifts.rest_s': rule(t('Minimum break', 'Mindestdauer einer Pause')),
  'shifts.waiting_is_rest': rule(t('Idle time counts as a break', 'Standzeit zählt als Pause'), t('from driving', 'vom Fahren')),
  'shifts.warning_s': rule(t('Drivers are warned', 'Fahrer werden gewarnt'), t('before a limit', 'vor einer Grenze')),
  'shifts.ends_after_s': rule(t('A shift ends after', 'Eine Schicht endet nach'), t('offline', 'offline')),
  name: rule(t('Name', 'Name')),
  country: rule(t('Country', 'Land'), t('of phone numbers without a country code', 'von Telefonnummern ohne Landesvorwahl')),
  pickup_area: rule(t('Pickups only in', 'Abholung nur in')),
  currency: rule(t('Currency', 'Währung')),
  time_zone: rule(t('Time zone', 'Zeitzone')),
  quote_ttl_s: rule(t('A quote is valid for', 'Ein Preisangebot gilt für'), t('after it was shown', 'nachdem er gezeigt wurde')),
};

/** The groups of rules: the beginning of their keys, and a title. A rule is in the first one that fits. */
export const GROUPS = [
  ['trip.', t('Pickups and bookings', 'Abholung und Bestellung')],
  ['surge.', t('Surge pricing', 'Preise bei hoher Nachfrage')],
  ['dispatch.exchange.', t('Swaps between drivers', 'Tausch zwischen Fahrern')],
  ['dispatch.experiment.', t('Experiment', 'Versuch')],
  ['dispatch.', t('Matching', 'Vermittlung')],
  ['fairness.', t('Fair shares', 'Gerechte Verteilung')],
  ['reposition.', t('Repositioning', 'Verteilung freier Wagen')],
  ['shifts.', t('Shifts and breaks', 'Schichten und Pausen')],
  ['safety.', t('Ride alerts', 'Alarme über Fahrten')],
  ['zones.', t('Zones', 'Zonen')],
  ['holidays.', t('Public holidays', 'Feiertage')],
  ['company.', t('Company', 'Unternehmen')],
  ['', t('City', 'Stadt')],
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
