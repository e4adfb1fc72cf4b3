// An accountant invoices a customer's ride, corrects the invoice, gets it paid, and finds it in the books. rider.mjs calls this.
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { useBlankMap } from './blank-map.mjs';
import { drawSeldom, quick, sizes } from './browser.mjs';
import { checkAccessibility, watch } from './checks.mjs';
import { until } from './city.mjs';
import { tap } from './driver-app.mjs';

const DAY_MS = 86_400_000;

const daysAfter = (at, days) => new Date(Date.parse(at) + days * DAY_MS).toISOString().slice(0, 10);

/** A statement with one transfer that names no invoice. */
function statement(payer, amount, day) {
  const entry = `<Amt Ccy="USD">${amount}</Amt><CdtDbtInd>CRDT</CdtDbtInd><Sts><Cd>BOOK</Cd></Sts><BookgDt><Dt>${day}</Dt></BookgDt>
    <NtryDtls><TxDtls><RltdPties><Dbtr><Pty><Nm>${payer.replaceAll('<', '&lt;')}</Nm></Pty></Dbtr></RltdPties></TxDtls></NtryDtls>`;
  return `<Document xmlns="urn:iso:std:iso:20022:tech:xsd:camt.053.001.08"><BkToCstmrStmt><Stmt><Id>1</Id>
    <Acct><Id><IBAN>DE89370400440532013000</IBAN></Id></Acct><Ntry>${entry}</Ntry></Stmt></BkToCstmrStmt></Document>`;
}

/** `trip` is the only ride of the customer. */
export async function invoiceRide(browser, { city, problems, customer, trip }) {
  const operator = await city.token('operator');
  const read = (path) => city.call(`/v1/operator/${path}`, operator);
  await until('the charge of the ride', async () => (await read(`customers/${customer.id}/balance`)).uninvoiced.amount_minor > 0);
  const page = await browser.newPage({ viewport: sizes.wide, locale: 'en-US', ...quick });
  await page.addInitScript(drawSeldom);
  await useBlankMap(page);
  watch(page, { gateway: city.gateway, problems, name: 'console' });
  const dialog = page.getByRole('dialog');
  const button = (name) => page.getByRole('button', { name, exact: true });
  const submit = async (name) => {
    await dialog.waitFor();
    await tap(dialog.getByRole('button', { name, exact: true }), page.locator('body:not(:has(dialog))'));
  };
  const details = page.getByRole('region', { name: 'Invoice', exact: true });
  await page.goto(`${city.gateway}/console/customers/${customer.id}#token=${operator}`);
  await page.getByText('Live', { exact: true }).waitFor();

  await button('Invoices: Issue now…').click();
  await dialog.getByText(customer.title).last().waitFor();
  await dialog.getByText('Total').waitFor();
  const toCompany = dialog.getByRole('alert').getByRole('link');
  if (await toCompany.isVisible()) {
    assert.ok(await dialog.getByRole('button', { name: 'Issue the invoice' }).isDisabled());
    await toCompany.click();
    await page.getByLabel('Registered name').fill('Example Cabs Inc.');
    await page.getByLabel('Street and number').fill('1 Market Street');
    await page.getByLabel('Post code').fill('94105');
    await page.getByLabel('Town').fill('San Francisco, CA');
    await checkAccessibility(page, 'the company', problems);
    await tap(button('Save'), page.getByText('Saved. New receipts'));
    // oxlint-disable-next-line no-await-in-loop -- Payment reads the changed rules within seconds.
    while (!(await read(`customers/${customer.id}/invoice-preview`)).is_company_complete) await page.waitForTimeout(500);
    await page.goBack();
    await button('Invoices: Issue now…').click();
    await dialog.getByText('San Francisco, CA 94105').waitFor();
  }
  await submit('Issue the invoice');
  await button('Credit note…').click();
  await dialog.getByLabel('Reason').fill('A detour');
  await dialog.getByRole('list', { name: 'Rides' }).getByRole('checkbox').check();
  await dialog.getByLabel('Credit including tax').fill('0');
  await button('Issue the credit note').click();
  await dialog.getByText('Enter an amount above zero.').waitFor();
  await dialog.getByLabel('Credit including tax').fill('1');
  await submit('Issue the credit note');
  await details.getByText('$1.00 credited').waitFor();

  // Two days before in UTC is a past day in every time zone.
  const payDate = daysAfter(trip.created_at, -2);
  await button('Record a payment…').click();
  await dialog.getByLabel('Amount').fill('2');
  await dialog.getByLabel('Payment date').fill(payDate);
  await submit('Record');
  await details.getByText('Paid by transfer').waitFor();
  await checkAccessibility(page, 'an invoice', problems);
  const [{ id, number }] = (await read(`invoices?customer=${customer.id}&state=open`)).invoices;
  const { open, payments, credit_notes: [note] } = await read(`invoices/${id}`);
  assert.equal(open.amount_minor, trip.charge.amount_minor - 300);
  assert.deepEqual(payments.map((payment) => payment.pay_date), [payDate]);

  const buffer = Buffer.from(statement(customer.title, (open.amount_minor / 100).toFixed(2), payDate));
  await button('Import a bank statement…').click();
  await dialog.getByLabel('Files').setInputFiles({ name: 'statement.xml', mimeType: 'application/xml', buffer });
  await submit('Import');
  await page.getByRole('listitem').filter({ hasText: customer.title }).getByRole('button', { name: 'Assign…' }).click();
  await dialog.getByRole('combobox').selectOption(id);
  await submit('Assign');
  assert.equal((await read(`invoices/${id}`)).open.amount_minor, 0);

  await page.goto(`${city.gateway}/console/books?from=${payDate}&to=${daysAfter(trip.created_at, 2)}`);
  await page.getByRole('cell', { name: 'On account' }).waitFor();
  await checkAccessibility(page, 'sales', problems);
  const saved = page.waitForEvent('download');
  await tap(button('Documents'), page.getByText('The file is in your downloads.'));
  const documents = await readFile(await (await saved).path(), 'utf8');
  assert.ok(documents.includes(number) && documents.includes(note.number), documents);
  await page.close();
}
