/** An error of a page that could not be loaded, with a button that tries again. */
import { useEffect } from 'preact/hooks';
import { whenBack } from '../gateway/freshness';
import { texts } from '../locale/texts';

const t = texts({ again: 'Try again' }, { again: 'Noch einmal versuchen' });

/** Unless it `needsTap`, it also tries again when the network is back. So `again` must not order or pay anything. */
export function Problem({ text, again, needsTap = false }: { text: string | undefined; again: () => void; needsTap?: boolean }) {
  useEffect(() => (text && !needsTap ? whenBack(again) : undefined), [text, again, needsTap]);
  if (!text) return null;
  return (
    <div class="retry">
      <p role="alert">{text}</p>
      <button onClick={again}>{t().again}</button>
    </div>
  );
}
