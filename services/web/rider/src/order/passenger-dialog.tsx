/** Who rides, if it is not the rider. */
import { texts } from '../../../shared/src/locale/texts';
import { Dialog } from '../parts/dialog';
import { change, plan } from './plan';

const t = texts(
  {
    who: 'Who is the ride for?',
    name: 'Passenger name',
    phone: 'Passenger phone (optional)',
    hint: 'The driver asks for this name. If you add a number, the passenger gets the plate by SMS. You pay.',
    use: 'Use this passenger',
    me: 'It is for me',
  },
  {
    who: 'Für wen ist die Fahrt?',
    name: 'Name des Fahrgasts',
    phone: 'Telefon des Fahrgasts (optional)',
    hint: 'Der Fahrer fragt nach diesem Namen. Mit einer Nummer bekommt der Fahrgast das Kennzeichen als SMS. Sie bezahlen.',
    use: 'Übernehmen',
    me: 'Sie ist für mich',
  },
);

export function PassengerDialog({ close }: { close: () => void }) {
  const { passenger } = plan.value;
  const choose = (other: typeof passenger) => {
    change({ passenger: other });
    close();
  };
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    const fields = new FormData(event.currentTarget as HTMLFormElement);
    const text = (name: string) => String(fields.get(name) ?? '').trim();
    choose({ name: text('passenger'), phone: text('phone') || null });
  };
  return (
    <Dialog title={t().who} close={close}>
      <form onSubmit={submit}>
        <label>
          {t().name}
          <input name="passenger" required pattern=".*\S.*" maxLength={100} autocomplete="off" defaultValue={passenger?.name ?? ''} />
        </label>
        <label>
          {t().phone}
          <input name="phone" type="tel" maxLength={40} autocomplete="off" defaultValue={passenger?.phone ?? ''} />
        </label>
        <p class="hint">{t().hint}</p>
        <button class="main">{t().use}</button>
        {passenger && (
          <button type="button" onClick={() => choose(undefined)}>
            {t().me}
          </button>
        )}
      </form>
    </Dialog>
  );
}
