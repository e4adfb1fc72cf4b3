/** What a night has learned, in an owner's words. */
import type { Schemas } from '../../../../shared/src/gateway/api';
import { decimal, t } from '../../locale/language';

type Run = Schemas['LearningRunView'];

/** `0.07` as `7 %`. */
export function share(fraction: number, digits = 0): string {
  return `${decimal(100 * fraction, digits)} %`;
}

export function findings(run: Run): string[] {
  if (run.error) return [t(`Failed: ${run.error}`, `Fehlgeschlagen: ${run.error}`)];
  return [timesFinding(run), ...(run.fare_change == null ? [] : [fareFinding(run.fare_change)]), forecastFinding(run)];
}

function timesFinding({ times }: Run): string {
  if (!times) return t('Too few new rides to update driving times.', 'Für neue Fahrzeiten gab es zu wenige neue Fahrten.');
  if (!times.is_taken) return t('Driving times are unchanged, because the new model was no better.', 'Die Fahrzeiten bleiben, weil neue nicht besser waren.');
  const before = Math.round(times.before);
  const after = Math.round(times.after);
  return t(`New driving times: the error per ride is ${after} s, down from ${before} s.`, `Neue Fahrzeiten: Eine Fahrt weicht um ${after} s statt ${before} s ab.`);
}

function fareFinding(change: number): string {
  const size = share(Math.abs(change), 1);
  if (size === share(0, 1)) return t('Fares stayed the same.', 'Die Fahrpreise sind gleich geblieben.');
  return change > 0 ? t(`Fares rose by ${size}.`, `Die Fahrpreise sind um ${size} gestiegen.`) : t(`Fares fell by ${size}.`, `Die Fahrpreise sind um ${size} gefallen.`);
}

function forecastFinding({ forecast }: Run): string {
  if (!forecast) return t('Too few days to update the demand forecast.', 'Für eine neue Prognose der Nachfrage gab es zu wenige Tage.');
  return forecast.is_taken ? t('New demand forecast.', 'Neue Prognose der Nachfrage.') : t('The demand forecast is unchanged, because the new one was no better.', 'Die Prognose der Nachfrage bleibt, weil eine neue nicht besser war.');
}
