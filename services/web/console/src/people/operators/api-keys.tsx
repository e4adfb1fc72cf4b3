/** The keys with which other systems order rides. A new one sees only its own orders, unless the administrator wants more. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { get, post, put, remove, type Schemas } from '../../../../shared/src/gateway/api';
import { t } from '../../locale/language';
import { Ask, textOf } from '../../parts/ask';
import { useLoaded } from '../../parts/data/load';
import { Part, Waiting } from '../../parts/layout';
import { loadCustomers } from '../customers/customer';
import { chosenCustomers, KeyCustomers } from './key-customers';

type Key = Schemas['ApiKeyView'];

const OWN_ORDERS = ['orders:read', 'orders:write'] as const;
const ALL_TRIPS = ['trips:read', 'trips:write'] as const;

async function loadAll(signal: AbortSignal, after = ''): Promise<Key[]> {
  const { keys, next_page_token: next } = await get('/v1/operator/keys', { query: { page_token: after }, signal });
  const valid = keys.filter((key) => !key.ended_at);
  return next ? [...valid, ...(await loadAll(signal, next))] : valid;
}

/** The other keys bill every customer, or none. */
const namesCustomers = (key: Key) => key.scopes.includes('orders:write') && !key.fleet;

export function ApiKeys(): JSX.Element {
  const { value: keys, problem, reload } = useLoaded('', loadAll);
  const customers = useLoaded('', (signal) => loadCustomers('', signal));
  const [isCreating, setCreating] = useState(false);
  const [isForAll, setForAll] = useState(false);
  const [naming, setNaming] = useState<Key>();
  const [ending, setEnding] = useState<Key>();
  const [secret, setSecret] = useState<string>();
  const create = async (fields: FormData): Promise<undefined> => {
    const scopes = isForAll ? ALL_TRIPS : OWN_ORDERS;
    setSecret((await post('/v1/operator/keys', { title: textOf(fields, 'title'), scopes: [...scopes], customers: chosenCustomers(fields) }).finally(reload)).secret);
  };
  const beginCreating = () => {
    setForAll(false);
    setCreating(true);
  };
  const saveCustomers = async (fields: FormData): Promise<undefined> => {
    await put('/v1/operator/keys/{id}/customers', { customers: chosenCustomers(fields) }, { id: naming!.id }).finally(reload);
  };
  const billed = (key: Key) => {
    const titles = key.customers.map((id) => customers.value?.find((customer) => customer.id === id)?.title ?? '…').join(', ');
    return titles ? t(`May bill: ${titles}`, `Darf auf Rechnung bestellen für: ${titles}`) : t('May bill no customer', 'Darf nicht auf Rechnung bestellen');
  };
  const end = async (): Promise<string> => {
    await remove('/v1/operator/keys/{id}', { id: ending!.id }).finally(reload);
    setSecret(undefined);
    return t('The key is revoked.', 'Der Schlüssel ist widerrufen.');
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
            {namesCustomers(key) && <small>{billed(key)}</small>}
            <p class="actions">
              {namesCustomers(key) && <button onClick={() => setNaming(key)}>{t('Customers…', 'Kunden…')}</button>}
              <button onClick={() => setEnding(key)}>{t('Revoke…', 'Widerrufen…')}</button>
            </p>
          </li>
        ))}
      </ul>
      <p class="actions">
        <button onClick={beginCreating}>{t('New key…', 'Neuer Schlüssel…')}</button>
      </p>
      {isCreating && (
        <Ask title={t('New API key', 'Neuer API-Schlüssel')} action={t('Create the key', 'Schlüssel erstellen')} submit={create} close={() => setCreating(false)}>
          <p>{t('With this key, another system orders rides, and follows and cancels its own orders.', 'Mit diesem Schlüssel bestellt ein anderes System Fahrten und verfolgt und storniert seine eigenen Bestellungen.')}</p>
          <label>
            {t('What it is for', 'Wofür er ist')}
            <input name="title" maxLength={60} autocomplete="off" required />
          </label>
          <label class="choice">
            <input type="checkbox" name="all" onChange={(event) => setForAll(event.currentTarget.checked)} />{' '}
            {t('It may also see and change all other trips, and bill every customer', 'Er darf auch alle anderen Fahrten sehen und ändern und für jeden Kunden auf Rechnung bestellen')}
          </label>
          {!isForAll && <KeyCustomers customers={customers} chosen={[]} />}
        </Ask>
      )}
      {naming && (
        <Ask title={t(`Customers of ${naming.title}`, `Kunden von ${naming.title}`)} action={t('Save', 'Speichern')} isReady={!!customers.value} submit={saveCustomers} close={() => setNaming(undefined)}>
          <KeyCustomers customers={customers} chosen={naming.customers} />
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
