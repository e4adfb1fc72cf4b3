/** Codes with which guests ride at a customer's cost, and how much of each is used. */
import { get, post, remove, type Schemas } from '../../../../shared/src/gateway/api';
import { t } from '../../locale/language';
import type { City } from '../../live/feed';
import { AmountField, amountIn } from '../../parts/amount';
import { Ask, textOf } from '../../parts/ask';
import { dayText } from '../../parts/data/day';
import { ListEnd, usePaged } from '../../parts/paged';
import { Card } from './card';
import { inCity, type CustomerProps } from './customer';
import { LimitFields, limitsIn, limitsText, Remove } from './limits';
import { TextField } from './text-field';

type Voucher = Schemas['CustomerVoucherView'];

const VOUCHERS = '/v1/operator/customers/{id}/vouchers';

export function Vouchers({ customer, city }: CustomerProps) {
  const { id } = customer;
  const list = usePaged(id, async (page_token, signal) => {
    const page = await get(VOUCHERS, { id, query: { page_token }, signal });
    return { items: page.vouchers, next: page.next_page_token };
  });
  const submit = async (fields: FormData) => {
    const optional = (name: string) => textOf(fields, name) || null;
    const limits = { max_uses: Number(textOf(fields, 'max_uses')) || null, budget_minor: amountIn(fields, 'budget', city.currency)?.amount_minor ?? null };
    if (!limits.max_uses && !limits.budget_minor) throw new Error(t('Enter a number of rides, a budget, or both.', 'Geben Sie eine Zahl von Fahrten, ein Budget oder beides ein.'));
    const body = { title: textOf(fields, 'title'), code: optional('code'), first_date: optional('first'), last_date: optional('last'), ...limits, ...limitsIn(fields, city) };
    const { code } = await post(VOUCHERS, body, { id }).finally(list.reload);
    return t(`The code is ${code}.`, `Der Code ist ${code}.`);
  };
  const dialog = (close: () => void) => (
    <Ask title={t('Add a voucher', 'Gutschein hinzufügen')} action={t('Add', 'Hinzufügen')} submit={submit} close={close}>
      <div class="form-grid">
        <TextField name="title" label={t('Purpose', 'Zweck')} required />
        <TextField name="code" label={t('Code (optional)', 'Code (optional)')} maxLength={30} hint={t('8 to 20 letters and digits. A random one is harder to guess.', '8 bis 20 Buchstaben und Ziffern. Ein zufälliger ist schwerer zu erraten.')} />
        <label>
          {t('Number of rides', 'Zahl der Fahrten')}
          <input name="max_uses" type="number" min={1} defaultValue={1} />
        </label>
        <AmountField name="budget" label={t('Total budget', 'Budget für alle Fahrten')} currency={city.currency} />
        <label>
          {t('Start date (optional)', 'Erster Tag (optional)')}
          <input name="first" type="date" />
        </label>
        <label>
          {t('End date (optional)', 'Letzter Tag (optional)')}
          <input name="last" type="date" />
        </label>
        <LimitFields customer={customer} city={city} needsCentre />
      </div>
    </Ask>
  );
  const effect = t('The code can no longer be used. Existing bookings stay on the account.', 'Niemand kann mehr mit dem Code bestellen. Schon bestellte Fahrten bleiben auf der Rechnung.');
  return (
    <Card title={t('Vouchers', 'Gutscheine')} action={t('Add…', 'Hinzufügen…')} dialog={dialog}>
      {list.items?.length === 0 && <p class="hint">{t('A guest enters the code in the app or gives it on the phone. It covers the full fare.', 'Ein Gast gibt den Code in der App ein oder nennt ihn am Telefon. Er bezahlt ganze Fahrten.')}</p>}
      <ul class="things">
        {list.items?.map((voucher) => (
          <li key={voucher.id}>
            <b translate={false}>{voucher.code}</b>
            <span translate={false}>{voucher.title}</span>
            {voucher.ended_at ? <span class="badge">{t('Ended', 'Beendet')}</span> : <Remove name={voucher.code} action={t('Deactivate', 'Deaktivieren')} effect={effect} remove={() => remove(VOUCHERS, { id, query: { voucher: voucher.id } }).finally(list.reload)} />}
            <small>{voucherText(voucher, city)}</small>
          </li>
        ))}
      </ul>
      <ListEnd list={list} />
    </Card>
  );
}

function voucherText(voucher: Voucher, city: City): string {
  const { max_uses: maxUses, budget_minor: budget, first_date: first, last_date: last } = voucher;
  // The use is not known while the payment service does not answer.
  const uses = voucher.uses ?? '?';
  const used = voucher.used_minor === null ? '?' : inCity(voucher.used_minor, city);
  return limitsText(
    voucher,
    city,
    maxUses ? t(`${uses} of ${maxUses} rides`, `${uses} von ${maxUses} Fahrten`) : t(`Rides: ${uses}`, `Fahrten: ${uses}`),
    budget ? t(`${used} of ${inCity(budget, city)}`, `${used} von ${inCity(budget, city)}`) : used,
    first && t(`from ${dayText(first)}`, `ab ${dayText(first)}`),
    last && t(`until ${dayText(last)}`, `bis ${dayText(last)}`),
  );
}
