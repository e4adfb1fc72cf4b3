/** A decision whose money moves now, or was to move when a service failed. No other decision is possible, and repeating it completes it. */
import { useState } from 'preact/hooks';
import { post, type Schemas } from '../../../../shared/src/gateway/api';
import { money } from '../../../../shared/src/locale/format';
import { Ask } from '../../parts/ask';
import { may } from '../../people/fleets/me';
import { t } from '../../locale/language';

interface Props {
  objection: string;
  decision: Schemas['PendingDecisionView'];
  changed: () => void;
}

export function Pending({ objection, decision, changed }: Props) {
  const [isRepeating, setRepeating] = useState(false);
  const repeat = async () => {
    const { answer, amount, clawback } = decision;
    await post('/v1/operator/objections/{id}/decide', { answer, clawback, ...(amount && { amount }) }, { id: objection }).finally(changed);
    return t('The decision is complete.', 'Die Entscheidung ist vollständig.');
  };
  const sum = money(decision.amount);
  return (
    <div>
      <p role="alert">{t(`${sum} was granted, but the decision is not recorded yet.`, `${sum} wurden gewährt, aber die Entscheidung ist noch nicht gespeichert.`)}</p>
      <blockquote>{decision.answer}</blockquote>
      {may('payments:write') && <button onClick={() => setRepeating(true)}>{t('Complete…', 'Vervollständigen…')}</button>}
      {isRepeating && (
        <Ask title={t('Complete the decision', 'Entscheidung vervollständigen')} action={t('Complete', 'Vervollständigen')} submit={repeat} close={() => setRepeating(false)}>
          <p>{t(`${sum} is paid unless it has been paid already. Nobody is paid twice.`, `${sum} werden gezahlt, falls das nicht schon geschehen ist. Niemand wird zweimal bezahlt.`)}</p>
        </Ask>
      )}
    </div>
  );
}
