/** The link with which everybody can follow a trip. */
import { ApiError, post, remove } from '../../../../shared/src/gateway/api';
import { inCell } from '../../../../shared/src/gateway/cell';
import { say } from '../../parts/notice';
import { t } from '../../locale/language';
import { problemText } from '../../locale/problems';

export function ShareTrip({ id }: { id: string }) {
  const copy = async () => {
    const { path } = await post('/v1/operator/trips/{id}/link', undefined, { id });
    const url = location.origin + inCell(path);
    await navigator.clipboard.writeText(url).then(
      () => say(t('The link to follow the trip is copied.', 'Der Link, um der Fahrt zu folgen, ist kopiert.'), { href: url, text: t('Open it', 'Öffnen') }),
      () => say(t('Here is the link to follow the trip:', 'Hier ist der Link, um der Fahrt zu folgen:'), { href: url, text: url }),
    );
  };
  const end = async () => {
    await remove('/v1/operator/trips/{id}/link', { id });
    say(t('Nobody can follow the trip with its link any more.', 'Niemand kann der Fahrt mehr mit dem Link folgen.'));
  };
  const run = (action: () => Promise<void>) => () => void action().catch((error: ApiError) => say(problemText(error)));
  return (
    <p class="actions">
      <button onClick={run(copy)}>{t('Copy link to follow', 'Link zum Verfolgen kopieren')}</button>
      <button class="quiet" onClick={run(end)}>
        {t('End the link', 'Link beenden')}
      </button>
    </p>
  );
}
