/** The messages between the rider and the driver of a trip, and the button with which they call each other. */
import { useCallback, useEffect, useRef, useState } from 'preact/hooks';
import { remember, remembered } from '../account/account';
import { ApiError, get, post, type Schemas } from '../gateway/api';
import './conversation.css';
import { problemText } from '../locale/problems';
import { texts } from '../locale/texts';
import { onTripNews } from './trip-news';

type Side = 'rider' | 'driver';
type Line = Schemas['ConversationLineView'];
type Sentence = NonNullable<Line['sentence']>;

const SENTENCES: readonly Sentence[] = ['COMING', 'HERE', 'LATE', 'WHERE', 'OK'];
const TEXT_MAX = 300;
/** New lines come with a message over the WebSocket. Without one, they are found after this time. */
const POLL_MS = 15_000;
/** For how many trips the app remembers what was read. */
const READ_KEPT = 8;
const READ = 'lines-read';

const t = texts(
  {
    COMING: 'I am on my way.',
    HERE: 'I am here.',
    LATE: 'I need a few more minutes.',
    WHERE: 'Where are you?',
    OK: 'All right.',
    messages: 'Messages',
    unread: (count: number) => `${count} new`,
    you: 'You',
    rider: 'Passenger',
    driver: 'Driver',
    ready: 'Quick replies',
    write: (name: string) => `Message to ${name}`,
    ownMessage: 'Your message',
    send: 'Send',
    call: 'Call',
    rings: 'Your phone will ring in a moment. Answer it to be connected.',
    CONVERSATION_CLOSED: 'Messages and calls end 30 minutes after the ride.',
    CONVERSATION_FULL: 'You have reached the message limit for this ride.',
    CALL_NOT_POSSIBLE: 'A call is not possible. Please write a message.',
    TOO_MANY_CALLS: 'You cannot call again on this ride. Please write a message.',
    CALL_FAILED: 'The call could not be connected. Try again, or write a message.',
  },
  {
    COMING: 'Ich bin unterwegs.',
    HERE: 'Ich bin da.',
    LATE: 'Ich brauche noch ein paar Minuten.',
    WHERE: 'Wo sind Sie?',
    OK: 'In Ordnung.',
    messages: 'Nachrichten',
    unread: (count) => `${count} neu`,
    you: 'Sie',
    rider: 'Fahrgast',
    driver: 'Fahrer',
    ready: 'Schnellantworten',
    write: (name) => `Nachricht an ${name}`,
    ownMessage: 'Ihre Nachricht',
    send: 'Senden',
    call: 'Anrufen',
    rings: 'Ihr Telefon klingelt gleich. Nehmen Sie ab, dann werden Sie verbunden.',
    CONVERSATION_CLOSED: 'Nachrichten und Anrufe enden 30 Minuten nach der Fahrt.',
    CONVERSATION_FULL: 'Sie können bei dieser Fahrt keine weiteren Nachrichten schreiben.',
    CALL_NOT_POSSIBLE: 'Ein Anruf ist nicht möglich. Bitte schreiben Sie eine Nachricht.',
    TOO_MANY_CALLS: 'Sie können bei dieser Fahrt nicht noch einmal anrufen. Bitte schreiben Sie eine Nachricht.',
    CALL_FAILED: 'Der Anruf kam nicht zustande. Versuchen Sie es noch einmal, oder schreiben Sie eine Nachricht.',
  },
);

const REFUSALS = ['CONVERSATION_CLOSED', 'CONVERSATION_FULL', 'CALL_NOT_POSSIBLE', 'TOO_MANY_CALLS', 'CALL_FAILED'] as const;

function refusalText(error: unknown): string {
  const reason = REFUSALS.find((known) => error instanceof ApiError && error.reason === known);
  return reason ? t()[reason] : problemText(error);
}

const wordsOf = (line: Line) => (line.sentence ? t()[line.sentence] : line.text);
/** What was read is remembered by its time, because the numbers begin again when the trip gets another driver. */
const timeOf = (line: Line) => Date.parse(line.at ?? '') || 0;
const readTimes = () => remembered<Record<string, number>>(READ) ?? {};

function rememberRead(trip: string, time: number): void {
  const others = Object.entries(readTimes()).filter(([id]) => id !== trip);
  remember(READ, Object.fromEntries([...others, [trip, time]].slice(-READ_KEPT)));
}

/** The conversation as the gateway has it, and a function that reads it again. */
function useConversation(trip: string): [Schemas['ConversationView'] | undefined, () => Promise<void>] {
  const [conversation, setConversation] = useState<Schemas['ConversationView']>();
  const newestRef = useRef(0);
  const load = useCallback(async () => {
    const request = ++newestRef.current;
    const found = await get('/v1/trips/{id}/conversation', { id: trip }).catch(() => undefined);
    // An earlier request can be answered later.
    if (found && request === newestRef.current) setConversation(found);
  }, [trip]);
  useEffect(() => {
    const loadIfVisible = () => {
      if (!document.hidden) void load();
    };
    void load();
    const timer = setInterval(loadIfVisible, POLL_MS);
    const stop = onTripNews(trip, () => void load());
    document.addEventListener('visibilitychange', loadIfVisible);
    return () => {
      clearInterval(timer);
      stop();
      document.removeEventListener('visibilitychange', loadIfVisible);
    };
  }, [trip, load]);
  return [conversation, load];
}

interface Props {
  trip: string;
  me: Side;
  /** The first name of the other side. */
  name?: string | null | undefined;
}

/** The key keeps a draft from going to another trip. */
export function Conversation(props: Props) {
  return <OfTrip key={props.trip} {...props} />;
}

function OfTrip({ trip, me, name }: Props) {
  const [conversation, load] = useConversation(trip);
  const [isShown, setShown] = useState(false);
  const [isBusy, setBusy] = useState(false);
  const [problem, setProblem] = useState<string>();
  /** The number to dial, or null if the provider rings this phone. */
  const [phone, setPhone] = useState<string | null>();
  const listRef = useRef<HTMLDivElement>(null);
  const lines = conversation?.lines ?? [];
  const lastTime = Math.max(0, ...lines.map(timeOf));
  useEffect(() => {
    if (!isShown || !lastTime) return;
    rememberRead(trip, lastTime);
    listRef.current?.scrollTo({ top: listRef.current.scrollHeight });
  }, [trip, isShown, lastTime]);
  if (!conversation || (!conversation.is_open && lines.length === 0)) return null;

  const other = name || t()[me === 'rider' ? 'driver' : 'rider'];
  const readUntil = readTimes()[trip] ?? 0;
  const unread = isShown ? [] : lines.filter((line) => line.from !== me && timeOf(line) > readUntil);
  const newest = unread.at(-1);
  // The buttons stay enabled meanwhile, because a disabled button loses the focus.
  const attempt = async (action: () => Promise<void>) => {
    if (isBusy) return;
    setBusy(true);
    setProblem(undefined);
    await action().catch((error: unknown) => setProblem(refusalText(error)));
    setBusy(false);
  };
  const write = async (line: { sentence: Sentence } | { text: string }) => {
    await post('/v1/trips/{id}/conversation', line, { id: trip });
    await load();
  };
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    const form = event.currentTarget as HTMLFormElement;
    const typed = () => String(new FormData(form).get('text')).trim();
    const text = typed();
    if (!text) return;
    void attempt(async () => {
      await write({ text });
      if (typed() === text) form.reset();
    });
  };
  const call = async () => {
    setPhone(undefined);
    const answer = await post('/v1/trips/{id}/call', undefined, { id: trip });
    setPhone(answer.phone ?? null);
    if (answer.phone) location.href = `tel:${answer.phone}`;
  };

  return (
    <div class="conversation">
      <div class="conversation-buttons">
        <button type="button" aria-expanded={isShown} onClick={() => setShown(!isShown)}>
          {t().messages} {newest && <span class="conversation-unread">{t().unread(unread.length)}</span>}
        </button>
        {conversation.can_call && (
          <button type="button" onClick={() => void attempt(call)}>
            {t().call}
          </button>
        )}
      </div>
      <div aria-live="polite">
        {newest && (
          <p class="conversation-line">
            <b>{other}:</b> {wordsOf(newest)}
          </p>
        )}
        {phone === null && <p class="hint">{t().rings}</p>}
        {phone && (
          <a class="button" href={`tel:${phone}`}>
            {phone}
          </a>
        )}
      </div>
      {isShown && (
        // oxlint-disable-next-line jsx-a11y/no-noninteractive-tabindex -- a keyboard must be able to scroll it
        <div class="conversation-lines" role="log" aria-label={t().messages} tabIndex={lines.length ? 0 : -1} ref={listRef}>
          {lines.map((line) => (
            <p key={`${line.number} ${line.at}`} class="conversation-line" data-own={line.from === me || undefined}>
              <b>{line.from === me ? t().you : other}:</b> {wordsOf(line)}
            </p>
          ))}
        </div>
      )}
      {isShown && !conversation.is_open && <p class="hint">{t().CONVERSATION_CLOSED}</p>}
      {isShown && conversation.is_open && (
        <>
          <div class="conversation-buttons" role="group" aria-label={t().ready}>
            {SENTENCES.map((sentence) => (
              <button type="button" key={sentence} onClick={() => void attempt(() => write({ sentence }))}>
                {t()[sentence]}
              </button>
            ))}
          </div>
          <form onSubmit={submit}>
            <label>
              {name ? t().write(name) : t().ownMessage}
              <input name="text" required maxLength={TEXT_MAX} autocomplete="off" enterKeyHint="send" />
            </label>
            <button>{t().send}</button>
          </form>
        </>
      )}
      {problem && <p role="alert">{problem}</p>}
    </div>
  );
}
