/** Downloads that a button starts. */
import { download } from '../../../../shared/src/gateway/api';
import { t } from '../../locale/language';
import { problemText } from '../../locale/problems';
import { say } from '../notice';

type Download = Parameters<typeof download>;

/** Saves a file, and tells the operator where it is or why it is not there. */
export function saveAndTell(path: Download[1], name: string, options: Download[3]): void {
  download('GET', path, name, options).then(
    () => say(t('The file is in your downloads.', 'Die Datei ist in Ihren Downloads.')),
    (error: unknown) => say(problemText(error)),
  );
}

/** Spreadsheets save texts in one of these encodings. */
export function decode(bytes: Uint8Array): string {
  if (bytes[0] === 0xff && bytes[1] === 0xfe) return new TextDecoder('utf-16le').decode(bytes);
  if (bytes[0] === 0xfe && bytes[1] === 0xff) return new TextDecoder('utf-16be').decode(bytes);
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(bytes);
  } catch {
    return new TextDecoder('windows-1252').decode(bytes);
  }
}
