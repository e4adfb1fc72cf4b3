/** Imports the drivers that a fleet already has, from a CSV file. */
import { useState } from 'preact/hooks';
import { ApiError, post, upload } from '../../../../shared/src/gateway/api';
import { t } from '../../locale/language';
import type { LiveCity } from '../../live/feed';
import { problemText } from '../../locale/problems';
import { textOf } from '../../parts/ask';
import { DateOrderField, FurtherProblems, UnusedColumns } from '../../parts/table-file';
import { obstacleText } from './obstacle';
import './drivers.css';

/** The API accepts this many drivers per request. */
const BATCH = 100;

interface Line {
  /** The line in the file, from 1. */
  number: number;
  name: string;
  driver?: Parameters<typeof post<'/v1/operator/drivers'>>[1]['drivers'][number];
  problem?: string;
}

interface Result extends Line {
  id?: string;
  outcome: 'imported' | 'existed' | 'refused';
  /** Why an imported driver cannot go online yet: all reasons, so that the file has to be corrected only once. */
  obstacles?: string;
}

const OUTCOMES = { imported: t('Imported', 'Importiert'), existed: t('Already existed', 'War schon angelegt'), refused: t('Not imported', 'Nicht importiert') } as const;
const DRY_OUTCOMES = { imported: t('New', 'Neu'), existed: t('Already exists', 'Schon angelegt'), refused: t('Cannot be imported', 'Nicht importierbar') } as const;
const EXAMPLE = `phone,first_name,last_name,plate,make,model,colour,seats,driving_licence_number,driving_licence_expires,insurance_number,insurance_expires
+1 415 555 0100,Ana,Silva,7ABC123,Toyota,Prius,white,4,D1234567,2099-05-30,P-778,2099-01-31`;

/** Imports some drivers. The gateway refuses all of them because of one value that it cannot read, so this finds the line that has it. */
async function importLines(lines: readonly Line[], city: string, isDry: boolean): Promise<Result[]> {
  try {
    const { drivers } = await post('/v1/operator/drivers', { city, dry_run: isDry, drivers: lines.map((line) => line.driver!) });
    const results: Result[] = [];
    drivers.forEach(({ created, problem, driver }, at) => {
      const outcome = problem ? 'refused' : created ? 'imported' : 'existed';
      const obstacles = new Set(driver?.obstacles.map((one) => obstacleText(one)));
      const more = { ...(problem && { problem }), ...(driver && { ...(!(isDry && created) && { id: driver.id }), obstacles: [...obstacles].join('; ') }) };
      results.push({ ...lines[at]!, outcome, ...more });
    });
    return results;
  } catch (error) {
    if (!(error instanceof ApiError) || error.status !== 400) throw error;
    if (lines.length === 1) return [{ ...lines[0]!, outcome: 'refused', problem: problemText(error) }];
    const half = Math.ceil(lines.length / 2);
    const first = await importLines(lines.slice(0, half), city, isDry);
    return [...first, ...(await importLines(lines.slice(half), city, isDry))];
  }
}

/** National phone numbers are those of the city's country. */
export async function importAll(lines: readonly Line[], city: string, progress: (results: Result[]) => void, isDry = false): Promise<void> {
  const results: Result[] = lines.flatMap(({ number, name, problem }) => (problem ? [{ number, name, problem, outcome: 'refused' }] : []));
  const valid = lines.filter((line) => line.driver);
  progress(results);
  for (let from = 0; from < valid.length; from += BATCH) {
    // One request after another, so that a large fleet does not exceed the limits of the gateway.
    // oxlint-disable-next-line no-await-in-loop
    results.push(...(await importLines(valid.slice(from, from + BATCH), city, isDry)));
    progress(results.toSorted((a, b) => a.number - b.number));
  }
}

export function ImportPage({ city }: { city: LiveCity }) {
  const [results, setResults] = useState<Result[]>();
  const [problem, setProblem] = useState<string>();
  const [isBusy, setBusy] = useState(false);
  const [unused, setUnused] = useState<readonly string[]>([]);
  const [unlisted, setUnlisted] = useState(0);
  const [isDry, setDry] = useState(false);
  const submit = async (event: SubmitEvent) => {
    event.preventDefault();
    const fields = new FormData(event.currentTarget as HTMLFormElement);
    const isCheck = event.submitter?.getAttribute('name') === 'check';
    setBusy(true);
    setDry(isCheck);
    setProblem(undefined);
    setResults(undefined);
    try {
      const file = await upload('/v1/operator/driver-files', fields.get('file') as File, { query: { city: city.city.id, dates: textOf(fields, 'date_order') } });
      const lines: Line[] = [
        ...file.lines.map(({ line, driver }) => ({ number: line, name: `${driver.first_name} ${driver.last_name}`.trim(), driver })),
        ...file.problems.map(({ line, column, problem: text }) => ({ number: line, name: '', problem: `${column ?? ''} ${text}`.trim() })),
      ];
      setUnused(file.unused_columns);
      setUnlisted(file.problem_count - file.problems.length);
      await importAll(lines, city.city.id, setResults, isCheck);
    } catch (error) {
      setProblem(problemText(error));
    }
    setBusy(false);
  };
  return (
    <main class="page narrow">
      <div class="page-head">
        <a class="back" href="/console/drivers">
          {t('All drivers', 'Alle Fahrer')}
        </a>
        <h1>{t('Import drivers', 'Fahrer importieren')}</h1>
      </div>
      <form class="card part import" onSubmit={submit}>
        <p>
          {t('Choose a CSV file of your existing drivers. They are approved immediately and sign in with their phone number. Drivers who already exist are left unchanged, so you can correct the file and import it again.', 'Wählen Sie eine CSV-Datei mit den Fahrern, die schon für Sie arbeiten. Sie sind sofort zugelassen und melden sich mit ihrer Telefonnummer an. Fahrer, die schon da sind, bleiben, wie sie sind. Sie können die Datei also korrigieren und noch einmal importieren.')}
        </p>
        <label>
          {t('CSV file', 'CSV-Datei')}
          <input name="file" type="file" accept=".csv,.tsv,.txt,text/csv" required />
        </label>
        <DateOrderField />
        <div class="actions">
          <button name="check" disabled={isBusy}>
            {t('Check the file', 'Datei prüfen')}
          </button>
          <button class="main" disabled={isBusy}>
            {isBusy && !isDry ? t('Importing…', 'Wird importiert…') : t('Import', 'Importieren')}
          </button>
        </div>
        <details>
          <summary>{t('Columns, with an example', 'Spalten, mit einem Beispiel')}</summary>
          <pre>{EXAMPLE}</pre>
        </details>
      </form>
      {problem && <p role="alert">{problem}</p>}
      {results && <UnusedColumns names={unused} />}
      {results && <Results results={results} unlisted={unlisted} isBusy={isBusy} isDry={isDry} />}
    </main>
  );
}

function Results({ results, unlisted, isBusy, isDry }: { results: readonly Result[]; unlisted: number; isBusy: boolean; isDry: boolean }) {
  const count = (outcome: Result['outcome']) => results.filter((one) => one.outcome === outcome).length;
  const refused = count('refused') + unlisted;
  return (
    <>
      <p role="status" class="import-summary">
        {isBusy && (isDry ? t('Checking…', 'Wird geprüft…') : t('Importing…', 'Wird importiert…'))}{' '}
        <b>{isDry ? t(`Nothing has changed yet: ${count('imported')} new, ${count('existed')} existing, ${refused} with errors.`, `Noch ist nichts geändert: ${count('imported')} neu, ${count('existed')} schon da, ${refused} mit einem Fehler.`) : t(`${count('imported')} imported, ${count('existed')} existing, ${refused} not imported.`, `${count('imported')} importiert, ${count('existed')} schon da, ${refused} nicht importiert.`)}</b>{' '}
        {refused > 0 && !isBusy && t('Correct these lines, and import the same file again.', 'Korrigieren Sie diese Zeilen, und importieren Sie dieselbe Datei noch einmal.')}
      </p>
      <FurtherProblems count={unlisted} />
      <div class="scrolls card">
        <table class="trips">
          <thead>
            <tr>
              <th class="number">{t('Line', 'Zeile')}</th>
              <th>{t('Driver', 'Fahrer')}</th>
              <th>{t('Result', 'Ergebnis')}</th>
              <th>{t('What to do', 'Was zu tun ist')}</th>
            </tr>
          </thead>
          <tbody>
            {results
              .toSorted((a, b) => Number(b.outcome === 'refused') - Number(a.outcome === 'refused'))
              .map((one) => (
                <tr key={one.number} data-level={one.outcome === 'refused' ? 2 : one.obstacles ? 1 : 0}>
                  <td class="number wait">{one.number}</td>
                  <td>{one.id ? <a href={`/console/drivers/${one.id}`}>{one.name}</a> : one.name}</td>
                  <td>{(isDry ? DRY_OUTCOMES : OUTCOMES)[one.outcome]}</td>
                  <td class="wraps">{one.problem ?? (one.obstacles && t(`Cannot go online yet: ${one.obstacles}`, `Kann noch nicht online gehen: ${one.obstacles}`))}</td>
                </tr>
              ))}
          </tbody>
        </table>
      </div>
    </>
  );
}
