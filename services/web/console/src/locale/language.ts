/**
 * The language of the console. Each text stands where it is used, in English and German: `t('Trips', 'Fahrten')`. Further languages
 * translate the English text.
 *
 * Another language loads the page again, so texts can be constants. What a page shows is in its address, so nothing is lost.
 */
import { effect } from '@preact/signals';
import { catalog, language, translated } from '../../../shared/src/locale/texts';
import { hourCycle } from '../../../shared/src/locale/units';

const shown = language.peek();
const shownCatalog = catalog.peek();
export const isGerman = shown === 'de';

effect(() => {
  if (language.value !== shown || catalog.value !== shownCatalog) location.reload();
});

/** How the console writes numbers. `dateLocale` is for dates, and `clockTime` writes times. */
export const LOCALE = shown === 'en' ? 'en-GB' : shown;

/** English puts the month first where `clockTime` does. */
export const dateLocale = () => (shown === 'en' && hourCycle() === 'h12' ? 'en-US' : LOCALE);

/** The text in the language of the console. */
export function t(english: string, german: string): string {
  return isGerman ? german : translated(english);
}

/** A number with the decimal sign of the language. */
export function decimal(value: number, digits = 1): string {
  return value.toLocaleString(LOCALE, { minimumFractionDigits: digits, maximumFractionDigits: digits });
}

/** Hundredths of a percent: `8.75 %`. */
export function inPercent(basisPoints: number): string {
  return `${(basisPoints / 100).toLocaleString(LOCALE)} %`;
}

/** Names of states, reasons and kinds in the API, where German needs more than the English words in them. */
const GERMAN: Record<string, string> = {
  // States of a trip
  REQUESTED: 'Angefragt', OFFERED: 'Angeboten', EN_ROUTE: 'Unterwegs zum Fahrgast', ARRIVED: 'Am Abholort', IN_PROGRESS: 'Fahrt läuft',
  COMPLETED: 'Beendet', CANCELLED: 'Storniert', EXPIRED: 'Kein Fahrer gefunden', SCHEDULED: 'Vorbestellt',
  // Who cancelled, and why
  RIDER: 'Fahrgast', DRIVER: 'Fahrer', SYSTEM: 'System', OPERATOR: 'Zentrale',
  CHANGED_MIND: 'Pläne geändert', WAITED_TOO_LONG: 'zu lange gewartet', PAYMENT_DECLINED: 'Zahlung abgelehnt', NO_SHOW: 'Fehlfahrt', RIDER_BUSY: 'schon in einer anderen Fahrt',
  NOT_CALLED: 'nicht abgerufen',
  UNCONFIRMED: 'nach Wiederherstellung nicht bestätigt',
  // Payments
  CARD: 'Karte', CASH: 'Bar', REQUIRES_HOLD: 'Wird reserviert', HELD: 'Reserviert', CAPTURED: 'Bezahlt', VOIDED: 'Freigegeben', DECLINED: 'Abgelehnt',
  UNKNOWN: 'Unklar', PARTLY_REFUNDED: 'Teilweise erstattet', REFUNDED: 'Erstattet', CAPTURE_FAILED: 'Abbuchung fehlgeschlagen',
  AWAITS_CASH: 'Wird bar bezahlt', CASH_COLLECTED: 'Bar bezahlt', OWED: 'Noch offen', AWAITED: 'Läuft', DONE: 'Erledigt', REFUSED: 'Abgelehnt',
  TERMINAL: 'Karte im Wagen', AWAITS_TERMINAL: 'Wird im Wagen mit Karte bezahlt', TERMINAL_COLLECTED: 'Im Wagen mit Karte bezahlt',
  ACCOUNT: 'Auf Rechnung', AWAITS_BILLING: 'Geht auf Rechnung', BILLED: 'Dem Kunden belastet',
  // Drivers
  NEW: 'Neu', APPLIED: 'Bewerbung', APPROVED: 'Zugelassen', SUSPENDED: 'Gesperrt',
  driving_licence: 'Führerschein', insurance: 'Versicherung', passenger_transport_licence: 'Personenbeförderungsschein',
  wheelchair: 'Rollstuhl', child_seat: 'Kindersitz', luggage: 'Viel Gepäck', large_luggage: 'Viel Gepäck', pets: 'Tiere',
  DRIVER_NOT_APPLIED: 'Noch nicht beworben', DRIVER_NOT_APPROVED: 'Noch nicht zugelassen', DRIVER_SUSPENDED: 'Gesperrt',
  NOT_APPLIED: 'Noch nicht beworben', NOT_APPROVED: 'Noch nicht zugelassen',
  VEHICLE_MISSING: 'Kein Fahrzeug', VEHICLE_NOT_APPROVED: 'Fahrzeug nicht zugelassen',
  DOCUMENT_MISSING: 'Dokument fehlt', DOCUMENT_NOT_APPROVED: 'Dokument nicht geprüft', DOCUMENT_EXPIRED: 'Dokument abgelaufen',
  // Statements, payouts, objections and rides between fleets
  EARNING: 'Einnahme', TIP: 'Trinkgeld', CLAWBACK: 'Rückbuchung', PAYOUT: 'Auszahlung', ADJUSTMENT: 'Korrektur', COMPENSATION: 'Ausgleich', PAYMENT: 'Einzahlung',
  OPEN: 'Offen', CONFIRMED: 'Bestätigt', PENDING: 'Steht aus', PAID: 'Bezahlt', FAILED: 'Fehlgeschlagen', ACCEPTED: 'Angenommen', REJECTED: 'Abgelehnt', ENDED: 'Beendet',
  // A vehicle, and what operators have done
  make: 'Marke', model: 'Modell', colour: 'Farbe', name: 'Name', phone: 'Telefonnummer', approve: 'Zugelassen', suspend: 'Gesperrt', fleet: 'Flotte', messages: 'Nachricht',
  photos: 'Foto', reject: 'Foto abgelehnt', profile: 'Angaben',
  vehicles: 'Fahrzeug', payments: 'Zahlung', payout_account: 'Auszahlungskonto', text_offers: 'Angebote per SMS', erase: 'Gelöscht', export: 'Daten exportiert',
  // Days of tariffs
  mon: 'Mo', tue: 'Di', wed: 'Mi', thu: 'Do', fri: 'Fr', sat: 'Sa', sun: 'So',
};

/** Names whose own words would mislead. */
const ENGLISH: Record<string, string> = {
  EXPIRED: 'No driver found', NOT_CALLED: 'Never called in', UNCONFIRMED: 'Not confirmed after a restore', NO_SHOW: 'No-show', photos: 'Photo', reject: 'Photo rejected',
  TERMINAL: 'Card in the car', AWAITS_TERMINAL: 'To be paid by card in the car', TERMINAL_COLLECTED: 'Paid by card in the car',
  ACCOUNT: 'On account', AWAITS_BILLING: 'To be charged to the customer', BILLED: 'Charged to the customer',
};

/** `EN_ROUTE` in words. */
export function words(name: string): string {
  const known = (isGerman ? GERMAN : ENGLISH)[name];
  if (known) return translated(known);
  const text = name.replaceAll('_', ' ').toLowerCase();
  return translated(text.charAt(0).toUpperCase() + text.slice(1));
}

/** The same within a sentence. German nouns keep their capital letter. */
export function wordsWithin(name: string): string {
  return isGerman ? words(name) : words(name).toLowerCase();
}

/** The word for a person in a sentence. */
export function who(person: 'rider' | 'driver'): string {
  return person === 'rider' ? t('rider', 'Fahrgast') : t('driver', 'Fahrer');
}
