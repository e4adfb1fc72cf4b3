/** Says why a change of the rules is refused, with the names and units of the forms. */
import { ApiError } from '../../../../shared/src/gateway/api';
import { t } from '../../locale/language';
import { problemText } from '../../locale/problems';
import { plainName } from '../plain';
import { valueInWords } from '../words';

/** The checks of `city.toml` name a rule by its key, and its limits in the unit of the file. */
function invalidValue(detail: string, currency: string): string | undefined {
  if (detail.includes('are no hours')) return t('The hours must begin and end at different times.', 'Beginn und Ende der Uhrzeit müssen verschieden sein.');
  if (detail.includes('must not be before `from`')) return t('The tariff’s end date is before its start date.', 'Der letzte Tag des Tarifs liegt vor seinem ersten Tag.');
  if (detail.includes('one entry for each distance')) return t('Two prices begin at the same distance.', 'Zwei Preise beginnen bei derselben Strecke.');
  const [, given, least, most] = /^(.+?) must be (\d+) to (\d+)/.exec(detail) ?? [];
  if (!given || !least || !most) return undefined;
  // A tariff has the fields of a fare.
  const key = given.replace(/^tariffs\..*\./, 'products.').replace(/surcharge$/, 'surcharge_bp');
  const name = /surcharge|price_minor|from_m/.test(key) ? t('The value', 'Der Wert') : plainName(key);
  const [from, to] = [valueInWords(key, least, currency), valueInWords(key, most, currency)];
  return t(`${name}: choose from ${from} to ${to}.`, `${name}: Wählen Sie ${from} bis ${to}.`);
}

/** Why a change is refused, in the words of the forms. */
export function changeProblem(error: unknown, currency: string): string {
  const known: Record<string, string> = {
    TARIFF_NEVER_APPLIES: t('Two tariffs would cover the same rides, so one would never apply. Change the other one, or choose different days, hours or vehicle types.', 'Zwei Tarife würden für dieselben Fahrten gelten, sodass einer nie angewendet würde. Ändern Sie den anderen, oder wählen Sie andere Tage, Zeiten oder Fahrzeugarten.'),
    TARIFF_NAME_TAKEN: t('Another tariff for the same rides has this name. Choose a different one.', 'Ein anderer Tarif für dieselben Fahrten hat diesen Namen. Wählen Sie einen anderen.'),
    RULES_OUTDATED: t('Someone else has changed the rules. See the history for details.', 'Die Regeln wurden inzwischen geändert. Der Verlauf zeigt, wie.'),
    RULES_UNCHANGED: t('The rules already have these values.', 'Die Regeln haben diese Werte schon.'),
    RULES_NEED_RESTART: t('Vehicle types, service area, currency and time zone cannot be changed here while hexcab is running.', 'Fahrzeugarten, Bediengebiet, Währung und Zeitzone lassen sich hier im laufenden Betrieb nicht ändern.'),
    RULES_READ_ONLY: t('The console has no write access to the city directory.', 'Die Konsole darf nicht in den Ordner der Stadt schreiben.'),
    RULES_BUSY: t('Another change is being saved. Try again.', 'Eine andere Änderung wird gerade gespeichert. Versuchen Sie es noch einmal.'),
  };
  if (!(error instanceof ApiError)) return problemText(error);
  const ofValue = error.reason === 'RULES_INVALID' ? invalidValue(error.message, currency) : undefined;
  return known[error.reason] ?? ofValue ?? problemText(error);
}
