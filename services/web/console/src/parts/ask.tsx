/** A dialog with a form, for actions that need a reason or a confirmation. */
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { useModal } from '../../../shared/src/page/modal';
import { t } from '../locale/language';
import { problemText } from '../locale/problems';
import { say } from './notice';

interface Props {
  title: string;
  /** The text of the button that does it. */
  action: string;
  /** Does it, and returns what to tell the operator. Without a text, the page shows the result by itself. */
  submit: (fields: FormData) => Promise<string | undefined>;
  /** Called when the dialog has closed. The dialog is shown as long as the component exists. */
  close: () => void;
  isReady?: boolean;
  children?: ComponentChildren;
}

export function Ask({ title, action, submit, close, isReady = true, children }: Props) {
  const dialog = useModal();
  const [problem, setProblem] = useState<string>();
  const [isBusy, setBusy] = useState(false);
  const run = async (event: SubmitEvent) => {
    event.preventDefault();
    setBusy(true);
    setProblem(undefined);
    try {
      const done = await submit(new FormData(event.currentTarget as HTMLFormElement));
      if (done) say(done);
      dialog.current?.close();
    } catch (error) {
      setProblem(problemText(error));
      setBusy(false);
    }
  };
  return (
    <dialog ref={dialog} aria-label={title} onClose={close}>
      <form onSubmit={run}>
        <h2>{title}</h2>
        {children}
        {problem && <p role="alert">{problem}</p>}
        <p class="buttons">
          <button type="button" class="quiet" onClick={() => dialog.current?.close()}>
            {t('Back', 'Zurück')}
          </button>
          <button class="main" disabled={isBusy || !isReady}>
            {action}
          </button>
        </p>
      </form>
    </dialog>
  );
}

/** The field for the reason of an action. */
export function Reason({ name, hint, max = 200 }: { name: string; hint?: string; max?: number }) {
  return (
    <label>
      {t('Reason', 'Grund')}
      <input name={name} required maxLength={max} autocomplete="off" />
      {hint && <small class="hint">{hint}</small>}
    </label>
  );
}

/** The text of a field without spaces around it. */
export function textOf(fields: FormData, name: string): string {
  return String(fields.get(name) ?? '').trim();
}
