/** Where a driver stands, in words: their application, why they may not go online, and what they do now. */
import { STATUSES } from '../../live/map/colours';
import type { LiveCity } from '../../live/feed';
import { StatusShape } from '../../live/map/legend';
import { t } from '../../locale/language';
import { awaitsApproval, type Driver } from './fleet';
import { obstacleText } from './obstacle';

/** What an approval would not remove. */
export function lastingObstacles(driver: Driver): string[] {
  return driver.obstacles.filter(({ reason }) => /_(MISSING|EXPIRED)$/.test(reason)).map(obstacleText);
}

function standingOf(driver: Driver): [tone: 'new' | 'bad' | 'good', text: string] {
  if (driver.state === 'APPLIED') return ['new', t('Application', 'Bewerbung')];
  if (awaitsApproval(driver)) return ['new', t('Changes to review', 'Änderungen zu prüfen')];
  const [first] = driver.obstacles;
  return first ? ['bad', obstacleText(first)] : ['good', t('Approved', 'Zugelassen')];
}

/** The most important fact about a driver's application. */
export function Standing({ driver }: { driver: Driver }) {
  const [tone, text] = standingOf(driver);
  return <span class={tone === 'good' ? 'standing hint' : `badge standing ${tone}`}>{text}</span>;
}

/** What the driver does, from the live map. */
export function Now({ city, driver }: { city: LiveCity; driver: string }) {
  void city.version.value;
  const number = city.vehicles.numbers.get(driver);
  const status = STATUSES.find((one) => number !== undefined && one.bit === city.vehicles.statusOf(number));
  if (!status) return <span class="hint">{t('Offline', 'Offline')}</span>;
  return (
    <a class="now" href={`/console/map?driver=${driver}`}>
      <StatusShape status={status} /> {status.label}
    </a>
  );
}
