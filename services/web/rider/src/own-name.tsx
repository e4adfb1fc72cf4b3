/** The first name by which a driver asks for the rider. The start page asks for it once, and the menu changes it. */
import { useEffect, useState } from 'preact/hooks';
import { get, put } from '../../shared/src/gateway/api';
import { problemText } from '../../shared/src/locale/problems';
import { texts } from '../../shared/src/locale/texts';
import { Dialog } from './parts/dialog';
import { Icon } from './parts/icon';

const t = texts(
  { add: 'Add your first name', name: 'Your first name', hint: 'Your driver asks for you by this name.', save: 'Save', skip: 'Not now', saved: 'Saved.' },
  { add: 'Vornamen angeben', name: 'Ihr Vorname', hint: 'Mit diesem Namen fragt Ihr Fahrer nach Ihnen.', save: 'Speichern', skip: 'Nicht jetzt', saved: 'Gespeichert.' },
);

const SKIPPED = 'hexcab.name-skipped';

export function OwnName({ onlyIfMissing = false }: { onlyIfMissing?: boolean }) {
  const [name, setName] = useState<string>();
  const [isSkipped, setSkipped] = useState(() => onlyIfMissing && !!localStorage.getItem(SKIPPED));
  const [isOpen, setOpen] = useState(false);
  const [status, setStatus] = useState('');
  // A gateway without accounts has no names, and the form stays hidden.
  useEffect(() => void get('/v1/account/name').then((own) => setName(own.name ?? ''), () => undefined), []);
  if (name === undefined || isSkipped || (onlyIfMissing && name)) return null;
  const save = (event: SubmitEvent) => {
    event.preventDefault();
    const typed = String(new FormData(event.currentTarget as HTMLFormElement).get('name')).trim();
    put('/v1/account/name', { name: typed }).then(
      (own) => {
        setName(own.name ?? '');
        setStatus(t().saved);
      },
      (error: unknown) => setStatus(problemText(error)),
    );
  };
  const skip = () => {
    localStorage.setItem(SKIPPED, '1');
    setSkipped(true);
  };
  const form = (
    <form onSubmit={save}>
      <label>
        {t().name}
        <input name="name" defaultValue={name} required={onlyIfMissing} maxLength={100} autocomplete="name" />
      </label>
      <p class="hint" aria-live="polite">
        {status || t().hint}
      </p>
      <div class="buttons">
        {onlyIfMissing && (
          <button type="button" onClick={skip}>
            {t().skip}
          </button>
        )}
        <button>{t().save}</button>
      </div>
    </form>
  );
  if (!onlyIfMissing) return form;
  // The start page has only one line for it, so that the map keeps its space.
  return (
    <>
      <button class="row add-name" onClick={() => setOpen(true)}>
        <Icon name="person" />
        <strong>{t().add}</strong>
        <Icon name="next" size={20} />
      </button>
      {isOpen && (
        <Dialog title={t().add} close={() => setOpen(false)}>
          {form}
        </Dialog>
      )}
    </>
  );
}
