/** A list of changes, each with its old and its new value. */
import { t } from '../../locale/language';
import type { Line } from './difference-words';

export function Lines({ lines }: { lines: readonly Line[] }) {
  return (
    <ul class="change-lines">
      {lines.map(({ subject, before, after, note }) => (
        <li key={`${subject} ${note} ${after}`}>
          <span>
            {subject}
            {note && <small>{note}</small>}
          </span>
          <OldAndNew before={before} after={after} />
        </li>
      ))}
    </ul>
  );
}

export function OldAndNew({ before, after }: { before: string | undefined; after: string | undefined }) {
  if (before === after) return <span class="old-and-new">{before}</span>;
  return (
    <span class="old-and-new">
      {before && (after ? <span class="hint">{before}</span> : <s class="hint">{before}</s>)}
      {before && after && (
        <>
          <span class="hint" aria-hidden="true">
            {' → '}
          </span>
          <span class="unseen"> {t('becomes', 'wird zu')} </span>
        </>
      )}
      {after && <b>{after}</b>}
    </span>
  );
}
