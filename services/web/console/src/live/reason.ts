/** Why a rider still waits, in one sentence, from the last decision of dispatch. */
import type { Schemas } from '../../../shared/src/gateway/api';
import { roughly } from '../../../shared/src/locale/format';
import { t } from '../locale/language';
import { driverName, readable } from '../parts/data/names';

type Decision = Pick<Schemas['DecisionView'], 'driver' | 'considered' | 'words'>;

const NO_DRIVER = /^Trip \S+ got no driver: /;

export function reasonToWait({ driver, considered, words }: Decision, state: string): string {
  if (!driver) {
    const reason = readable((words[0] ?? '').replace(NO_DRIVER, ''));
    return reason.charAt(0).toUpperCase() + reason.slice(1);
  }
  const drive = considered.find((one) => one.driver === driver)?.eta_s;
  const name = driverName(driver);
  const who = drive === undefined ? name : t(`${name}, ${roughly(drive)} away,`, `${name}, ${roughly(drive)} entfernt,`);
  return state === 'OFFERED'
    ? t(`${who} has not responded to the offer yet.`, `${who} hat das Angebot und kann noch antworten.`)
    : t(`${who} did not accept the offer. The search continues.`, `${who} hat das Angebot nicht angenommen. Die Suche geht weiter.`);
}
