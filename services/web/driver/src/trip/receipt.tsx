/** The receipt of a ride that was paid in the car. The passenger scans its address. */
import { useState } from 'preact/hooks';
import { ApiError, get } from '../../../shared/src/gateway/api';
import { inCell } from '../../../shared/src/gateway/cell';
import { texts } from '../../../shared/src/locale/texts';
import { QrCode } from '../../../shared/src/page/qr-code';
import { useAction } from '../parts/use-action';

const t = texts(
  {
    show: 'Receipt for the passenger',
    waiting: 'Preparing the receipt…',
    late: 'The receipt is not ready yet. Try again in a moment.',
    scan: 'The passenger scans this code with their phone camera.',
    code: 'QR code of the receipt',
    open: 'Open the receipt',
  },
  {
    show: 'Beleg für den Fahrgast',
    waiting: 'Der Beleg wird erstellt …',
    late: 'Der Beleg ist noch nicht fertig. Versuchen Sie es gleich noch einmal.',
    scan: 'Der Fahrgast scannt diesen Code mit der Kamera des Telefons.',
    code: 'QR-Code des Belegs',
    open: 'Beleg öffnen',
  },
);

/** A receipt is issued some seconds after the end of the ride. */
const TRIES_MAX = 15;
const PAUSE_MS = 2_000;

async function receiptAddress(trip: string, triesLeft: number): Promise<string> {
  try {
    return location.origin + inCell((await get('/v1/driver/trips/{id}/receipt-link', { id: trip })).url);
  } catch (error) {
    const isMissing = error instanceof ApiError && error.reason === 'RECEIPT_NOT_FOUND';
    if (!isMissing) throw error;
    if (triesLeft === 0) throw new Error(t().late, { cause: error });
    await new Promise((done) => setTimeout(done, PAUSE_MS));
    return receiptAddress(trip, triesLeft - 1);
  }
}

export function Receipt({ trip }: { trip: string }) {
  const { isBusy, problem, run } = useAction();
  const [address, setAddress] = useState<string>();
  if (address) {
    return (
      <div class="address">
        <p>{t().scan}</p>
        <QrCode text={address} label={t().code} />
        <a class="button" href={address} target="_blank" rel="noreferrer">
          {t().open}
        </a>
      </div>
    );
  }
  return (
    <>
      {problem && <p role="alert">{problem}</p>}
      <button disabled={isBusy} onClick={() => run(() => receiptAddress(trip, TRIES_MAX).then(setAddress))}>
        {isBusy ? t().waiting : t().show}
      </button>
    </>
  );
}
