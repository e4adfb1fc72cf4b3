// Photos of drivers: a driver sends one from a phone's camera, and an operator adds one and looks at it.
import assert from 'node:assert/strict';
import { readAs } from './city.mjs';

const SECRET = 'where it was taken';

/** A JPEG of 2400 × 1200 pixels as a camera writes it: its metadata says that it is upright when it is turned by a quarter. */
export async function cameraPhoto(page) {
  const url = await page.evaluate(() => Object.assign(document.createElement('canvas'), { width: 2400, height: 1200 }).toDataURL('image/jpeg'));
  const jpeg = Buffer.from(url.split(',')[1], 'base64');
  // TIFF with one entry: the orientation (0112) is 6.
  const exif = Buffer.concat([Buffer.from('Exif\0\0'), Buffer.from('4d4d002a00000008000101120003000000010006000000000000', 'hex'), Buffer.from(SECRET)]);
  const buffer = Buffer.concat([jpeg.subarray(0, 2), Buffer.from([0xff, 0xe1, 0, exif.length + 2]), exif, jpeg.subarray(2)]);
  return { name: 'IMG_1.jpg', mimeType: 'image/jpeg', buffer };
}

export async function choose(button, file) {
  const chooser = button.page().waitForEvent('filechooser');
  await button.click();
  await (await chooser).setFiles(file);
}

/** In the papers of a driver who has applied: a file that is no picture is refused, and a photo arrives upright, smaller and without metadata. */
export async function sendOwnPhoto(page) {
  const field = page.getByRole('button', { name: 'Your face' });
  const send = async (file) => {
    await field.click();
    await choose(page.getByRole('button', { name: 'Choose a file' }), file);
  };
  await send({ name: 'face.jpg', mimeType: 'image/jpeg', buffer: Buffer.from('%PDF-1.7') });
  await page.getByText('cannot open this file as an image').waitFor();
  await send(await cameraPhoto(page));
  const sent = field.getByText('Awaiting approval');
  const again = page.getByRole('button', { name: 'Try again' });
  // A busy city can refuse an upload, because rides are more important.
  while (!(await sent.isVisible())) {
    await sent.or(again).waitFor();
    if (await again.isVisible()) await again.click();
  }
  const { photos } = await readAs(page, '/v1/driver/profile');
  const stored = await page.evaluate(async (id) => {
    let response;
    do response = await fetch(`/v1/driver/photos?photo=${id}`);
    while (response.status >= 500);
    const file = await response.blob();
    const { width, height } = await createImageBitmap(file);
    return { size: [width, height], text: await file.text() };
  }, photos[0].id);
  assert.deepEqual(stored.size, [1000, 2000]);
  assert.ok(!stored.text.includes(SECRET));
}

/** In a list of drivers whose first one is approved: adds a photo for them, and makes it large with the keyboard. */
export async function addPhotoForDriver(page, check) {
  await page.getByLabel('Find a driver').press('Enter');
  await choose(page.getByRole('button', { name: 'Add a photo: Insurance · Front' }), await cameraPhoto(page));
  await page.getByRole('button', { name: 'Enlarge: Insurance · Front' }).press('Enter');
  const viewer = page.getByRole('dialog', { name: 'Photos of' });
  await viewer.getByRole('img', { name: 'Insurance · Front' }).waitFor();
  await viewer.getByText('It will be deleted on').waitFor();
  await check('a photo');
  await viewer.getByRole('button', { name: 'Close' }).click();
}
