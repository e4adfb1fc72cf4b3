/** Pays the next ride with the code of a hotel or an event. */
import { useState } from 'preact/hooks';
import { post } from '../../../shared/src/gateway/api';
import type { City } from '../../../shared/src/gateway/cities';
import { problemText } from '../../../shared/src/locale/problems';
import { texts } from '../../../shared/src/locale/texts';
import { change } from '../order/plan';
import './business-problems';

const t = texts(
  { have: 'I have a voucher', code: 'Voucher code', use: 'Use the voucher', otherCity: 'This voucher is for another city.' },
  { have: 'Ich habe einen Gutschein', code: 'Gutscheincode', use: 'Gutschein einlösen', otherCity: 'Dieser Gutschein gilt in einer anderen Stadt.' },
);

const focus = (input: HTMLInputElement | null) => input?.focus();

export function Voucher({ city, done }: { city: City; done: () => void }) {
  const [isAsked, setAsked] = useState(false);
  const [problem, setProblem] = useState<string>();
  const [isBusy, setBusy] = useState(false);
  if (!isAsked) return <button onClick={() => setAsked(true)}>{t().have}</button>;
  const submit = async (event: SubmitEvent) => {
    event.preventDefault();
    const code = String(new FormData(event.currentTarget as HTMLFormElement).get('code')).trim();
    setBusy(true);
    try {
      const { title, customer } = await post('/v1/vouchers/find', { code });
      if (customer.city === city.id) {
        change({ business: { name: `${customer.name} (${title})`, payer: { voucher: code } } });
        done();
      } else setProblem(t().otherCity);
    } catch (error) {
      setProblem(problemText(error));
    }
    setBusy(false);
  };
  return (
    <form onSubmit={submit} onInput={() => setProblem(undefined)}>
      <label>
        {t().code}
        <input ref={focus} name="code" required maxLength={40} autocomplete="off" autocapitalize="characters" spellcheck={false} aria-invalid={!!problem} />
      </label>
      {problem && <p role="alert">{problem}</p>}
      <button class="main" disabled={isBusy}>
        {t().use}
      </button>
    </form>
  );
}
