/** The papers of a driver beside their photos, with a form for new ones. */
import { useState } from 'preact/hooks';
import { sidesOf } from '../../../../shared/src/photos/subject';
import { may } from '../fleets/me';
import { Ask, textOf } from '../../parts/ask';
import { Part } from '../../parts/layout';
import { t, words } from '../../locale/language';
import { expiryLevel, expiryText, nameOf, type Document, type Driver } from './fleet';
import { Photos } from './photos/photos';
import { submitFor } from './submit';

/** The papers that every driver needs, unless the settings of identity name others. */
const USUAL = ['driving_licence', 'insurance'];

interface Props {
  driver: Driver;
  /** The present day in the city. */
  today: string;
  changed: () => void;
}

export function Papers({ driver, today, changed }: Props) {
  /** The paper to renew, or `new`. */
  const [dialog, setDialog] = useState<Document | 'new'>();
  const { documents } = driver;
  const mayChange = may('drivers:write') && driver.state !== 'NEW';
  const isReplaced = (one: Document) => one.approved && documents.some((other) => !other.approved && other.kind === one.kind);
  return (
    <Part title={t('Documents', 'Dokumente')} aside={mayChange && <button onClick={() => setDialog('new')}>{t('Add document…', 'Dokument hinzufügen…')}</button>}>
      {documents.length === 0 && <p class="empty">{t('The driver has submitted no documents.', 'Der Fahrer hat keine Dokumente eingereicht.')}</p>}
      <ul class="submissions">
        {documents
          .filter((document) => !isReplaced(document))
          .map((document) => {
            const before = documents.find((other) => other !== document && other.kind === document.kind);
            return (
              <li key={document.kind}>
                <div class="submission">
                  <h3>
                    {words(document.kind)} {!document.approved && <span class="badge new">{t('New', 'Neu')}</span>}
                  </h3>
                  <p translate={false}>{document.number}</p>
                  <small data-level={expiryLevel(document, today)}>{expiryText(document, today)}</small>
                  {before && <small>{t(`Replaces ${before.number} · ${expiryText(before, today)}`, `Ersetzt ${before.number} · ${expiryText(before, today)}`)}</small>}
                  {mayChange && (
                    <p class="submission-actions">
                      <button class="quiet" aria-label={t(`Change or renew: ${words(document.kind)}`, `Ändern oder erneuern: ${words(document.kind)}`)} onClick={() => setDialog(document)}>
                        {t('Change or renew…', 'Ändern oder erneuern…')}
                      </button>
                    </p>
                  )}
                </div>
                <Photos driver={driver} subjects={sidesOf(document.kind)} today={today} changed={changed} />
              </li>
            );
          })}
      </ul>
      {dialog && <EditPaper driver={driver} before={dialog === 'new' ? undefined : dialog} changed={changed} close={() => setDialog(undefined)} />}
    </Part>
  );
}

function EditPaper({ driver, before, changed, close }: { driver: Driver; before: Document | undefined; changed: () => void; close: () => void }) {
  const submit = (fields: FormData) => {
    const kind = before?.kind ?? kindOf(textOf(fields, 'kind'));
    const document = { kind, number: textOf(fields, 'number'), expires_on: textOf(fields, 'expires') };
    return submitFor(driver, { documents: [document] }).finally(changed);
  };
  return (
    <Ask title={`${before ? words(before.kind) : t('New document', 'Neues Dokument')}: ${nameOf(driver)}`} action={t('Save', 'Speichern')} submit={submit} close={close}>
      {!before && (
        <label>
          {t('Type', 'Art')}
          <input name="kind" list="kinds-of-papers" required maxLength={40} autocomplete="off" />
          <datalist id="kinds-of-papers">
            {USUAL.map((kind) => (
              <option key={kind}>{words(kind)}</option>
            ))}
          </datalist>
          <small class="hint">{t('For example, Taxi permit. It replaces a document of the same type.', 'Zum Beispiel P-Schein. Es ersetzt ein Dokument derselben Art.')}</small>
        </label>
      )}
      <label>
        {t('Number', 'Nummer')}
        <input name="number" required maxLength={60} autocomplete="off" defaultValue={before?.number} />
      </label>
      <label>
        {t('Valid until', 'Gültig bis')}
        <input name="expires" type="date" />
        <small class="hint">{t('Leave it empty if it does not expire.', 'Leer lassen, wenn es nicht abläuft.')}</small>
      </label>
    </Ask>
  );
}

/** The usual papers have names in the language of the console. */
const kindOf = (name: string) => USUAL.find((kind) => words(kind) === name) ?? idOf(name);

/** `Taxi permit` becomes `taxi_permit`, which is the form of the names that identity requires. */
function idOf(kind: string): string {
  const plain = kind.normalize('NFKD').toLowerCase().replace(/\p{M}/gu, '');
  return plain.replace(/[^a-z0-9]+/g, '_').replace(/^_|_$/g, '');
}
