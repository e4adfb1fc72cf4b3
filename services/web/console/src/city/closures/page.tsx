/** The closed streets of a city: a list and a map, on which an operator chooses the streets of a new closure. */
import { useEffect, useState } from 'preact/hooks';
import { get, type ApiError, type Schemas } from '../../../../shared/src/gateway/api';
import type { Place } from '../../../../shared/src/gateway/cities';
import type { SmallMap } from '../../../../shared/src/map/small-map';
import type { LiveCity } from '../../live/feed';
import { t } from '../../locale/language';
import { problemText } from '../../locale/problems';
import { ClickableMap } from '../../parts/clickable-map';
import { usePolled } from '../../parts/data/load';
import { Nothing, Waiting } from '../../parts/layout';
import { say } from '../../parts/notice';
import { may } from '../../people/fleets/me';
import './closures.css';
import { ClosureForm } from './form';
import { ClosureList } from './list';

type Section = Schemas['SectionView'];

const RELOAD_MS = 10_000;
const COVERED = { top: 50, right: 0, bottom: 0, left: 0 };

export function ClosuresPage({ city }: { city: LiveCity }) {
  const { id } = city.city;
  const { value, problem, reload } = usePolled(id, (signal) => get('/v1/operator/closures', { query: { city: id }, signal }), RELOAD_MS);
  return (
    <main class="page" aria-busy={!value}>
      <div class="page-head">
        <a class="back" href="/console/city">
          {t('City', 'Stadt')}
        </a>
        <h1>{t('Road closures', 'Straßensperrungen')}</h1>
      </div>
      {(!value || problem) && <Waiting problem={problem} reload={reload} />}
      {value?.has_streets && <Closures key={id} city={city} known={value} reload={reload} />}
      {value?.has_streets === false && (
        <Nothing title={t('This city has no street graph', 'Diese Stadt hat kein Straßennetz')}>
          <p>{t('Road closures need a city that was imported from a map.', 'Straßen lassen sich in einer Stadt sperren, die aus einer Karte importiert wurde.')}</p>
        </Nothing>
      )}
    </main>
  );
}

function Closures({ city, known, reload }: { city: LiveCity; known: Schemas['ClosuresView']; reload: () => void }) {
  const [map, setMap] = useState<SmallMap>();
  const [chosen, setChosen] = useState<readonly Section[]>([]);
  const canChange = may('trips:write') && known.is_writable;
  useEffect(() => {
    const closed = known.closures.flatMap((closure) => closure.sections).map(({ line }) => ({ line, isChosen: false }));
    map?.setClosedStreets([...closed, ...chosen.map(({ line }) => ({ line, isChosen: true }))]);
  }, [map, known, chosen]);
  const choose = (at: Place): void => {
    if (!canChange) return;
    get('/v1/operator/street-section', { query: { city: city.city.id, lat: String(at.lat), lon: String(at.lon) } }).then(
      (section) => setChosen((before) => toggled(before, section)),
      (error: ApiError) => say(error.status === 400 ? t('There is no street here. Click closer to one.', 'Hier ist keine Straße. Klicken Sie näher an eine.') : problemText(error)),
    );
  };
  const show = (closure: Schemas['ClosureView']): void => map?.show(closure.sections.flatMap(({ line }) => line), COVERED);
  return (
    <div class="closures">
      <div class="stack">
        {!known.is_writable && <p role="alert">{t('The gateway has no write access to the city directory, so closures cannot be changed here.', 'Das Gateway kann den Ordner der Stadt nicht beschreiben. Daher lässt sich hier keine Straße sperren oder freigeben.')}</p>}
        {canChange && <ClosureForm city={city} sections={chosen} clear={() => setChosen([])} saved={reload} />}
        <ClosureList city={city} closures={known.closures} canChange={canChange} show={show} reload={reload} />
      </div>
      <ClickableMap city={city.city} title={t('Road closures', 'Straßensperrungen')} hint={canChange ? t('Click a street to select it', 'Ein Klick auf eine Straße wählt sie') : undefined} choose={choose} ready={setMap} />
    </div>
  );
}

function toggled(sections: readonly Section[], section: Section): Section[] {
  const others = sections.filter(({ middle }) => middle.lat !== section.middle.lat || middle.lon !== section.middle.lon);
  return others.length < sections.length ? others : [...others, section];
}
