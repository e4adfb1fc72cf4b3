/** The company's details, which receipts and invoices print. */
import { useState } from 'preact/hooks';
import { post } from '../../../shared/src/gateway/api';
import { cityCountry } from '../../../shared/src/locale/units';
import type { LiveCity } from '../live/feed';
import { taxIdName, townLine } from '../locale/country';
import { t } from '../locale/language';
import { textOf } from '../parts/ask';
import { Waiting } from '../parts/layout';
import { say } from '../parts/notice';
import { PrintedNameField } from '../people/customers/printed-name';
import { TextField } from '../people/customers/text-field';
import { changeProblem } from './change/refusal-words';
import type { SavedRules } from './saved-rules';
import { canChange, Refused, useRules } from './use-rules';

const FIELDS = ['name', 'street', 'post_code', 'town', 'tax_id', 'email', 'phone', 'iban', 'bic', 'bank_details'] as const;

export function CompanyPage({ city }: { city: LiveCity }) {
  const { value: loaded, problem, reload } = useRules(city.city.id);
  return (
    <main class="page narrow" aria-busy={!loaded}>
      <div class="page-head">
        <a class="back" href="/console/city">
          {city.city.name}
        </a>
        <h1>{t('Company', 'Unternehmen')}</h1>
      </div>
      {loaded && <Refused rules={loaded} />}
      {loaded ? <CompanyForm rules={loaded.saved} saved={reload} /> : <Waiting problem={problem} reload={reload} lines={8} />}
    </main>
  );
}

function CompanyForm({ rules, saved }: { rules: SavedRules; saved: () => void }) {
  const [problem, setProblem] = useState<string>();
  const known = (field: string) => rules.values.get(`company.${field}`) ?? '';
  const save = async (event: SubmitEvent) => {
    event.preventDefault();
    const fields = new FormData(event.currentTarget as HTMLFormElement);
    const text = (name: string) => textOf(fields, name);
    const values = FIELDS.filter((field) => text(field) !== known(field)).map((field) => ({ key: `company.${field}`, value: text(field) }));
    // Receipts print the lines of the address, and e-invoices need its parts.
    const address = `${text('street')}\n${townLine(text('post_code'), text('town'), known('country') || cityCountry.value)}`;
    if (['street', 'post_code', 'town'].some((field) => text(field) !== known(field))) values.push({ key: 'company.address', value: address });
    setProblem(undefined);
    try {
      if (values.length > 0) await post('/v1/operator/rules/changes', { city: rules.city, version: rules.file.version ?? '', edit: { type: 'set_values', values, steps: [] } });
      say(t('Saved. New receipts and invoices will show these details.', 'Gespeichert. Neue Quittungen und Rechnungen haben diese Angaben.'));
      saved();
    } catch (error) {
      setProblem(changeProblem(error, rules.currency));
    }
  };
  const optional = (label: string) => t(`${label} (optional)`, `${label} (optional)`);
  return (
    <form class="card part stack" onSubmit={(event) => void save(event)}>
      <p>{t('These details are printed on receipts and invoices. Real orders require the name and address.', 'Diese Angaben stehen auf Quittungen und Rechnungen. Ohne Namen und Anschrift werden keine echten Bestellungen angenommen.')}</p>
      <div class="form-grid">
        <PrintedNameField name="name" label={t('Registered name', 'Firma')} value={known('name')} />
        <TextField name="street" label={t('Street and number', 'Straße und Hausnummer')} value={known('street')} required />
        <TextField name="post_code" label={t('Post code', 'Postleitzahl')} value={known('post_code')} required />
        <TextField name="town" label={t('Town', 'Ort')} value={known('town')} required />
        <TextField name="tax_id" label={optional(taxIdName())} value={known('tax_id')} />
        <TextField name="email" label={optional(t('E-mail', 'E-Mail'))} value={known('email')} isEmail />
        <TextField name="phone" label={optional(t('Phone', 'Telefon'))} value={known('phone')} />
        <TextField name="iban" label={optional('IBAN')} value={known('iban')} />
        <TextField name="bic" label={optional('BIC')} value={known('bic')} />
        <TextField name="bank_details" label={optional(t('Other bank details', 'Andere Bankverbindung'))} value={known('bank_details')} hint={t('Without an IBAN: routing and account number.', 'Ohne IBAN: Bankleitzahl und Kontonummer.')} />
      </div>
      {problem && <p role="alert">{problem}</p>}
      {canChange(rules) ? <button class="main">{t('Save', 'Speichern')}</button> : <p class="hint">{t('Only an administrator can change these details.', 'Nur ein Administrator kann diese Angaben ändern.')}</p>}
    </form>
  );
}
