/** Keeps the rules of a city current on a page, and says when the services do not use them. */
import { get, type Schemas } from '../../../shared/src/gateway/api';
import { language } from '../../../shared/src/locale/texts';
import { isAdministrator } from '../people/fleets/me';
import { t } from '../locale/language';
import { usePolled, type Loaded } from '../parts/data/load';
import { savedRules, type SavedRules } from './saved-rules';

const RELOAD_MS = 5_000;

export interface CityRules {
  saved: SavedRules;
  /** What the gateway uses. It follows the saved rules after some seconds. */
  used: Schemas['RulesView'];
}

export function useRules(city: string): Loaded<CityRules> {
  const load = async (signal: AbortSignal) => {
    const options = { query: { city }, signal };
    const [file, used] = await Promise.all([get('/v1/operator/rules/file', options), get('/v1/operator/rules', options)]);
    return { saved: savedRules(city, file, language.value), used };
  };
  return usePolled(city, load, RELOAD_MS);
}

/** Whether this operator can begin a change. */
export const canChange = ({ file }: SavedRules) => isAdministrator() && Boolean(file.version);

/** Beside the title: whether riders already get the saved prices. */
export function InEffect({ rules: { saved, used } }: { rules: CityRules }) {
  const isRefused = Boolean(saved.file.refused) || used.refused_by.length > 0;
  return (
    <span role="status" class="hint">
      {!isRefused && (
        <span class="mark" data-kind={saved.file.is_in_effect ? 'good' : 'new'}>
          {saved.file.is_in_effect ? t('In effect', 'Gültig') : t('Saved, takes effect in a few seconds', 'Gespeichert, gilt in wenigen Sekunden')}
        </span>
      )}
    </span>
  );
}

/** Says that the services refuse the saved file. */
export function Refused({ rules: { saved, used } }: { rules: CityRules }) {
  const services = used.refused_by.join(', ');
  if (!saved.file.refused && !services) return null;
  if (saved.file.refused?.includes('the list of products')) {
    return <p role="alert">{t('The vehicle types have changed. Restart hexcab to apply this; until then the earlier rules stay in effect.', 'Die Fahrzeugarten haben sich geändert. Starten Sie hexcab neu; bis dahin gelten die bisherigen Regeln.')}</p>;
  }
  return (
    <p role="alert">
      {t('city.toml has an error, so the previous rules stay in effect. Please correct the file.', 'Die Datei city.toml der Stadt hat einen Fehler, daher gelten die Regeln davor weiter. Bitte korrigieren Sie die Datei.')}{' '}
      {saved.file.refused ? <code>{saved.file.refused}</code> : t(`The reason is in the log of ${services}.`, `Der Grund steht im Log von ${services}.`)}
    </p>
  );
}
