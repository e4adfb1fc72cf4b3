/** Who has changed the rules, when and how, and the way back. */
import { useState } from 'preact/hooks';
import { get, type Schemas } from '../../../../shared/src/gateway/api';
import { clockTime } from '../../../../shared/src/locale/format';
import { isAdministrator, me } from '../../people/fleets/me';
import { t } from '../../locale/language';
import { Part, Skeleton, Waiting } from '../../parts/layout';
import { useLoaded } from '../../parts/data/load';
import { ChangeDialog } from './change-dialog';
import { differenceLines } from './difference-words';
import { Lines } from './lines';
import type { SavedRules } from '../saved-rules';
import { canChange } from '../use-rules';

type Entry = Schemas['RuleChangeView'];

const FIRST_SHOWN = 5;
const MORE_SHOWN = 20;
/** The most operators that are read for their names. */
const OPERATORS_MAX = 500;

/** More than `count` entries, if there are so many. */
async function newest(city: string, count: number, signal: AbortSignal, below?: number): Promise<Entry[]> {
  const { changes } = await get('/v1/operator/rules/changes', { query: { city, below: below?.toString() }, signal });
  const oldest = changes.at(-1)?.number ?? 1;
  return oldest === 1 || changes.length > count ? changes : [...changes, ...(await newest(city, count - changes.length, signal, oldest))];
}

async function operatorNames(signal: AbortSignal, names = new Map<string, string>(), after?: string): Promise<Map<string, string>> {
  const { operators, next_page_token: next } = await get('/v1/operator/operators', { query: { page_token: after }, signal });
  for (const { id, email } of operators) names.set(id, email);
  return next && names.size < OPERATORS_MAX ? operatorNames(signal, names, next) : names;
}

export function RulesHistory({ rules, timeZone, saved }: { rules: SavedRules; timeZone: string; saved: () => void }) {
  const [count, setCount] = useState(FIRST_SHOWN);
  const [undone, setUndone] = useState<{ number: number; isNewest: boolean }>();
  const loaded = useLoaded(`${rules.city} ${rules.file.version} ${count}`, (signal) => newest(rules.city, count, signal));
  const entries = loaded.value;
  const isByOthers = entries?.some(({ operator_id: id }) => id && id !== me.value?.id);
  // Only administrators may list operators.
  const needsNames = isByOthers && isAdministrator();
  const names = useLoaded(needsNames ? 'names' : undefined, operatorNames);
  const who = (id: string | null | undefined) => {
    if (!id) return t('Edited in the file', 'In der Datei geändert');
    if (id === me.value?.id) return me.value.email ?? t('You', 'Sie');
    if (needsNames && !names.value && !names.problem) return <Skeleton />;
    return names.value?.get(id) ?? t('An administrator', 'Ein Administrator');
  };
  return (
    <Part title={t('History', 'Verlauf')}>
      {!entries && <Waiting problem={loaded.problem} reload={loaded.reload} lines={2} />}
      {entries?.length === 0 && <p class="empty">{t('Every change appears here, and can be undone.', 'Jede Änderung erscheint hier und kann rückgängig gemacht werden.')}</p>}
      <ol class="rule-history">
        {entries?.slice(0, count).map(({ number, at, operator_id: operator, undoes, differences }, place) => {
          const lines = differenceLines(differences, rules);
          return (
            <li key={number}>
              <div class="part-head">
                <span>
                  <b>{who(operator)}</b> <span class="hint">{clockTime(at, timeZone, 'date')}</span> {undoes != null && <span class="badge">{t('Reverted', 'Rücknahme')}</span>}
                </span>
                {canChange(rules) && (
                  <button class="quiet more" onClick={() => setUndone({ number, isNewest: place === 0 })}>
                    {place === 0 ? t('Undo…', 'Rückgängig…') : t('Revert to before this…', 'Zum Stand davor…')}
                  </button>
                )}
              </div>
              {lines.length > 0 ? <Lines lines={lines} /> : <p class="hint">{t('No prices or rules changed.', 'Keine Preise oder Regeln geändert.')}</p>}
            </li>
          );
        })}
      </ol>
      {entries && entries.length > count && <button onClick={() => setCount(count + MORE_SHOWN)}>{t('Show older changes', 'Ältere Änderungen zeigen')}</button>}
      {undone && (
        <ChangeDialog
          title={undone.isNewest ? t('Undo the last change', 'Letzte Änderung rückgängig machen') : t('Undo this change and all later ones', 'Diese und alle späteren Änderungen rückgängig machen')}
          action={t('Undo', 'Rückgängig machen')}
          edit={{ type: 'undo', number: undone.number }}
          rules={rules}
          saved={saved}
          close={() => setUndone(undefined)}
        />
      )}
    </Part>
  );
}
