/** An address that the operator passes on, with a button that copies it. */
import { t } from '../locale/language';
import { say } from './notice';

export function SecretLink({ path, label }: { path: string; label: string }) {
  const link = new URL(path, location.origin).href;
  // Only pages with HTTPS may use the clipboard.
  const copy = async () => navigator.clipboard.writeText(link);
  const tell = () =>
    copy().then(
      () => say(t('Link copied.', 'Der Link ist kopiert.')),
      () => say(t('Select the link and copy it manually.', 'Markieren Sie den Link, und kopieren Sie ihn selbst.')),
    );
  return (
    <span class="amount">
      <input readOnly aria-label={label} value={link} onFocus={(event) => event.currentTarget.select()} />
      <button type="button" onClick={tell}>
        {t('Copy', 'Kopieren')}
      </button>
    </span>
  );
}
