// The driver app in a browser: what a driver taps, from signing in to the end of a ride. Tests use it for their driver.
import { useBlankMap } from './blank-map.mjs';
import { drawSeldom, quick, sizes } from './browser.mjs';
import { checkAccessibility, watch } from './checks.mjs';

/** Opens the app on a phone at this place. `problems` gets everything that is wrong: errors, other hosts, and what axe finds. */
export async function openDriverApp(browser, { gateway, problems, at, size = 'narrow', colorScheme = 'light', locale = 'en-US', token, drawsMap = false }) {
  const page = await browser.newPage({
    viewport: sizes[size],
    colorScheme,
    locale,
    ...quick,
    geolocation: { latitude: at.lat, longitude: at.lon, accuracy: 8 },
    permissions: ['geolocation'],
  });
  await page.addInitScript(drawSeldom);
  if (!drawsMap) await useBlankMap(page);
  watch(page, { gateway, problems, name: 'driver app' });
  await page.goto(`${gateway}/drive/${token ? `#token=${token}` : ''}`);
  return new DriverApp(page, problems);
}

/**
 * Taps a button until the result is there. A busy city answers some steps with an error, and the app tells people to try again.
 */
export async function tap(button, result) {
  for (let tries = 0; tries < 12; tries++) {
    if (await result.isVisible()) return;
    // The button can disappear in between, because the step has succeeded.
    await button.click({ timeout: 5_000 }).catch(() => undefined);
    if (await result.waitFor({ timeout: 15_000 }).then(() => true, () => false)) return;
  }
  throw new Error(`${button} did not work: ${await button.page().locator('body').innerText()}`);
}

/** Waits for a result that comes by itself. If there was an error instead, this button tries again. */
export async function waitOrTap(button, result) {
  await result.waitFor({ timeout: 15_000 }).catch(() => tap(button, result));
}

class DriverApp {
  constructor(page, problems) {
    this.page = page;
    this.problems = problems;
  }

  button(name) {
    return this.page.getByRole('button', { name });
  }

  tap(name, result) {
    return tap(this.button(name), result);
  }

  /** Signs in. `readCode` returns the code that was sent to the phone. */
  async signIn(phone, readCode) {
    await this.page.getByLabel('Your phone number').fill(phone);
    const code = this.page.getByLabel('Code of six digits');
    await this.tap('Continue', code);
    await code.fill(await readCode());
    await waitOrTap(this.button('Continue'), this.button('Go online'));
  }

  async apply({ first, last, plate }) {
    const { page } = this;
    await page.getByRole('link', { name: 'Documents', exact: true }).click();
    await page.getByLabel('First name').fill(first);
    await page.getByLabel('Last name').fill(last);
    await this.tap('Continue', page.getByLabel('Plate'));
    await page.getByLabel('Plate').fill(plate);
    for (const [label, value] of [['Make', 'Toyota'], ['Model', 'Prius'], ['Colour', 'white']]) await page.getByLabel(label).fill(value);
    const kinds = page.getByRole('combobox', { name: 'Document' });
    await this.tap('Submit vehicle', kinds);
    for (const [kind, number] of [['Driving licence', 'D1234567'], ['Insurance', 'P-778']]) {
      await kinds.selectOption({ label: kind });
      await page.getByLabel('Number').fill(number);
      await page.getByLabel('Valid until').fill('2099-01-31');
      await this.tap('Submit document', page.getByText(number));
    }
    await page.getByText('Your application is under review').waitFor();
  }

  async goOnline() {
    await this.tap('Go online', this.page.getByText('You are online'));
  }

  /** Waits for a request, and accepts it. On a busy machine the first one can expire, and the driver gets another one. */
  async answer() {
    await this.page.getByRole('dialog', { name: 'New request' }).waitFor();
    await this.tap('Accept', this.page.getByText('Drive to the rider'));
  }

  async driveTo({ lat, lon }) {
    await this.page.context().setGeolocation({ latitude: lat, longitude: lon, accuracy: 8 });
  }

  async arrive() {
    await this.tap('I have arrived', this.page.getByText('You are at the pickup'));
  }

  async start(code) {
    await this.page.getByLabel('Rider’s start code').fill(code);
    await this.tap('Start the ride', this.page.getByText('Drive to the destination'));
  }

  async complete() {
    await this.tap('Complete the ride', this.page.getByText('Ride completed'));
  }

  checkAccessibility(name) {
    return checkAccessibility(this.page, `driver app, ${name}`, this.problems);
  }
}
