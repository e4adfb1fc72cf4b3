/** What operators and API keys have done to an account, and why: the newest entries of the audit log (docs/operate/access.md). */
import { get, type Schemas } from '../../../shared/src/gateway/api';
import { clockTime } from '../../../shared/src/locale/format';
import { t, words } from '../locale/language';
import { Part, Waiting } from './layout';
import { useLoaded } from './data/load';

const SHOWN = 20;
/** A caller was looked up for a booking, which changes nothing. */
const LOOKED_UP = 'POST /v1/operator/callers/find';

/** `account` is `riders/{id}` or `drivers/{id}`. */
export function History({ account, zone }: { account: string; zone: string }) {
  const loaded = useLoaded(account, async (stop) => (await get('/v1/operator/audit', { query: { object: account }, signal: stop })).actions);
  const actions = loaded.value?.filter((one) => one.action !== LOOKED_UP && (one.status ?? 200) < 400).slice(0, SHOWN);
  return (
    <Part title={t('Operator activity', 'Aktionen der Zentrale')}>
      {!actions && <Waiting problem={loaded.problem} reload={loaded.reload} />}
      {actions?.length === 0 && <p class="empty">{t('Nothing yet.', 'Noch nichts.')}</p>}
      <ul class="things">
        {actions?.map((one) => (
          <li key={one.id}>
            <b>{nameOf(one)}</b> {one.note}
            <small>
              {one.at && clockTime(one.at, zone, 'date')}, {one.name ?? t('an operator without an account', 'jemand ohne Konto')}
            </small>
          </li>
        ))}
      </ul>
    </Part>
  );
}

/** `PUT /v1/operator/drivers/{id}/text-offers` becomes `Text offers`. */
function nameOf({ action }: Schemas['ActionView']): string {
  const [method, path = ''] = action.split(' ');
  const last = words(path.split('/').at(-1)!.replaceAll('-', '_'));
  return method === 'DELETE' ? t(`${last} removed`, `${last} entfernt`) : last;
}
