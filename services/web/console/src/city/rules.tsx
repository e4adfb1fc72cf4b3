/** How the city works, in plain words: bookings, high demand, finding drivers, shifts. Other values can be simulated, and applied. */
import { useState } from 'preact/hooks';
import { query, setQuery } from '../../../shared/src/page/address';
import { t } from '../locale/language';
import type { LiveCity } from '../live/feed';
import { Waiting } from '../parts/layout';
import { ChangeDialog } from './change/change-dialog';
import './city.css';
import { DryRun } from './dry-run';
import { Extras } from './extras';
import { RulesHistory } from './change/history';
import { Needs } from './needs';
import { byInterest, groupOf, GROUPS, isExplained, namedValues, plainMeaning, plainName, plainValue } from './plain';
import { className, type SavedRules } from './saved-rules';
import './tariffs/tariffs.css';
import { canChange, InEffect, Refused, useRules, type CityRules } from './use-rules';
import { typedValue, ValueField } from './value-field';
import type { Changes } from './words';

/** The rules that the API can change. */
const CHANGEABLE = /^(surge|dispatch|dispatch\.exchange|fairness|trip|shifts|reposition)\.[^.]+$|^quote_ttl_s$|^products\./;
/** The amounts that a simulation considers. It has only the first vehicle class. */
const SIMULATED_FARE = ['base_minor', 'per_km_minor', 'per_minute_minor', 'minimum_minor', 'booking_fee_minor', 'driver_share'];

/** The address has the changes, so that they can be sent to a colleague. */
function changesIn(text: string | null, rules: SavedRules): Map<string, string> {
  const pairs = (text ?? '').split(',').map((one) => [one.slice(0, one.indexOf('=')), one.slice(one.indexOf('=') + 1)] as const);
  return new Map(pairs.filter(([key, value]) => rules.values.has(key) && rules.values.get(key) !== value));
}

export function RulesPage({ city }: { city: LiveCity }) {
  const { value: loaded, problem, reload } = useRules(city.city.id);
  const isOpen = query.value.has('edit');
  return (
    <main class="page" aria-busy={!loaded}>
      <div class="page-head">
        <a class="back" href="/console/tariffs">
          {t('Tariffs', 'Tarife')}
        </a>
        <h1>{t('Rules', 'Regeln')}</h1>
        {loaded && <InEffect rules={loaded} />}
        <div class="actions">{!isOpen && <button onClick={() => setQuery({ edit: '1' })}>{t('Try different settings', 'Andere Werte ausprobieren')}</button>}</div>
      </div>
      {(!loaded || problem) && <Waiting problem={problem} reload={reload} lines={8} />}
      {loaded && <Refused rules={loaded} />}
      {loaded && <Rules key={String(isOpen)} city={city} loaded={loaded} isOpen={isOpen} reload={reload} />}
    </main>
  );
}

function Rules({ city, loaded, isOpen, reload }: { city: LiveCity; loaded: CityRules; isOpen: boolean; reload: () => void }) {
  const { saved: rules, used } = loaded;
  const { currency, values, file } = rules;
  const [typed, setTyped] = useState<Record<string, string>>({});
  const [isApplying, setApplying] = useState(false);
  const changes: Changes = changesIn(query.value.get('changes'), rules);
  const change = (key: string, text: string) => {
    setTyped({ ...typed, [key]: text });
    const value = typedValue(key, text, values.get(key)!, currency) ?? values.get(key)!;
    const next = [...new Map(changes).set(key, value)].filter(([one, wanted]) => wanted !== values.get(one));
    setQuery({ changes: next.map((pair) => pair.join('=')).join(',') }, true);
  };
  const leave = () => setQuery({ edit: undefined, changes: undefined });
  const keys = [...values.keys()].filter((key) => !key.startsWith('products.') && isExplained(key)).toSorted(byInterest);
  const groups = GROUPS.map((group): [string, string[]] => [group[1], keys.filter((key) => groupOf(key) === group)]);
  const name = className(rules, file.products[0]!);
  if (isOpen) groups.unshift([t(`${name} fare`, `Fahrpreis von ${name}`), SIMULATED_FARE.map((field) => `products.${file.products[0]}.fare.${field}`)]);
  const row = (key: string) => {
    const value = changes.get(key) ?? values.get(key)!;
    const old = plainValue(key, values.get(key)!, currency);
    return (
      <div key={key}>
        <dt>
          {plainName(key)}
          <small>{plainMeaning(key)}</small>
        </dt>
        {isOpen && CHANGEABLE.test(key) && key !== 'reposition.policy' ? (
          <dd class="rule-field">
            <ValueField rule={key} currency={currency} value={value} typed={typed[key]} label={plainName(key)} isChanged={changes.has(key)} change={(text) => change(key, text)} />
            <small>{changes.has(key) ? t(`was ${old}`, `war ${old}`) : /^\d/.test(value) && namedValues(key)[value]}</small>
          </dd>
        ) : (
          <dd>{old}</dd>
        )}
      </div>
    );
  };
  const apply = (event: SubmitEvent) => {
    event.preventDefault();
    setApplying(true);
  };
  return (
    <>
      {isOpen && <DryRun city={city} changes={changes} currency={currency} canTry={used.can_try} />}
      <form onSubmit={apply}>
        <div class="rule-groups">
          {groups.map(
            ([title, shown]) =>
              shown.length > 0 && (
                <section class="card part" key={title}>
                  <h2>{title}</h2>
                  <dl class="rules">{shown.map(row)}</dl>
                </section>
              ),
          )}
          {!isOpen && <Needs rules={used.rules} />}
          {!isOpen && <Extras rules={used.rules} currency={currency} />}
        </div>
        {isOpen && (
          <div class="card rules-bar">
            <span role="status">{changes.size === 0 ? t('No changes yet', 'Noch keine Änderungen') : t(`Changed values: ${changes.size}`, `Geänderte Werte: ${changes.size}`)}</span>
            <button type="button" class="quiet" onClick={leave}>
              {t('Discard', 'Verwerfen')}
            </button>
            {canChange(rules) && (
              <button class="main" disabled={changes.size === 0}>
                {t('Apply…', 'Übernehmen…')}
              </button>
            )}
          </div>
        )}
      </form>
      {!isOpen && <RulesHistory rules={rules} timeZone={city.city.time_zone} saved={reload} />}
      {isApplying && (
        <ChangeDialog
          title={t('Apply these values', 'Diese Werte übernehmen')}
          action={t('Apply', 'Übernehmen')}
          edit={{ type: 'set_values', values: Array.from(changes, ([key, value]) => ({ key, value })), steps: [] }}
          canWait={[...changes.keys()].every((key) => key.includes('.fare.'))}
          rules={rules}
          saved={() => {
            reload();
            leave();
          }}
          close={() => setApplying(false)}
        />
      )}
    </>
  );
}
