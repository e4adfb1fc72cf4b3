/** The receptions that order for guests on a page with a secret link. */
import { useState } from 'preact/hooks';
import { get, post, remove, type Schemas } from '../../../../shared/src/gateway/api';
import { inCell } from '../../../../shared/src/gateway/cell';
import { t } from '../../locale/language';
import { Ask, textOf } from '../../parts/ask';
import { Waiting } from '../../parts/layout';
import { useLoaded } from '../../parts/data/load';
import { SecretLink } from '../../parts/secret-link';
import { Card } from './card';
import type { CustomerProps } from './customer';
import { LimitFields, limitsIn, limitsText, Remove } from './limits';
import { TextField } from './text-field';

const DESKS = '/v1/operator/customers/{id}/desks';

export function Desks({ customer, city }: CustomerProps) {
  const { id } = customer;
  const { value, problem, reload } = useLoaded(id, (signal) => get(DESKS, { id, signal }));
  const [added, setAdded] = useState<Schemas['NewDeskView']>();
  const submit = async (fields: FormData) => {
    setAdded(await post(DESKS, { title: textOf(fields, 'title'), ...limitsIn(fields, city) }, { id }).finally(reload));
    return undefined;
  };
  const removeDesk = async (desk: string) => {
    await remove(DESKS, { id, query: { desk } }).finally(reload);
    if (added?.desk.id === desk) setAdded(undefined);
  };
  const dialog = (close: () => void) => (
    <Ask title={t('Add a desk', 'Empfang hinzufügen')} action={t('Add', 'Hinzufügen')} submit={submit} close={close}>
      <TextField name="title" label={t('Name', 'Name')} placeholder={t('Reception', 'Rezeption')} required />
      <LimitFields customer={customer} city={city} />
    </Ask>
  );
  return (
    <Card title={t('Desks', 'Empfänge')} action={t('Add…', 'Hinzufügen…')} dialog={dialog}>
      <div role="status">
        {added && (
          <div class="new-link">
            <p>{t(`Send this link to ${added.desk.title}. Anyone with the link can book, and it is shown only once.`, `Geben Sie diesen Link an ${added.desk.title} weiter. Wer ihn hat, kann bestellen, und er wird nur jetzt gezeigt.`)}</p>
            <SecretLink path={inCell(added.page_path)} label={t('Desk link', 'Link des Empfangs')} />
          </div>
        )}
      </div>
      {!value && <Waiting problem={problem} reload={reload} lines={1} />}
      {value?.desks.length === 0 && <p class="hint">{t('A desk books rides for guests on a simple page, without signing in.', 'Ein Empfang bestellt für Gäste auf einer kleinen Seite, ohne Anmeldung.')}</p>}
      <ul class="things">
        {value?.desks.map((desk) => (
          <li key={desk.id}>
            <b translate={false}>{desk.title}</b>
            <Remove name={desk.title} effect={t('Its link stops working immediately. Existing bookings stay on the account.', 'Der Link funktioniert sofort nicht mehr. Schon bestellte Fahrten bleiben auf der Rechnung.')} remove={() => removeDesk(desk.id)} />
            <small>{limitsText(desk, city)}</small>
          </li>
        ))}
      </ul>
    </Card>
  );
}
