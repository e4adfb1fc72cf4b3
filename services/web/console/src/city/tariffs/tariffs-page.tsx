/** What rides cost: the vehicle classes, the tariffs by time and place, planned changes and the history. Administrators change them here. */
import { useState } from 'preact/hooks';
import { query, setQuery } from '../../../../shared/src/page/address';
import { isAdministrator } from '../../people/fleets/me';
import { t } from '../../locale/language';
import type { LiveCity } from '../../live/feed';
import { Nothing, Part, Waiting } from '../../parts/layout';
import { ChangeDialog } from '../change/change-dialog';
import { AddClass } from './add-class';
import { ClassForm, ClassTable } from './classes';
import { valueLines } from '../change/difference-words';
import { RulesHistory } from '../change/history';
import { Lines } from '../change/lines';
import type { Edit } from '../change/preview';
import { className, type SavedRules, type Tariff } from '../saved-rules';
import { TariffForm } from './tariff-form';
import { colourOf, conditionsInWords, effectInWords, kindOf, periodInWords } from './tariff-words';
import './tariffs.css';
import { canChange, InEffect, Refused, useRules } from '../use-rules';
import { Week } from './week';
import { dateInWords } from '../words';

/** The dialog that is open. */
type Task =
  | { kind: 'new class' }
  | { kind: 'class'; product: string }
  | { kind: 'tariff'; tariff: Tariff; position: number }
  | { kind: 'confirm'; title: string; action: string; edit: Edit; canWait?: boolean };

/** Undefined for operators who may not change prices. */
type Begin = ((task: Task) => void) | undefined;

export function TariffsPage({ city }: { city: LiveCity }) {
  const { value: loaded, problem, reload } = useRules(city.city.id);
  const [task, setTask] = useState<Task>();
  const rules = loaded?.saved;
  const begin = rules && canChange(rules) ? setTask : undefined;
  const dialog = rules && { rules, saved: reload, close: () => setTask(undefined) };
  return (
    <main class="page" aria-busy={!rules}>
      <div class="page-head">
        <h1>{t('Tariffs', 'Tarife')}</h1>
        {loaded && <InEffect rules={loaded} />}
        <div class="actions">
          <a class="button" href="/console/city/rules">
            {t('Other rules', 'Weitere Regeln')}
          </a>
          {begin && (
            <button class="main" onClick={() => setQuery({ edit: 'new' }, true)}>
              {t('Add a tariff', 'Tarif hinzufügen')}
            </button>
          )}
        </div>
      </div>
      {(!loaded || problem) && <Waiting problem={problem} reload={reload} lines={8} />}
      {loaded && <Refused rules={loaded} />}
      {rules && <Limits rules={rules} />}
      {rules && (
        <div class="tariff-columns">
          <div class="stack">
            <TariffList rules={rules} begin={begin} />
            {rules.file.tariffs.tariffs.length > 0 && <Week rules={rules} />}
            <Planned rules={rules} begin={begin} />
          </div>
          <Part title={t('Vehicle types', 'Fahrzeugarten')}>
            <ClassTable rules={rules} edit={begin && ((product) => begin({ kind: 'class', product }))} />
            {begin && rules.file.is_writable && <button onClick={() => begin({ kind: 'new class' })}>{t('Add a vehicle type…', 'Fahrzeugart hinzufügen…')}</button>}
          </Part>
          <RulesHistory rules={rules} timeZone={city.city.time_zone} saved={reload} />
        </div>
      )}
      {dialog && begin && query.value.get('edit') === 'new' && <TariffForm {...dialog} close={() => setQuery({ edit: undefined }, true)} />}
      {dialog && task?.kind === 'tariff' && <TariffForm {...dialog} old={task} />}
      {dialog && task?.kind === 'new class' && <AddClass {...dialog} />}
      {dialog && task?.kind === 'class' && <ClassForm {...dialog} product={task.product} />}
      {dialog && task?.kind === 'confirm' && <ChangeDialog {...dialog} {...task} />}
    </main>
  );
}

/** Says why changes cannot be saved here. */
function Limits({ rules }: { rules: SavedRules }) {
  if (!isAdministrator()) return <p class="hint note">{t('Only administrators can change prices.', 'Nur Administratoren können Preise ändern.')}</p>;
  if (rules.file.is_writable) return null;
  return (
    <p class="change-warning note">
      {t('The console has no write access to the city directory. You can prepare a change here and download the resulting city.toml for your server administrator.', 'Die Konsole darf nicht in den Ordner der Stadt schreiben. Sie können hier eine Änderung vorbereiten und die fertige Datei city.toml für den Betreiber der Server herunterladen.')}
    </p>
  );
}

/** The place of the nearest tariff above this one that can take its rides: of two with other rates or fixed prices, the upper applies. */
function rivalOf(position: number, tariffs: readonly Tariff[], today: string): number {
  const own = tariffs[position]!;
  const shares = (other: Tariff) => own.products.length === 0 || other.products.length === 0 || own.products.some((id) => other.products.includes(id));
  const isRival = (other: Tariff) => kindOf(other) === kindOf(own) && other.name !== own.name && shares(other) && (other.until ?? today) >= today;
  return kindOf(own) === 'surcharge' ? -1 : tariffs.slice(0, position).findLastIndex(isRival);
}

function TariffList({ rules, begin }: { rules: SavedRules; begin: Begin }) {
  const { today, tariffs: { tariffs } } = rules.file;
  return (
    <Part title={t('Prices by time and place', 'Preise nach Zeit und Ort')}>
      {tariffs.length === 0 && (
        <Nothing title={t('The same fares apply at all times', 'Fahrten kosten immer gleich viel')}>
          <p>{t('A tariff sets different prices for nights, weekends or rush hour.', 'Ein Tarif legt andere Preise für die Nacht, das Wochenende oder den Berufsverkehr fest.')}</p>
        </Nothing>
      )}
      <ul class="tariff-list">
        {tariffs.map((tariff, position) => {
          const { name } = tariff;
          const conditions = conditionsInWords(tariff, rules);
          const period = periodInWords({ ...tariff, from: (tariff.from ?? today) > today ? tariff.from! : null });
          const above = rivalOf(position, tariffs, today);
          const remove = t(`Remove “${name}”`, `„${name}“ entfernen`);
          const prefer = t(`Prefer “${name}” to “${tariffs[above]?.name}”`, `„${name}“ vor „${tariffs[above]?.name}“ anwenden`);
          return (
            <li key={`${name} ${conditions} ${period}`} data-tariff={colourOf(name, tariffs)}>
              <div>
                <b>{name}</b> {period && <span class="badge">{(tariff.until ?? today) < today ? t('Ended', 'Beendet') : period}</span>}
                <p>{effectInWords(tariff, rules.currency)}</p>
                <small>{conditions}</small>
              </div>
              {begin && (
                <div class="tariff-actions">
                  {above >= 0 && (
                    <button class="quiet more" aria-label={prefer} title={prefer} onClick={() => begin({ kind: 'confirm', title: prefer, action: t('Move up', 'Nach oben'), edit: { type: 'move_tariff', position, above } })}>
                      ↑
                    </button>
                  )}
                  <button class="quiet more" data-row aria-label={t(`Change “${name}”`, `„${name}“ ändern`)} onClick={() => begin({ kind: 'tariff', tariff, position })}>
                    {t('Change', 'Ändern')}
                  </button>
                  <button class="quiet more" aria-label={remove} onClick={() => begin({ kind: 'confirm', title: remove, action: t('Remove the tariff', 'Tarif entfernen'), edit: { type: 'remove_tariff', position }, canWait: true })}>
                    {t('Remove', 'Entfernen')}
                  </button>
                </div>
              )}
            </li>
          );
        })}
      </ul>
      {tariffs.some((_, position) => rivalOf(position, tariffs, today) >= 0) && <p class="hint">{t('If two tariffs match a ride, the higher one in the list applies. Surcharges are added together.', 'Passen zwei Tarife zu einer Fahrt, gilt der obere. Zuschläge addieren sich.')}</p>}
    </Part>
  );
}

/** The fares that change on later days. */
function Planned({ rules, begin }: { rules: SavedRules; begin: Begin }) {
  const { today, planned, tariffs } = rules.file;
  const changes = tariffs.changes.filter(({ from }) => from > today).toSorted((a, b) => a.from.localeCompare(b.from));
  if (changes.length === 0) return null;
  return (
    <Part title={t('Scheduled fares', 'Geplante Fahrpreise')}>
      <ol class="rule-history">
        {changes.map(({ product, from }) => {
          const [name, day] = [className(rules, product), dateInWords(from)];
          const values = planned.filter((one) => one.from === from && one.key.startsWith(`products.${product}.`));
          const title = t(`Discard the ${name} fare from ${day}`, `Fahrpreis von ${name} ab ${day} verwerfen`);
          const action = t('Discard the scheduled fare', 'Geplanten Fahrpreis verwerfen');
          return (
            <li key={`${product} ${from}`}>
              <div class="part-head">
                <b>{t(`From ${day}`, `Ab ${day}`)}</b>
                {begin && (
                  <button class="quiet more" aria-label={title} onClick={() => begin({ kind: 'confirm', title, action, edit: { type: 'cancel_planned', product, date: from } })}>
                    {t('Discard', 'Verwerfen')}
                  </button>
                )}
              </div>
              <Lines lines={valueLines(values, rules).map((line) => Object.assign(line, { note: '' }))} />
            </li>
          );
        })}
      </ol>
    </Part>
  );
}
