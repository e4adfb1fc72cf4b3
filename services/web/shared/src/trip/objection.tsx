/** With this, riders and drivers object to what a trip cost or paid, and see what the operators answered. */
import { useEffect, useState } from 'preact/hooks';
import { get, post, type Schemas } from '../gateway/api';
import { amount } from '../locale/local';
import { problemText } from '../locale/problems';
import { texts } from '../locale/texts';

const t = texts(
  {
    open: 'Dispute this charge',
    question: 'What went wrong?',
    hint: 'The office will check the trip’s times and GPS data, and respond here.',
    send: 'Send',
    sent: 'The office is reviewing your dispute.',
    accepted: (sum: string) => `Your dispute was accepted. You will receive ${sum}.`,
    rejected: 'The charge is unchanged.',
  },
  {
    open: 'Betrag reklamieren',
    question: 'Was ist schiefgegangen?',
    hint: 'Die Zentrale prüft die Zeiten und GPS-Daten der Fahrt und antwortet Ihnen hier.',
    send: 'Absenden',
    sent: 'Die Zentrale prüft Ihre Reklamation.',
    accepted: (sum) => `Ihre Reklamation war erfolgreich. Sie bekommen ${sum}.`,
    rejected: 'Der Betrag bleibt, wie er ist.',
  },
);

/** `isOver` says that it is too late for a new one. */
export function ObjectionTo({ trip, isOver = false }: { trip: string; isOver?: boolean }) {
  const [objection, setObjection] = useState<Schemas['ObjectionView'] | null>();
  const [isOpen, setOpen] = useState(false);
  const [problem, setProblem] = useState<string>();
  const [isBusy, setBusy] = useState(false);
  useEffect(() => {
    get('/v1/trips/{id}/objection', { id: trip }).then(
      (answer) => setObjection(answer.objection),
      () => undefined,
    );
  }, [trip]);
  if (objection === undefined) return null;
  if (objection) return <Answer objection={objection} />;
  if (isOver) return null;
  if (!isOpen) {
    return (
      <button class="quiet" onClick={() => setOpen(true)}>
        {t().open}
      </button>
    );
  }
  const send = (event: SubmitEvent) => {
    event.preventDefault();
    const text = String(new FormData(event.currentTarget as HTMLFormElement).get('text'));
    setBusy(true);
    setProblem(undefined);
    post('/v1/trips/{id}/objection', { text }, { id: trip })
      .then(setObjection, (error: unknown) => setProblem(problemText(error)))
      .finally(() => setBusy(false));
  };
  return (
    <form onSubmit={send}>
      <label>
        {t().question}
        <textarea name="text" required maxLength={500} rows={3} />
      </label>
      <p class="hint">{t().hint}</p>
      {problem && <p role="alert">{problem}</p>}
      <button class="main" disabled={isBusy}>
        {t().send}
      </button>
    </form>
  );
}

function Answer({ objection: { state, amount: got, answer } }: { objection: Schemas['ObjectionView'] }) {
  return (
    <div role="status">
      <p>{state === 'OPEN' ? t().sent : state === 'ACCEPTED' ? t().accepted(amount(got)) : t().rejected}</p>
      {answer && <p class="text">{answer}</p>}
    </div>
  );
}
