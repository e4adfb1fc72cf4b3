/** Imports files from the bank. For a CSV export, the operator says once what its columns mean. */
import { useState } from 'preact/hooks';
import { post, upload, type Schemas } from '../../../../shared/src/gateway/api';
import { setQuery } from '../../../../shared/src/page/address';
import { t } from '../../locale/language';
import { problemText } from '../../locale/problems';
import { Ask, textOf } from '../../parts/ask';
import { useLoaded } from '../../parts/data/load';
import { Waiting } from '../../parts/layout';
import { DateOrderField } from '../../parts/table-file';
import { isUnassigned } from './bank';

type Layout = Schemas['BankLayoutView'];
type BankFile = Schemas['BankFileView'];

/** The limit of the gateway. */
const FILE_MAX_BYTES = 3_000_000;

/** A file that is refused does not stop the others. */
async function importAll(files: readonly File[]): Promise<string> {
  const entries: Schemas['BankEntryView'][] = [];
  const problems: string[] = [];
  let [known, outgoing, skipped] = [0, 0, 0];
  for (const file of files) {
    try {
      if (file.size > FILE_MAX_BYTES) throw new Error(t('The file is larger than 3 MB. Export a shorter period.', 'Die Datei hat mehr als 3 MB. Exportieren Sie einen kürzeren Zeitraum.'));
      // oxlint-disable-next-line no-await-in-loop -- The gateway limits the uploads of one user.
      const imported = await upload('/v1/operator/bank-statements', file);
      entries.push(...imported.entries);
      known += imported.known;
      outgoing += imported.outgoing;
      skipped += imported.skipped;
      problems.push(...imported.skipped_files, ...imported.skipped_rows.map((row) => `${file.name}, ${row}`));
    } catch (error) {
      problems.push(`${file.name}: ${problemText(error)}`);
    }
  }
  const waiting = entries.filter(isUnassigned).length;
  const assigned = entries.length - waiting;
  const others = outgoing + skipped > 0 ? t(` Other rows: ${outgoing} outgoing, ${skipped} skipped.`, ` Andere Zeilen: ${outgoing} ausgehend, ${skipped} übersprungen.`) : '';
  const summary = t(`Transfers: ${assigned} assigned, ${waiting} to assign, ${known} already imported.`, `Überweisungen: ${assigned} zugeordnet, ${waiting} zuzuordnen, ${known} schon importiert.`) + others;
  if (problems.length > 0) throw new Error(`${summary} ${t('Not imported:', 'Nicht importiert:')} ${problems.join(' · ')}`);
  return summary;
}

function layoutIn(fields: FormData, { header, currency }: Layout, cityCurrency: string): Layout {
  const order = (textOf(fields, 'date_order') || null) as NonNullable<Layout['date_order']> | null;
  return { header, date: textOf(fields, 'date'), amount: textOf(fields, 'amount'), payer: textOf(fields, 'payer'), texts: fields.getAll('texts').map(String), date_order: order, currency: currency || cityCurrency };
}

export function ImportStatements({ currency, changed, close }: { currency: string; changed: () => void; close: () => void }) {
  const [files, setFiles] = useState<readonly File[]>([]);
  const table = files.find((file) => !/\.(xml|zip)$/i.test(file.name) && file.size <= FILE_MAX_BYTES);
  const { value: checked, problem, reload } = useLoaded(table && `${table.name} ${table.lastModified}`, (signal) => upload('/v1/operator/bank-files', table!, { signal }));
  const submit = async (fields: FormData) => {
    if (checked?.layout) await post('/v1/operator/bank-layouts', layoutIn(fields, checked.layout, currency));
    const summary = await importAll(files).finally(changed);
    setQuery({ show: 'bank', invoice: undefined });
    return summary;
  };
  return (
    <Ask title={t('Import a bank statement', 'Kontoauszug importieren')} action={t('Import', 'Importieren')} isReady={!table || !!checked || !!problem} submit={submit} close={close}>
      <p>{t('A transfer is matched to the invoices in its reference if the amounts agree. Each transfer counts once, so files may overlap.', 'Eine Überweisung bezahlt die Rechnungen, die sie nennt, wenn sie deren offenen Betrag hat. Jede Überweisung zählt einmal, Dateien dürfen sich also überschneiden.')}</p>
      <label>
        {t('Files (camt.052, camt.053, camt.054, CSV or ZIP)', 'Dateien (camt.052, camt.053, camt.054, CSV oder ZIP)')}
        <input name="file" type="file" accept=".xml,.zip,.csv,.txt" multiple required onChange={(event) => setFiles([...(event.currentTarget.files ?? [])])} />
      </label>
      {table && !checked && <Waiting problem={problem} reload={reload} lines={2} />}
      {checked?.layout && <Columns key={table?.name} file={checked} layout={checked.layout} />}
    </Ask>
  );
}

function Columns({ file, layout }: { file: BankFile; layout: Layout }) {
  const columns = layout.header.flatMap((name, at) => (name ? [{ name, example: file.first_rows.find((row) => row[at])?.[at]?.slice(0, 30) ?? '' }] : []));
  const choice = (name: 'date' | 'amount' | 'payer', label: string) => (
    <label>
      {label}
      <select name={name} required={name !== 'payer'}>
        <option value="">–</option>
        {columns.map((column) => (
          <option key={column.name} value={column.name} translate={false} {...(column.name === layout[name] && { defaultSelected: true })}>
            {column.name}: {column.example}
          </option>
        ))}
      </select>
    </label>
  );
  return (
    <details open={!file.is_remembered}>
      <summary>{file.is_remembered ? t('The columns of this export are known', 'Die Spalten dieses Exports sind bekannt') : t('Check the columns. They are remembered for the next file.', 'Prüfen Sie die Spalten. Sie gelten auch für die nächste Datei.')}</summary>
      <div class="form-grid">
        {choice('date', t('Booking date', 'Buchungstag'))}
        <DateOrderField value={layout.date_order} />
        {choice('amount', t('Amount', 'Betrag'))}
        {choice('payer', t('Payer (optional)', 'Auftraggeber (optional)'))}
      </div>
      <fieldset>
        <legend>{t('Payment reference', 'Verwendungszweck')}</legend>
        {columns.map(({ name }) => (
          <label key={name} class="choice" translate={false}>
            <input type="checkbox" name="texts" value={name} defaultChecked={layout.texts.includes(name)} /> {name}
          </label>
        ))}
      </fieldset>
    </details>
  );
}
