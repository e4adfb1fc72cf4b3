/** The form that adds or changes a tariff. */
import { useState } from 'preact/hooks';
import { t } from '../../locale/language';
import { ChangeDialog, type DialogProps } from '../change/change-dialog';
import { perDistance } from '../plain';
import { fieldText, quantityOf } from '../quantity';
import { className, type SavedRules, type Tariff } from '../saved-rules';
import { StepsField } from './steps-field';
import { amountsOf, draftOf, everyDay, hoursIn, productsOf, tariffOf, type Amount, type Hours, type TariffDraft } from './tariff-draft';
import { dayInWords, WEEKDAYS, zoneName } from './tariff-words';
import { NumberField } from '../value-field';

interface FieldsProps {
  draft: TariffDraft;
  set: (changed: Partial<TariffDraft>) => void;
  rules: SavedRules;
}

/** `old` is the tariff that is changed, with its place in the list. */
export function TariffForm({ old, ...dialog }: DialogProps & { old?: { tariff: Tariff; position: number } }) {
  const { rules } = dialog;
  const [draft, setDraft] = useState(() => draftOf(old?.tariff, rules));
  const fields = { draft, rules, set: (changed: Partial<TariffDraft>) => setDraft((before) => ({ ...before, ...changed })) };
  const tariff = tariffOf(draft, rules, old?.tariff);
  const edit = tariff && (old ? ({ type: 'replace_tariff', position: old.position, tariff } as const) : ({ type: 'add_tariff', tariff } as const));
  const dates = [...new Set([...everyDay(rules), ...(old?.tariff.days ?? [])])];
  return (
    <ChangeDialog
      {...dialog}
      title={old ? t(`Change “${old.tariff.name}”`, `„${old.tariff.name}“ ändern`) : t('Add a tariff', 'Tarif hinzufügen')}
      action={old ? t('Save the tariff', 'Tarif speichern') : t('Add the tariff', 'Tarif hinzufügen')}
      edit={edit}
      missing={t('Enter a name and an amount, and choose at least one day and one vehicle type.', 'Geben Sie einen Namen und einen Betrag ein, und wählen Sie mindestens einen Tag und eine Fahrzeugart.')}
      canWait
    >
      <div class="form-rows">
        <label>
          {t('Name', 'Name')}
          <input required maxLength={60} autocomplete="off" value={draft.name} placeholder={t('Shown to riders in the quote and on the receipt', 'Fahrgäste sehen ihn im Preis und auf der Quittung')} onInput={(event) => fields.set({ name: event.currentTarget.value })} />
        </label>
        {!old && <Templates {...fields} />}
      </div>
      <Toggles name={t('Days', 'Tage')} options={dates.map((day) => [day, dayInWords(day)])} chosen={draft.days} change={(days) => fields.set({ days })} />
      <HoursField {...fields} />
      {rules.file.products.length > 1 && (
        <Toggles name={t('Vehicle types', 'Fahrzeugarten')} options={rules.file.products.map((id) => [id, className(rules, id)])} chosen={productsOf(draft, rules)} change={(products) => fields.set({ products })} />
      )}
      <PriceFields {...fields} />
      <MoreConditions {...fields} hasFirstDay={Boolean(old?.tariff.from)} />
    </ChangeDialog>
  );
}

function Templates({ set, rules }: FieldsProps) {
  const templates = [
    { name: t('Night tariff', 'Nachttarif'), days: everyDay(rules), hours: hoursIn(['22:00-06:00']) },
    { name: t('Weekend', 'Wochenende'), days: WEEKDAYS.slice(5), hours: [] },
    { name: t('Rush hour', 'Berufsverkehr'), days: WEEKDAYS.slice(0, 5), hours: hoursIn(['07:00-09:00', '16:00-19:00']) },
  ];
  return (
    <div class="templates" role="group" aria-label={t('Templates', 'Vorlagen')}>
      <span class="hint">{t('Templates', 'Vorlagen')}</span>
      {templates.map((template) => (
        <button key={template.name} type="button" class="quiet more" onClick={() => set(template)}>
          {template.name}
        </button>
      ))}
    </div>
  );
}

interface TogglesProps {
  name: string;
  options: readonly (readonly [value: string, text: string])[];
  chosen: readonly string[];
  change: (chosen: string[]) => void;
}

function Toggles({ name, options, chosen, change }: TogglesProps) {
  const toggle = (value: string) => change(options.map(([one]) => one).filter((one) => chosen.includes(one) !== (one === value)));
  return (
    <fieldset>
      <legend>{name}</legend>
      <div class="toggles">
        {options.map(([value, text]) => (
          <label key={value}>
            <input type="checkbox" checked={chosen.includes(value)} onChange={() => toggle(value)} />
            <span>{text}</span>
          </label>
        ))}
      </div>
    </fieldset>
  );
}

function HoursField({ draft: { hours }, set }: FieldsProps) {
  const change = (row: Hours, more: Partial<Hours>) => set({ hours: hours.map((one) => (one === row ? { ...row, ...more } : one)) });
  const first = hours.length === 0 ? { from: '22:00', until: '06:00' } : { from: '', until: '' };
  const add = () => set({ hours: [...hours, { key: (hours.at(-1)?.key ?? 0) + 1, ...first }] });
  return (
    <fieldset>
      <legend>{t('Hours', 'Uhrzeit')}</legend>
      <div class="form-rows">
        {hours.map((row) => (
          <div key={row.key} class="form-row hours">
            <input type="time" required aria-label={t('From', 'Von')} value={row.from} onInput={(event) => change(row, { from: event.currentTarget.value })} />
            <span aria-hidden="true">–</span>
            <input type="time" required aria-label={t('Until', 'Bis')} value={row.until} onInput={(event) => change(row, { until: event.currentTarget.value })} />
            <button type="button" class="quiet icon" aria-label={t('Remove these hours', 'Diese Zeit entfernen')} onClick={() => set({ hours: hours.filter((one) => one !== row) })}>
              ✕
            </button>
          </div>
        ))}
        <div class="templates">
          {hours.length === 0 && t('All day', 'Den ganzen Tag')}
          <button type="button" class="quiet more" onClick={add}>
            {hours.length === 0 ? t('Only at certain hours', 'Nur zu bestimmten Zeiten') : t('Add more hours', 'Weitere Zeit hinzufügen')}
          </button>
          {hours.some(({ from, until }) => until > '00:00' && until < from) && <small class="hint">{t('Hours after midnight belong to the previous day.', 'Zeiten nach Mitternacht gehören zum Tag davor.')}</small>}
        </div>
      </div>
    </fieldset>
  );
}

function PriceFields({ draft, set, rules }: FieldsProps) {
  const { currency, file } = rules;
  const names: Record<Amount, string> = {
    base_minor: t('Base fare', 'Grundpreis'),
    per_km_minor: perDistance(),
    per_minute_minor: t('Per minute', 'Je Minute'),
    minimum_minor: t('Minimum fare', 'Mindestpreis'),
    surcharge_bp: t('Percentage of the fare', 'Anteil am Fahrpreis'),
    surcharge_minor: t('Amount per ride', 'Betrag je Fahrt'),
    price_minor: t('Price including tax', 'Preis der Fahrt, mit Steuer'),
  };
  const kinds: [text: string, changed: Pick<TariffDraft, 'kind'> & Partial<TariffDraft>][] = [
    [t('Other rates', 'Andere Sätze'), { kind: 'rates' }],
    [t('Surcharge %', 'Zuschlag in %'), { kind: 'surcharge', surcharge: 'surcharge_bp' }],
    [t('Flat surcharge', 'Fester Zuschlag'), { kind: 'surcharge', surcharge: 'surcharge_minor' }],
  ];
  // Without zones, a fixed price would hold for rides of any length.
  if (file.zones.length > 0 || draft.amounts.price_minor) kinds.push([t('Fixed price', 'Festpreis'), { kind: 'fixed' }]);
  const usual = (name: Amount) => {
    const values = new Set(productsOf(draft, rules).map((id) => rules.values.get(`products.${id}.fare.${name}`)));
    const [only] = values;
    return values.size === 1 && only ? fieldText(Number(only), quantityOf(name, currency)) : undefined;
  };
  const isRates = draft.kind === 'rates';
  return (
    <fieldset>
      <legend>{t('Price', 'Preis')}</legend>
      <div class="form-rows">
        <div class="toggles">
          {kinds.map(([text, changed]) => (
            <label key={text}>
              <input type="radio" name="kind" checked={draft.kind === changed.kind && (changed.surcharge ?? draft.surcharge) === draft.surcharge} onChange={() => set(changed)} />
              <span>{text}</span>
            </label>
          ))}
        </div>
        <div class="form-grid" data-narrow={isRates}>
          {amountsOf(draft).map((name) => (
            <label key={name}>
              {names[name]}
              <NumberField rule={name} currency={currency} text={draft.amounts[name] ?? ''} placeholder={usual(name)} isOptional={isRates} isChanged={Boolean(draft.amounts[name])} change={(text) => set({ amounts: { ...draft.amounts, [name]: text } })} />
            </label>
          ))}
        </div>
        {isRates && <small class="hint">{t('Leave a field empty to keep the vehicle type’s standard rate.', 'Ein leeres Feld behält den Normaltarif der Fahrzeugart.')}</small>}
        {isRates && <StepsField rows={draft.steps} change={(steps) => set({ steps })} currency={currency} />}
      </div>
    </fieldset>
  );
}

function MoreConditions({ draft, set, rules, hasFirstDay }: FieldsProps & { hasFirstDay: boolean }) {
  const zones = rules.file.zones.map((zone) => [zone, zoneName(zone)] as const);
  const [wasUsed] = useState(draft.pickup.length + draft.dropoff.length + draft.needs.length > 0 || hasFirstDay || draft.until !== '');
  return (
    <details open={wasUsed || draft.kind === 'fixed'}>
      <summary>{t('Limit to zones, requirements or dates', 'Nur für bestimmte Zonen, Merkmale oder Daten')}</summary>
      <div class="change-fields">
        {zones.length === 0 ? (
          <p class="hint">{t('A price for a place, such as an airport, needs a zone in city.toml.', 'Ein Preis für einen Ort, etwa einen Flughafen, braucht eine Zone in der Datei city.toml der Stadt.')}</p>
        ) : (
          <>
            <Toggles name={t('Pickup zone', 'Abholzone')} options={zones} chosen={draft.pickup} change={(pickup) => set({ pickup })} />
            <Toggles name={t('Destination zone', 'Zielzone')} options={zones} chosen={draft.dropoff} change={(dropoff) => set({ dropoff })} />
            <label class="choice">
              <input type="checkbox" checked={draft.bothWays} onChange={(event) => set({ bothWays: event.currentTarget.checked })} /> {t('In both directions', 'In beide Richtungen')}
            </label>
          </>
        )}
        {rules.needs.size > 0 && <Toggles name={t('Required equipment', 'Benötigte Merkmale')} options={[...rules.needs]} chosen={draft.needs} change={(needs) => set({ needs })} />}
        <div class="form-grid">
          {hasFirstDay && (
            <label>
              {t('Start date', 'Erster Tag des Tarifs')}
              <input type="date" max="2999-12-31" value={draft.from} onInput={(event) => set({ from: event.currentTarget.value })} />
            </label>
          )}
          <label>
            {t('End date', 'Letzter Tag des Tarifs')}
            <input type="date" min={draft.from || rules.file.today} max="2999-12-31" value={draft.until} onInput={(event) => set({ until: event.currentTarget.value })} />
          </label>
        </div>
      </div>
    </details>
  );
}
