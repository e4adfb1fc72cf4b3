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
