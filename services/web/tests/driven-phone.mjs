// A phone that a test drives along streets, and whose speech it reads. Its position follows the clock, so on a slow machine it reports
// less often, and drives no slower.

/** @typedef {{ lat: number, lon: number }} Place */

/** Runs in the page, before the app. The position outlasts a reload. @param {Place} start */
function fakePhone(start) {
  const SPEED_M_S = 30;
  /** @type {Place[]} */
  let ahead = [JSON.parse(sessionStorage.getItem('gps') ?? 'null') ?? start];
  let movedAt = Date.now();
  /** @type {PositionCallback | undefined} */
  let watcher;
  /** @param {Place} place */
  const fix = ({ lat, lon }) => ({ timestamp: Date.now(), coords: { latitude: lat, longitude: lon, accuracy: 8, heading: null, speed: null } });
  /** @param {number} metres */
  const move = (metres) => {
    const [from, to] = ahead;
    if (!to) return;
    const lengthM = Math.hypot(to.lat - from.lat, (to.lon - from.lon) * Math.cos((from.lat * Math.PI) / 180)) * 111_195;
    ahead.shift();
    if (lengthM <= metres) move(metres - lengthM);
    else ahead.unshift({ lat: from.lat + ((to.lat - from.lat) * metres) / lengthM, lon: from.lon + ((to.lon - from.lon) * metres) / lengthM });
  };
  setInterval(() => {
    move(((Date.now() - movedAt) / 1000) * SPEED_M_S);
    movedAt = Date.now();
    sessionStorage.setItem('gps', JSON.stringify(ahead[0]));
    watcher?.(fix(ahead[0]));
  }, 500);
  Object.assign(Geolocation.prototype, {
    getCurrentPosition: (found) => setTimeout(() => found(fix(ahead[0]))),
    watchPosition: (found) => ((watcher = found), 1),
    clearWatch: () => (watcher = undefined),
  });
  /** @type {string[]} */
  const spoken = [];
  speechSynthesis.speak = ({ text }) => void spoken.push(text);
  globalThis.phone = {
    spoken,
    drive: (line) => void (ahead = [ahead[0], ...line]),
    jump: (places) => [...places, ahead[0]].forEach((place) => watcher?.(fix(place))),
    stands: () => ahead.length === 1,
  };
}

/** @param {import('playwright-core').Page} page @param {Place} start */
export async function drivenPhone(page, start) {
  await page.addInitScript(fakePhone, start);
  return {
    /** Sets out along a line. @param {Place[]} line */
    drive: (line) => page.evaluate((places) => globalThis.phone.drive(places), line),
    /** Reports these places, and then the true one. @param {Place[]} places */
    jump: (places) => page.evaluate((wrong) => globalThis.phone.jump(wrong), places),
    /** @returns {Promise<boolean>} */
    stands: () => page.evaluate(() => globalThis.phone.stands()),
    /** What was said since the page was loaded. @returns {Promise<string[]>} */
    spoken: () => page.evaluate(() => globalThis.phone.spoken),
  };
}
