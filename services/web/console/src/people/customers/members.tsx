/** The riders who order at a customer's cost in their own app. */
import { get, post, remove } from '../../../../shared/src/gateway/api';
import { t } from '../../locale/language';
import { Ask, textOf } from '../../parts/ask';
import { ListEnd, usePaged } from '../../parts/paged';
import { Card } from './card';
import type { CustomerProps } from './customer';
import { LimitFields, limitsIn, limitsText, Remove } from './limits';

const MEMBERS = '/v1/operator/customers/{id}/members';

export function Members({ customer, city }: CustomerProps) {
  const { id } = customer;
  const list = usePaged(id, async (page_token, signal) => {
    const page = await get(MEMBERS, { id, query: { page_token }, signal });
    return { items: page.members, next: page.next_page_token };
  });
  const submit = async (fields: FormData) => {
    const contacts = textOf(fields, 'contacts').split(/[\n,;]/).map((contact) => contact.trim()).filter(Boolean);
    const rights = { ...limitsIn(fields, city), orders_for_others: fields.has('others') };
    await post(MEMBERS, { members: contacts.map((contact) => Object.assign({ contact }, rights)) }, { id }).finally(list.reload);
    return t('They can now choose Business in the app.', 'Sie können in der App jetzt Geschäftlich wählen.');
  };
  const dialog = (close: () => void) => (
    <Ask title={t('Add members', 'Mitglieder hinzufügen')} action={t('Add', 'Hinzufügen')} submit={submit} close={close}>
      <label>
        {t('Phone numbers or e-mail addresses', 'Telefonnummern oder E-Mail-Adressen')}
        <textarea name="contacts" rows={4} required />
        <small class="hint">{t('One per line. Existing members get the limits below.', 'Eine pro Zeile. Wer schon Mitglied ist, bekommt die Grenzen unten.')}</small>
      </label>
      <LimitFields customer={customer} city={city} />
      <label class="choice">
        <input name="others" type="checkbox" />
        {t('May book for other people', 'Darf für andere bestellen')}
      </label>
    </Ask>
  );
  const effect = t('Their existing bookings stay on the account.', 'Schon bestellte Fahrten bleiben auf der Rechnung.');
  return (
    <Card title={t('Members', 'Mitglieder')} action={t('Add…', 'Hinzufügen…')} dialog={dialog}>
      {list.items?.length === 0 && <p class="hint">{t('Members can choose Business instead of Personal in the rider app.', 'Mitglieder wählen in der App Geschäftlich statt Privat.')}</p>}
      <ul class="things">
        {list.items?.map((member) => (
          <li key={member.id}>
            <b translate={false}>{member.contact}</b>
            <Remove name={member.contact} effect={effect} remove={() => remove(MEMBERS, { id, query: { member: member.id } }).finally(list.reload)} />
            <small>{limitsText(member, city, member.orders_for_others && t('also for other people', 'auch für andere'))}</small>
          </li>
        ))}
      </ul>
      <ListEnd list={list} />
    </Card>
  );
}
