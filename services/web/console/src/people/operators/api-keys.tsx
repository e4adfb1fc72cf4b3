/** The keys with which other systems order rides. A new one sees only its own orders, unless the administrator wants more. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { get, post, remove, type Schemas } from '../../../../shared/src/gateway/api';
import { t } from '../../locale/language';
import { Ask, textOf } from '../../parts/ask';
import { useLoaded } from '../../parts/data/load';
import { Part, Waiting } from '../../parts/layout';

type Key = Schemas['ApiKeyView'];

const OWN_ORDERS = ['orders:read', 'orders:write'] as const;
const ALL_TRIPS = ['trips:read', 'trips:write'] as const;

async function loadAll(signal: AbortSignal, after = ''): Promise<Key[]> {
  const { keys, next_page_token: next } = await get('/v1/operator/keys', { query: { page_token: after }, signal });
  const valid = keys.filter((key) => !key.ended_at);
  return next ? [...valid, ...(await loadAll(signal, next))] : valid;
}

export function ApiKeys(): JSX.Element {
  const { value: keys, problem, reload } = useLoaded('', loadAll);
  const [isCreating, setCreating] = useState(false);
  const [ending, setEnding] = useState<Key>();
  const [secret, setSecret] = useState<string>();
  const create = async (fields: FormData): Promise<undefined> => {
    const scopes = fields.has('all') ? ALL_TRIPS : OWN_ORDERS;
    setSecret((await post('/v1/operator/keys', { title: textOf(fields, 'title'), scopes: [...scopes] }).finally(reload)).secret);
  };
  const end = async (): Promise<string> => {
    await remove('/v1/operator/keys/{id}', { id: ending!.id }).finally(reload);
    setSecret(undefined);
    return t('The key stops working within a minute.', 'Der Schlüssel gilt in spätestens einer Minute nicht mehr.');
  };
  return (
    <Part title={t('API keys', 'API-Schlüssel')}>
      {secret && (
        <div class="passed-on" role="status">
          <p>{t('Copy the key now. It is not shown again:', 'Kopieren Sie den Schlüssel jetzt. Er wird nicht noch einmal gezeigt:')}</p>
          <code>{secret}</code>
        </div>
      )}
      {!keys && <Waiting problem={problem} reload={reload} lines={1} />}
      <ul class="things api-keys">
        {keys?.map((key) => (
          <li key={key.id}>
            <b translate={false}>{key.title}</b>
            <small translate={false}>{key.scopes.join(', ')}</small>
            <button onClick={() => setEnding(key)}>{t('Revoke…', 'Widerrufen…')}</button>
          </li>
        ))}
      </ul>
      <p class="actions">
        <button onClick={() => setCreating(true)}>{t('New key…', 'Neuer Schlüssel…')}</button>
      </p>
      {isCreating && (
        <Ask title={t('New API key', 'Neuer API-Schlüssel')} action={t('Create the key', 'Schlüssel erstellen')} submit={create} close={() => setCreating(false)}>
          <p>{t('With this key, another system orders rides, and follows and cancels its own orders.', 'Mit diesem Schlüssel bestellt ein anderes System Fahrten und verfolgt und storniert seine eigenen Bestellungen.')}</p>
          <label>
            {t('What it is for', 'Wofür er ist')}
            <input name="title" maxLength={60} autocomplete="off" required />
          </label>
          <label class="choice">
            <input type="checkbox" name="all" /> {t('It may also see and change all other trips', 'Er darf auch alle anderen Fahrten sehen und ändern')}
          </label>
        </Ask>
      )}
      {ending && (
        <Ask title={t(`Revoke ${ending.title}`, `${ending.title} widerrufen`)} action={t('Revoke', 'Widerrufen')} submit={end} close={() => setEnding(undefined)}>
          <p>{t('The system that has this key loses its access. Its orders stay.', 'Das System mit diesem Schlüssel verliert seinen Zugang. Seine Bestellungen bleiben.')}</p>
        </Ask>
      )}
    </Part>
  );
}
