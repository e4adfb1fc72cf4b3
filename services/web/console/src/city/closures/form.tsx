/** The reason and the times of a new closure, whose streets are chosen on the map. */
import { useState } from 'preact/hooks';
import { post, type Schemas } from '../../../../shared/src/gateway/api';
import { instantOf, localText } from '../../../../shared/src/locale/zone';
import type { LiveCity } from '../../live/feed';
import { t } from '../../locale/language';
import { problemText } from '../../locale/problems';
import { Reason, textOf } from '../../parts/ask';
import { Part } from '../../parts/layout';
import { PlaceName } from '../../parts/name';
import { say } from '../../parts/notice';

const LATEST = '2999-12-31T23:59';

interface Props {
  city: LiveCity;
  sections: readonly Schemas['SectionView'][];
  clear: () => void;
  saved: () => void;
}

export function ClosureForm(props: Props) {
  return (
    <Part title={t('Close a street', 'Straße sperren')}>
      {props.sections.length > 0 ? (
        <Fields {...props} />
      ) : (
        <p class="hint">{t('Click the street on the map, from junction to junction. Click a section again to deselect it.', 'Klicken Sie die Straße auf der Karte an, von Kreuzung zu Kreuzung. Ein zweiter Klick nimmt einen Abschnitt zurück.')}</p>
      )}
    </Part>
  );
}

function Fields({ city: live, sections, clear, saved }: Props) {
  const { city } = live;
  const [from, setFrom] = useState('');
  const [problem, setProblem] = useState<string>();
  const [isBusy, setBusy] = useState(false);
  const instant = (text: string): string | null => (text ? new Date(instantOf(text, city.time_zone)).toISOString() : null);
  const submit = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault();
    const fields = new FormData(event.currentTarget as HTMLFormElement);
    setBusy(true);
    try {
      await post('/v1/operator/closures', { city: city.id, reason: textOf(fields, 'reason'), from: instant(from), until: instant(textOf(fields, 'until')), sections: sections.map(({ middle }) => middle) });
      say(t('Saved. Prices, routes and dispatch update in a few seconds.', 'Gespeichert. Preise, Routen und Vermittlung folgen in wenigen Sekunden.'));
      saved();
      clear();
    } catch (error) {
      setProblem(problemText(error));
      setBusy(false);
    }
  };
  return (
    <form class="closure-form" onSubmit={submit}>
      <p role="status">
        <PlaceName city={city} at={sections[0]?.middle} />, {sectionCount(sections.length)}
      </p>
      <Reason name="reason" />
      <label>
        {t('From', 'Von')}
        <input type="datetime-local" value={from} max={LATEST} onInput={(event) => setFrom(event.currentTarget.value)} />
        <small class="hint">{t('Leave empty to start now', 'Leer: sofort')}</small>
      </label>
      <label>
        {t('Until', 'Bis')}
        <input type="datetime-local" name="until" min={from || localText(live.now(), city.time_zone)} max={LATEST} />
        <small class="hint">{t('Leave empty for no end date', 'Leer: bis Sie sie freigeben')}</small>
      </label>
      {problem && <p role="alert">{problem}</p>}
      <p class="buttons">
        <button type="button" class="quiet" onClick={clear}>
          {t('Cancel', 'Abbrechen')}
        </button>
        <button class="main" disabled={isBusy}>
          {t('Close the street', 'Straße sperren')}
        </button>
      </p>
    </form>
  );
}

export function sectionCount(count: number): string {
  return count === 1 ? t('1 section', '1 Abschnitt') : t(`${count} sections`, `${count} Abschnitte`);
}
