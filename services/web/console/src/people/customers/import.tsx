/** Adds and changes customers from a CSV file, and first shows what it would change. A file with a mistake changes nothing. */
import { useState } from 'preact/hooks';
import { post, type Schemas } from '../../../../shared/src/gateway/api';
import { t } from '../../locale/language';
import type { City } from '../../live/feed';
import { Ask } from '../../parts/ask';
import { decode } from '../../parts/data/file';
import { useLoaded } from '../../parts/data/load';
import { Waiting } from '../../parts/layout';
import { FurtherProblems, UnusedColumns } from '../../parts/table-file';

type Result = Schemas['CustomerImportView'];

const summary = ({ created, changed, unchanged }: Result) => t(`Customers: ${created} new, ${changed} changed, ${unchanged} unchanged.`, `Kunden: ${created} neu, ${changed} geändert, ${unchanged} wie vorher.`);
const notImported = () => t('Nothing was imported. Correct these lines and choose the file again.', 'Nichts ist importiert. Korrigieren Sie diese Zeilen, und wählen Sie die Datei noch einmal.');

export function ImportCustomers({ city, changed, close }: { city: City; changed: () => void; close: () => void }) {
  const [csv, setCsv] = useState<string>();
  const { value: checked, problem, reload } = useLoaded(csv, (signal) => post('/v1/operator/customers/import', { csv: csv!, city: city.id, dry_run: true }, { signal }));
  const submit = async () => {
    const result = await post('/v1/operator/customers/import', { csv: csv!, city: city.id, dry_run: false }).finally(changed);
    if (result.is_saved) return summary(result);
    reload();
    throw new Error(notImported());
  };
  const choose = async (file: File | undefined) => setCsv(file && decode(new Uint8Array(await file.arrayBuffer())));
  return (
    <Ask title={t('Import customers', 'Kunden importieren')} action={t('Import', 'Importieren')} isReady={checked?.problems.length === 0} submit={submit} close={close}>
      <p>{t('The file has the same columns as the export. Each line updates the customer with that number or name, or adds a new one.', 'Die Datei hat die Spalten des Exports. Eine Zeile ändert den Kunden mit ihrer Nummer oder ihrem Namen oder fügt einen hinzu.')}</p>
      <label>
        {t('CSV file', 'CSV-Datei')}
        <input name="file" type="file" accept=".csv,.tsv,.txt,text/csv" required onChange={(event) => void choose(event.currentTarget.files?.[0])} />
        <small class="hint">{t('A new customer needs title, street, post_code, town and country.', 'Ein neuer Kunde braucht title, street, post_code, town und country.')}</small>
      </label>
      {csv !== undefined && (checked ? <Changes result={checked} /> : <Waiting problem={problem} reload={reload} lines={2} />)}
    </Ask>
  );
}

function Changes({ result }: { result: Result }) {
  const { problems, changes } = result;
  return (
    <>
      {problems.length > 0 ? <p role="alert">{notImported()}</p> : <p>{t('Preview of the import.', 'Vorschau des Imports.')} <b>{summary(result)}</b></p>}
      <UnusedColumns names={result.unused_columns} />
      <ul class="things">
        {problems.map(({ line, column, problem }) => (
          <li key={line}>
            <b>{t(`Line ${line}`, `Zeile ${line}`)}</b> {column} {problem}
          </li>
        ))}
        {problems.length === 0 &&
          changes.map(({ line, title_before: before, title, columns }) => (
            <li key={line}>
              {before === title ? <b translate={false}>{title}</b> : <b data-level="1">{t(`${before} is replaced by ${title}`, `${before} wird durch ${title} ersetzt`)}</b>} {columns.join(', ')}
            </li>
          ))}
      </ul>
      <FurtherProblems count={result.problem_count - problems.length} />
    </>
  );
}
