/** A new document, or the successor of one that expires. */
import { useState } from 'preact/hooks';
import { post } from '../../../shared/src/gateway/api';
import { texts } from '../../../shared/src/locale/texts';
import { documentName } from './obstacles';
import { setProfile } from './profile';
import { useAction } from '../parts/use-action';

const t = texts(
  {
    kind: 'Document',
    other: 'Other document',
    name: 'Document name',
    number: 'Number',
    expires: 'Valid until (empty if it does not expire)',
    send: 'Submit document',
  },
  {
    kind: 'Dokument',
    other: 'Ein anderes Dokument',
    name: 'Name des Dokuments',
    number: 'Nummer',
    expires: 'Gültig bis (leer, wenn es nicht abläuft)',
    send: 'Dokument senden',
  },
);

const KINDS = ['driving_licence', 'insurance'];
const OTHER = '';

export function DocumentForm({ kind: first, done }: { kind: string; done: () => void }) {
  const { isBusy, problem, run } = useAction();
  const [kind, setKind] = useState(first);
  const kinds = KINDS.includes(first) ? KINDS : [...KINDS, first];
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    const fields = new FormData(event.currentTarget as HTMLFormElement);
    const text = (name: string) => String(fields.get(name) ?? '').trim();
    // `Taxi permit` becomes `taxi_permit`, which is the form of the names that operators require.
    const name = kind || text('name').normalize('NFKD').toLowerCase().replace(/\p{M}/gu, '').replace(/[^a-z0-9]+/g, '_');
    const document = { kind: name.replace(/^_|_$/g, ''), number: text('number'), expires_on: text('expires') };
    run(async () => {
      setProfile(await post('/v1/driver/profile', { documents: [document] }));
      done();
    });
  };
  return (
    <form onSubmit={submit}>
      <label>
        {t().kind}
        <select value={kind} onChange={(event) => setKind(event.currentTarget.value)}>
          {kinds.map((one) => (
            <option key={one} value={one}>
              {documentName(one)}
            </option>
          ))}
          <option value={OTHER}>{t().other}</option>
        </select>
      </label>
      {kind === OTHER && (
        <label>
          {t().name}
          <input name="name" required maxLength={40} />
        </label>
      )}
      <label>
        {t().number}
        <input name="number" required maxLength={60} autocomplete="off" />
      </label>
      <label>
        {t().expires}
        <input name="expires" type="date" />
      </label>
      {problem && <p role="alert">{problem}</p>}
      <button class="main" disabled={isBusy}>
        {t().send}
      </button>
    </form>
  );
}
