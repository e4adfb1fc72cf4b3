/** Adds and changes customers from a CSV file. A file with a mistake changes nothing. */
import { useState } from 'preact/hooks';
import { post, type Schemas } from '../../../../shared/src/gateway/api';
import { decode } from '../drivers/csv';
import { t } from '../../locale/language';
import type { City } from '../../live/feed';
import { Ask } from '../../parts/ask';

type Problems = Schemas['CustomerImportView']['problems'];

export function ImportCustomers({ city, changed, close }: { city: City; changed: () => void; close: () => void }) {
  const [problems, setProblems] = useState<Problems>([]);
  const submit = async (fields: FormData) => {
    setProblems([]);
    const csv = decode(new Uint8Array(await (fields.get('file') as File).arrayBuffer()));
    const result = await post('/v1/operator/customers/import', { csv, city: city.id, dry_run: false }).finally(changed);
    setProblems(result.problems);
    if (!result.is_saved) throw new Error(t('Nothing is imported. Correct these lines, and choose the file again.', 'Nichts ist importiert. Korrigieren Sie diese Zeilen, und wählen Sie die Datei noch einmal.'));
    return t(`Customers: ${result.created} new, ${result.changed} changed, ${result.unchanged} as before.`, `Kunden: ${result.created} neu, ${result.changed} geändert, ${result.unchanged} wie vorher.`);
  };
  return (
    <Ask title={t('Import customers', 'Kunden importieren')} action={t('Import', 'Importieren')} submit={submit} close={close}>
      <p>{t('The file has the columns of the export. A line changes the customer with its number or name, or adds one.', 'Die Datei hat die Spalten des Exports. Eine Zeile ändert den Kunden mit ihrer Nummer oder ihrem Namen oder fügt einen hinzu.')}</p>
      <label>
        {t('CSV file', 'CSV-Datei')}
        <input name="file" type="file" accept=".csv,.tsv,.txt,text/csv" required />
        <small class="hint">{t('A new customer needs title, street, post_code, town and country.', 'Ein neuer Kunde braucht title, street, post_code, town und country.')}</small>
      </label>
      {problems.length > 0 && (
        <ul class="things">
          {problems.map(({ line, column, problem }) => (
            <li key={line}>
              <b>{t(`Line ${line}`, `Zeile ${line}`)}</b> {column} {problem}
            </li>
          ))}
        </ul>
      )}
    </Ask>
  );
}
