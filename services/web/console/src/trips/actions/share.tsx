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
      () => say(t('Tracking link copied.', 'Der Tracking-Link ist kopiert.'), { href: url, text: t('Open it', 'Öffnen') }),
      () => say(t('Tracking link:', 'Tracking-Link:'), { href: url, text: url }),
    );
  };
  const end = async () => {
    await remove('/v1/operator/trips/{id}/link', { id });
    say(t('Tracking link revoked.', 'Der Tracking-Link ist widerrufen.'));
  };
  const run = (action: () => Promise<void>) => () => void action().catch((error: ApiError) => say(problemText(error)));
  return (
    <p class="actions">
      <button onClick={run(copy)}>{t('Copy tracking link', 'Tracking-Link kopieren')}</button>
      <button class="quiet" onClick={run(end)}>
        {t('Revoke link', 'Link widerrufen')}
      </button>
    </p>
  );
}
