/** Turns the spoken guidance off and on. */
import type { JSX } from 'preact';
import { texts } from '../../../shared/src/locale/texts';
import { Icon } from '../parts/icon';
import type { Guide } from './guide';
import { canSpeak, isMuted, needsTap, setMuted } from './voice';

const t = texts({ mute: 'Mute directions', unmute: 'Speak directions' }, { mute: 'Ansagen ausschalten', unmute: 'Ansagen einschalten' });

export function MuteButton({ guide }: { guide: Guide }): JSX.Element | null {
  if (!canSpeak) return null;
  const isSilent = isMuted.value || needsTap.value;
  const toggle = (): void => {
    setMuted(!isSilent);
    if (isSilent) guide.repeat();
  };
  return (
    <button class="icon" aria-label={isSilent ? t().unmute : t().mute} onClick={toggle}>
      <Icon name={isSilent ? 'muted' : 'sound'} />
    </button>
  );
}
