/** Shares a link with which friends follow the ride on a map, without an account. */
import { useRef, useState } from 'preact/hooks';
import { post } from '../../../shared/src/gateway/api';
import { inCell } from '../../../shared/src/gateway/cell';
import { problemText } from '../../../shared/src/locale/problems';
import { texts } from '../../../shared/src/locale/texts';
import { Dialog } from '../parts/dialog';

const t = texts(
  {
    share: 'Share my ride',
    title: 'Follow my ride',
    hint: 'Anyone with this link can see the car on a map until half an hour after the ride.',
    copy: 'Copy',
    copied: 'Link copied.',
    marked: 'This browser cannot copy it for you. The link is selected, so that you can copy it.',
  },
  {
    share: 'Fahrt teilen',
    title: 'Meine Fahrt verfolgen',
    hint: 'Wer diesen Link hat, sieht den Wagen auf einer Karte, bis eine halbe Stunde nach der Fahrt.',
    copy: 'Kopieren',
    copied: 'Der Link ist kopiert.',
    marked: 'Dieser Browser kann ihn nicht für Sie kopieren. Der Link ist markiert, damit Sie ihn kopieren können.',
  },
);

export function ShareRide({ trip }: { trip: string }) {
  const [link, setLink] = useState<string>();
  const [problem, setProblem] = useState<string>();
  const share = async () => {
    setProblem(undefined);
    const { path } = await post('/v1/trips/{id}/link', undefined, { id: trip });
    const url = location.origin + inCell(path);
    try {
      await navigator.share({ title: t().title, url });
    } catch (error) {
      // Closing the phone's dialog is no error. Other browsers have none, or refuse it so long after the tap.
      if ((error as Error).name !== 'AbortError') setLink(url);
    }
  };
  return (
    <>
      <button onClick={() => void share().catch((error) => setProblem(problemText(error)))}>{t().share}</button>
      {problem && <p role="alert">{problem}</p>}
      {link && <LinkDialog link={link} close={() => setLink(undefined)} />}
    </>
  );
}

function LinkDialog({ link, close }: { link: string; close: () => void }) {
  const shown = useRef<HTMLParagraphElement>(null);
  const [result, setResult] = useState<'copied' | 'marked'>();
  const copy = async () => {
    try {
      await navigator.clipboard.writeText(link);
      setResult('copied');
    } catch {
      // Without HTTPS, browsers have only the older way.
      getSelection()?.selectAllChildren(shown.current!);
      setResult(document.execCommand('copy') ? 'copied' : 'marked');
    }
  };
  return (
    <Dialog title={t().share} close={close}>
      <p class="shared-link" ref={shown} translate={false}>
        {link}
      </p>
      <p class="hint" role="status">
        {t()[result ?? 'hint']}
      </p>
      <button class="main" onClick={() => void copy()}>
        {t().copy}
      </button>
    </Dialog>
  );
}
