/** The first field of a booking: who calls. */
import type { RefObject } from 'preact';
import { useState } from 'preact/hooks';
import type { City } from '../live/feed';
import { t } from '../locale/language';
import { problemText } from '../locale/problems';
import { findCaller, type Caller } from './places';

interface Props {
  city: City;
  input: RefObject<HTMLInputElement | null>;
  caller: Caller | undefined;
  /** The number, if the form was opened for a rider. */
  known: string;
  /** Called with the caller, or with nothing when the number changes. */
  found: (caller: Caller | undefined) => void;
}

export function PhoneField({ city, input, caller, known, found }: Props) {
  const [problem, setProblem] = useState<string>();
  const [isBusy, setBusy] = useState(false);
  const find = async () => {
    const phone = input.current?.value.trim();
    if (!phone || caller || isBusy) return;
    setBusy(true);
    setProblem(undefined);
    try {
      const person = await findCaller(phone, city);
      // Somebody may have typed on.
      if (input.current?.value.trim() === phone) found(person);
    } catch (error) {
      setProblem(problemText(error));
    }
    setBusy(false);
  };
  return (
    <div class="caller">
      <label>
        {t('Phone number of the caller', 'Telefonnummer des Anrufers')}
        <input
          ref={input}
          data-first
          type="tel"
          defaultValue={known}
          autocomplete="off"
          placeholder={t('With or without country code', 'Mit oder ohne Landesvorwahl')}
          required
          aria-describedby="caller-is"
          onInput={() => caller && found(undefined)}
          onBlur={() => void find()}
          onKeyDown={(event) => {
            if (event.key !== 'Enter') return;
            event.preventDefault();
            void find();
          }}
        />
      </label>
      {problem && <p role="alert">{problem}</p>}
      <p id="caller-is" role="status">
        {isBusy && t('Looking up the caller…', 'Der Anrufer wird gesucht…')}
        {caller && (caller.rider ? <KnownCaller caller={caller} /> : t('No previous bookings from this number.', 'Mit dieser Nummer wurde noch nichts bestellt.'))}
      </p>
    </div>
  );
}

function KnownCaller({ caller }: { caller: Caller }) {
  return (
    <>
      <a href={`/console/riders/${caller.rider}`}>{caller.name ?? t('Existing caller', 'Bekannter Anrufer')}</a>
      {caller.open_trips.length > 0 && t(', has open trips', ', hat offene Fahrten')}
    </>
  );
}
