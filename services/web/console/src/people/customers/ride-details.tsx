/** What a customer needs to know about each ride: its cost centre, and fields such as an order number. */
import { t } from '../../locale/language';
import { Ask, textOf } from '../../parts/ask';
import { Card } from './card';
import { saveChange, type CustomerProps } from './customer';
import { Rows, rowsIn } from './rows';
import { TextField } from './text-field';

/** The limits of the gateway. */
const CENTRES_MAX = 200;
const FIELDS_MAX = 10;

export function CostCentres(props: CustomerProps) {
  const centres = props.customer.cost_centres;
  const title = t('Cost centres', 'Kostenstellen');
  const submit = (fields: FormData) => saveChange(props, { cost_centres: rowsIn(fields, 'centres').map((row) => ({ code: textOf(row, 'code'), title: textOf(row, 'title') })) });
  const dialog = (close: () => void) => (
    <Ask title={title} action={t('Save', 'Speichern')} submit={submit} close={close}>
      <Rows
        name="centres"
        legend={t('Each ride must specify one', 'Jede Fahrt nennt eine davon')}
        items={centres}
        max={CENTRES_MAX}
        add={t('Add a cost centre', 'Kostenstelle hinzufügen')}
        renderRow={(centre, field) => (
          <>
            <TextField name={field('code')} label={t('Code', 'Nummer')} value={centre?.code} required maxLength={40} />
            <TextField name={field('title')} label={t('Name', 'Name')} value={centre?.title} />
          </>
        )}
      />
    </Ask>
  );
  return (
    <Card title={title} dialog={dialog}>
      {centres.length === 0 && <p class="hint">{t('Invoices show a subtotal for each cost centre, such as a ward or department.', 'Mit Kostenstellen haben Rechnungen eine Summe für jede Station oder Abteilung.')}</p>}
      <ul class="things" translate={false}>
        {centres.map(({ code, title: name }) => (
          <li key={code}>
            <b>{code}</b> {name}
          </li>
        ))}
      </ul>
    </Card>
  );
}

export function Fields(props: CustomerProps) {
  const own = props.customer.fields;
  const title = t('Custom fields', 'Eigene Felder');
  const fieldIn = (row: FormData) => ({ label: textOf(row, 'label'), is_required: row.has('required'), pattern: textOf(row, 'pattern'), example: textOf(row, 'example') });
  const dialog = (close: () => void) => (
    <Ask title={title} action={t('Save', 'Speichern')} submit={(fields) => saveChange(props, { fields: rowsIn(fields, 'fields').map(fieldIn) })} close={close}>
      <Rows
        name="fields"
        legend={t('Requested with each booking', 'Jede Bestellung fragt danach')}
        items={own}
        max={FIELDS_MAX}
        add={t('Add a field', 'Feld hinzufügen')}
        renderRow={(one, field) => (
          <>
            <TextField name={field('label')} label={t('Name', 'Name')} value={one?.label} required maxLength={40} />
            <TextField name={field('pattern')} label={t('Pattern (optional)', 'Muster (optional)')} value={one?.pattern} />
            <TextField name={field('example')} label={t('Example', 'Beispiel')} value={one?.example} />
            <label class="choice">
              <input name={field('required')} type="checkbox" defaultChecked={one?.is_required ?? true} />
              {t('Required', 'Pflichtfeld')}
            </label>
          </>
        )}
      />
      <p class="hint">{t('A pattern is a regular expression, and needs an example. P-[0-9]+ means P- and some digits.', 'Ein Muster ist ein regulärer Ausdruck und braucht ein Beispiel. P-[0-9]+ bedeutet P- und einige Ziffern.')}</p>
    </Ask>
  );
  return (
    <Card title={title} dialog={dialog}>
      {own.length === 0 && <p class="hint">{t('An order number, patient number or room can appear next to each ride on the invoice.', 'Eine Auftragsnummer, eine Patientennummer oder ein Zimmer kann auf der Rechnung bei jeder Fahrt stehen.')}</p>}
      <ul class="things">
        {own.map(({ label, is_required: isRequired, example }) => (
          <li key={label}>
            <b translate={false}>{label}</b>
            {isRequired && <span class="badge">{t('Required', 'Pflichtfeld')}</span>}
            {example && <span class="hint">{t(`such as ${example}`, `zum Beispiel ${example}`)}</span>}
          </li>
        ))}
      </ul>
    </Card>
  );
}
