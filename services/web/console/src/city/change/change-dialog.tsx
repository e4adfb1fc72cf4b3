/** The dialog of every change of the rules: the fields, from when it counts, what it does to prices, and the button that saves it. */
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { post, saveFile } from '../../../../shared/src/gateway/api';
import { useModal } from '../../../../shared/src/page/modal';
import { t } from '../../locale/language';
import { say } from '../../parts/notice';
import './change.css';
import { awaitsPreview, Preview, previewOf, Summary, usePreview, type Edit } from './preview';
import { changeProblem } from './refusal-words';
import type { SavedRules } from '../saved-rules';
import { dateInWords, daysAfter } from '../words';

export interface DialogProps {
  rules: SavedRules;
  /** Called when the change is saved, before the dialog closes. */
  saved: () => void;
  close: () => void;
}

interface Props extends DialogProps {
  title: string;
  /** The text of the button that saves. */
  action: string;
  /** Undefined while the fields do not describe a change. */
  edit: Edit | undefined;
  /** What to do while there is no change. */
  missing?: string;
  /** Whether the change can count from a later day. */
  canWait?: boolean;
  /** The fields. */
  children?: ComponentChildren;
}

/** These changes mean the same after somebody else has changed the rules. The others name a tariff or a version by its place. */
const INDEPENDENT: ReadonlySet<string> = new Set(['add_tariff', 'set_values']);

export function ChangeDialog({ title, action, edit, missing = '', canWait = false, rules, saved, close, children }: Props) {
  const dialog = useModal();
  const { file } = rules;
  const [version, setVersion] = useState(file.version ?? '');
  const [day, setDay] = useState<string>();
  const [problem, setProblem] = useState<{ text: string; of: string }>();
  const [isBusy, setBusy] = useState(false);
  const from = canWait ? day : undefined;
  // While the year is being typed, it is 0002, 0020 and 0202.
  const isDated = from === undefined || from > file.today;
  // A date must never be dropped silently: the operator would change today's prices by mistake.
  const cannotWait = from !== undefined && edit?.type === 'set_values' && edit.values.some(({ key }) => !key.includes('.fare.'));
  const advice = cannotWait ? t('Only a fare’s amounts and times can be scheduled for a later date. Save the other changes separately.', 'Nur Beträge und Zeiten eines Fahrpreises können ab einem späteren Tag gelten. Speichern Sie die anderen Änderungen getrennt.') : missing;
  const change = edit && isDated && !cannotWait ? { city: rules.city, version, edit, ...(from && { from }) } : undefined;
  const asked = JSON.stringify(change ?? null);
  const isOutdated = !isBusy && file.version !== version;
  const preview = usePreview(isOutdated ? undefined : change, rules.currency);
  const submit = async (event: SubmitEvent) => {
    event.preventDefault();
    if (!change) return setProblem({ text: advice, of: asked });
    setBusy(true);
    setProblem(undefined);
    try {
      if (file.is_writable) {
        await post('/v1/operator/rules/changes', change);
        say(from ? t(`Saved. Effective from ${dateInWords(from)}.`, `Gespeichert. Es gilt ab ${dateInWords(from)}.`) : t('Saved. It takes effect in a few seconds.', 'Gespeichert. Es gilt in wenigen Sekunden.'));
        saved();
      } else {
        saveFile(new Blob([(await previewOf(change)).text], { type: 'application/toml' }), 'city.toml');
        say(t('The prices change when this file replaces city.toml in the city directory.', 'Die Preise ändern sich, wenn diese Datei city.toml im Ordner der Stadt ersetzt.'));
      }
      dialog.current?.close();
    } catch (error) {
      setProblem({ text: changeProblem(error, rules.currency), of: asked });
      setBusy(false);
    }
  };
  const failure = problem?.of === asked ? problem.text : preview.problem;
  return (
    <dialog ref={dialog} class="change-dialog" data-fields={Boolean(children)} aria-label={title} onClose={close}>
      <form onSubmit={submit}>
        <h2>{title}</h2>
        <div class="change-body">
          {children && <div class="change-fields">{children}</div>}
          <Preview preview={preview} rules={rules} missing={isOutdated ? '' : advice} />
        </div>
        <div class="change-foot">
          {failure && !isOutdated && <p role="alert">{failure}</p>}
          {isOutdated && (
            <p role="alert">
              {t('Someone else has changed the rules. See the history for details.', 'Die Regeln wurden inzwischen geändert. Der Verlauf zeigt, wie.')}
              {file.version && edit && INDEPENDENT.has(edit.type) && (
                <button type="button" onClick={() => setVersion(file.version ?? '')}>
                  {t('Continue with the new rules', 'Mit den neuen Regeln weitermachen')}
                </button>
              )}
            </p>
          )}
          {children && <Summary preview={preview} rules={rules} />}
          {canWait && <StartField today={file.today} day={day} change={setDay} />}
          <p class="buttons">
            <button type="button" class="quiet" onClick={() => dialog.current?.close()}>
              {t('Cancel', 'Abbrechen')}
            </button>
            <button class="main" disabled={isBusy || isOutdated || awaitsPreview(preview, Boolean(children))}>
              {file.is_writable ? action : t('Download the file', 'Datei herunterladen')}
            </button>
          </p>
        </div>
      </form>
    </dialog>
  );
}

function StartField({ today, day, change }: { today: string; day: string | undefined; change: (day: string | undefined) => void }) {
  const tomorrow = daysAfter(today, 1);
  return (
    <div class="change-start" role="radiogroup" aria-label={t('Effective date', 'Gültig ab')}>
      <label class="choice">
        <input type="radio" name="start" checked={day === undefined} onChange={() => change(undefined)} /> {t('Immediately', 'Sofort')}
      </label>
      <label class="choice">
        <input type="radio" name="start" checked={day !== undefined} onChange={() => change(tomorrow)} /> {t('On a later date', 'Ab einem späteren Tag')}
      </label>
      {day !== undefined && <input type="date" aria-label={t('Start date', 'Erster Tag')} required min={tomorrow} max="2999-12-31" value={day} onInput={(event) => change(event.currentTarget.value)} />}
    </div>
  );
}
