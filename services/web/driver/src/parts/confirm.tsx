/** A question before a step that cannot be undone. */
import { useModal } from '../../../shared/src/page/modal';
import { texts } from '../../../shared/src/locale/texts';

const t = texts({ back: 'Back' }, { back: 'Zurück' });

interface Props {
  question: string;
  answer: string;
  yes: () => void;
  no: () => void;
}

export function Confirm({ question, answer, yes, no }: Props) {
  const dialog = useModal();
  return (
    <dialog class="confirm" ref={dialog} aria-labelledby="question" onClose={no}>
      <p id="question">{question}</p>
      <div class="buttons">
        <button onClick={no}>{t().back}</button>
        <button class="main" onClick={yes}>
          {answer}
        </button>
      </div>
    </dialog>
  );
}
