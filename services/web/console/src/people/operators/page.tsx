/** The people who may use the console: administrators invite them, choose their roles, and remove them. */
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { query, setQuery } from '../../../../shared/src/page/address';
import { get, post, put, remove, type Schemas } from '../../../../shared/src/gateway/api';
import { clockTime } from '../../../../shared/src/locale/format';
import { me } from '../fleets/me';
import { t } from '../../locale/language';
import type { PageProps } from '../../pages';
import { Ask, textOf } from '../../parts/ask';
import { addressWith, Nothing, Part, Skeleton, Split, Waiting } from '../../parts/layout';
import { useLoaded } from '../../parts/data/load';
import { say } from '../../parts/notice';
import { Row } from '../../parts/row';
import { ApiKeys } from './api-keys';
import { RoleChoice, ROLES, type Role } from './role-choice';
import './operators.css';

type Operator = Schemas['OperatorView'];
type Dialog = { kind: 'invite' } | { kind: 'role' | 'link' | 'remove'; operator: Operator };

export function OperatorsPage({ city }: PageProps) {
  const { value: operators, problem, reload } = useLoaded('', loadAll);
  const [dialog, setDialog] = useState<Dialog>();
  const [link, setLink] = useState<PersonalLink>();
  const close = () => setDialog(undefined);
  const chosen = operators?.find((operator) => operator.id === query.value.get('operator'));
  const hasPartners = operators?.some((operator) => operator.fleet);
  const fleets = useLoaded(hasPartners ? '' : undefined, (signal) => get('/v1/operator/fleets', { signal }));
  const fleetName = ({ fleet }: Operator) => (fleet ? (fleets.value?.fleets.find((one) => one.id === fleet)?.name ?? <Skeleton />) : t('Host fleet', 'Die eigene Flotte'));
  return (
    <main class="page">
      <div class="page-head">
        <h1>{t('Operators', 'Mitarbeiter')}</h1>
        <span class="actions">
          <button class="main" onClick={() => setDialog({ kind: 'invite' })}>
            {t('Invite…', 'Einladen…')}
          </button>
        </span>
      </div>
      {link && <PassOn {...link} />}
      {!operators ? (
        <Waiting problem={problem} reload={reload} />
      ) : operators.length === 0 ? (
        <Nothing title={t('No operators yet', 'Noch hat niemand ein Konto')}>
          {t('Invite yourself first, and then your colleagues.', 'Laden Sie zuerst sich selbst ein und dann Ihre Kollegen.')}
        </Nothing>
      ) : (
        <Split name={t('Operator', 'Mitarbeiter')} chosen={chosen?.id} details={chosen && <Details operator={chosen} fleet={fleetName(chosen)} zone={city.city.time_zone} ask={setDialog} />} otherwise={<Roles />} close={() => setQuery({ operator: undefined })}>
          <div class="scrolls card">
            <table class="trips">
              <thead>
                <tr>
                  <th>{t('E-mail address', 'E-Mail-Adresse')}</th>
                  <th>{t('Role', 'Rolle')}</th>
                  {hasPartners && <th>{t('Fleet', 'Flotte')}</th>}
                </tr>
              </thead>
              <tbody>
                {operators.map((operator) => (
                  <tr key={operator.id} aria-current={operator === chosen}>
                    <td>
                      <a class="opens" href={addressWith('operator', operator.id)} translate={false}>
                        {operator.email}
                      </a>
                      {operator.id === me.value?.id && <span class="badge">{t('You', 'Sie')}</span>}
                    </td>
                    <td>{ROLES[operator.role][0]}</td>
                    {hasPartners && <td>{fleetName(operator)}</td>}
                  </tr>
                ))}
              </tbody>
            </table>
          </div>
        </Split>
      )}
      {operators && <ApiKeys key={operators.map(({ id, role }) => id + role).join()} />}
      {dialog?.kind === 'invite' && <Invite isFirst={operators?.length === 0} passOn={setLink} close={close} />}
      {dialog?.kind === 'role' && <ChangeRole operator={dialog.operator} changed={reload} close={close} />}
      {dialog?.kind === 'link' && <NewLink operator={dialog.operator} passOn={setLink} close={close} />}
      {dialog?.kind === 'remove' && <Remove operator={dialog.operator} changed={reload} close={close} />}
    </main>
  );
}

function Details({ operator, fleet, zone, ask }: { operator: Operator; fleet: ComponentChildren; zone: string; ask: (dialog: Dialog) => void }) {
  const [role, allows] = ROLES[operator.role];
  return (
    <Part title={operator.email}>
      <dl class="facts">
        <Row name={t('Role', 'Rolle')}>
          {role}
          <small>{allows}</small>
        </Row>
        <Row name={t('Fleet', 'Flotte')}>{fleet}</Row>
        {operator.created_at && <Row name={t('Since', 'Seit')}>{clockTime(operator.created_at, zone, 'date')}</Row>}
      </dl>
      <p class="actions">
        <button onClick={() => ask({ kind: 'role', operator })}>{t('Role…', 'Rolle…')}</button>
        <button onClick={() => ask({ kind: 'link', operator })}>{t('New link…', 'Neuer Link…')}</button>
        <button class="danger" onClick={() => ask({ kind: 'remove', operator })}>
          {t('Remove…', 'Entfernen…')}
        </button>
      </p>
    </Part>
  );
}

function Roles() {
  return (
    <Part title={t('Role permissions', 'Rechte der Rollen')}>
      <ul class="things">
        {Object.values(ROLES).map(([name, allows]) => (
          <li key={name}>
            <b>{name}</b>
            <small>{allows}</small>
          </li>
        ))}
      </ul>
    </Part>
  );
}

async function loadAll(signal: AbortSignal, after = ''): Promise<Operator[]> {
  const { operators, next_page_token: next } = await get('/v1/operator/operators', { query: { page_token: after }, signal });
  return next ? [...operators, ...(await loadAll(signal, next))] : operators;
}

/** A one-time link that the operator has to pass on, because no e-mail could be sent. */
interface PersonalLink {
  email: string;
  url: string;
}

function PassOn({ email, url }: PersonalLink) {
  const copy = () =>
    navigator.clipboard.writeText(url).then(
      () => say(t('Link copied.', 'Der Link ist kopiert.')),
      () => say(t('The browser does not allow this. Select the link and copy it.', 'Der Browser erlaubt das nicht. Markieren und kopieren Sie den Link.')),
    );
  return (
    <div class="card part passed-on" role="status">
      <p>{t(`Send this link to ${email}. It can be used once, within a day:`, `Geben Sie diesen Link an ${email} weiter. Er gilt einmal, einen Tag lang:`)}</p>
      <code>{url}</code>
      <button onClick={() => void copy()}>{t('Copy the link', 'Link kopieren')}</button>
    </div>
  );
}

interface LinkProps {
  passOn: (link: PersonalLink | undefined) => void;
  close: () => void;
}

/** Makes a one-time link, and tells what to do with it. */
async function invite(email: string, role: Role | undefined, passOn: LinkProps['passOn']): Promise<string | undefined> {
  passOn(undefined);
  const invited = await post('/v1/operator/operators', { email, ...(role && { role }) });
  if (invited.email_sent) return t(`${email} will receive a link by e-mail. It is valid for one day.`, `${email} bekommt einen Link per E-Mail. Er gilt einen Tag lang.`);
  // The part after # never reaches a server.
  passOn({ email, url: new URL(invited.link, location.origin).href });
  return undefined;
}

function Invite({ isFirst, passOn, close }: LinkProps & { isFirst: boolean }) {
  const submit = (fields: FormData) => invite(textOf(fields, 'email'), textOf(fields, 'role') as Role, passOn);
  return (
    <Ask title={t('Invite a colleague', 'Jemanden einladen')} action={t('Invite', 'Einladen')} submit={submit} close={close}>
      <label>
        {t('E-mail address', 'E-Mail-Adresse')}
        <input name="email" type="email" required />
      </label>
      <RoleChoice chosen={isFirst ? 'ADMINISTRATOR' : 'DISPATCHER'} />
    </Ask>
  );
}

function NewLink({ operator, passOn, close }: LinkProps & { operator: Operator }) {
  return (
    <Ask title={t(`New link for ${operator.email}`, `Neuer Link für ${operator.email}`)} action={t('Create the link', 'Link erstellen')} submit={() => invite(operator.email, undefined, passOn)} close={close}>
      <p>
        {t('For someone who has lost their password or phone. Verify who is asking: whoever opens the link gets the account. It resets the password, authenticator app and passkeys.', 'Für jemanden, der Passwort oder Telefon verloren hat. Prüfen Sie, wer fragt: Wer den Link öffnet, bekommt das Konto. Er ersetzt Passwort, Authenticator-App und Passkeys.')}
      </p>
    </Ask>
  );
}

interface ChangeProps {
  operator: Operator;
  changed: () => void;
  close: () => void;
}

function ChangeRole({ operator, changed, close }: ChangeProps) {
  const submit = async (fields: FormData) => {
    await put('/v1/operator/operators/{id}/role', { role: textOf(fields, 'role') as Role }, { id: operator.id }).finally(changed);
    return t(`The new role of ${operator.email} is in effect.`, `Die neue Rolle von ${operator.email} gilt ab sofort.`);
  };
  return (
    <Ask title={t(`Role of ${operator.email}`, `Rolle von ${operator.email}`)} action={t('Save', 'Speichern')} submit={submit} close={close}>
      <RoleChoice chosen={operator.role} />
      {operator.role === 'ADMINISTRATOR' && (
        <p>{t('Another role revokes the API keys and open invitations that they created.', 'Mit einer anderen Rolle werden die API-Schlüssel und offenen Einladungen der Person widerrufen.')}</p>
      )}
    </Ask>
  );
}

function Remove({ operator, changed, close }: ChangeProps) {
  const submit = async () => {
    await remove('/v1/operator/operators/{id}', { id: operator.id }).finally(changed);
    return t(`${operator.email} is removed and signed out.`, `${operator.email} ist entfernt und abgemeldet.`);
  };
  return (
    <Ask title={t(`Remove ${operator.email}`, `${operator.email} entfernen`)} action={t('Remove', 'Entfernen')} submit={submit} close={close}>
      <p>{t('They cannot sign in, even by single sign-on, until they are invited again. API keys and open invitations that they created are revoked.', 'Die Person kann sich nicht mehr anmelden, auch nicht mit Single Sign-on, bis jemand sie wieder einlädt. Ihre API-Schlüssel und offenen Einladungen werden widerrufen.')}</p>
    </Ask>
  );
}
