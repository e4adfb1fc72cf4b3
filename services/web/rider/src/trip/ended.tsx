/** What the rider sees after a trip: what it cost, the receipt, and a tip for the driver. */
import { open } from '../../../shared/src/page/address';
import { placeTitle, type ChosenPlace } from '../../../shared/src/places/chosen-place';
import { cities, type City, type Place } from '../../../shared/src/gateway/cities';
import { lazy } from '../../../shared/src/page/lazy';
import { lineName } from '../../../shared/src/trip/line-names';
import { amount } from '../../../shared/src/locale/local';
import { ObjectionTo } from '../../../shared/src/trip/objection';
import { rideMarks, useRoute } from '../../../shared/src/places/route';
import { Screen } from '../../../shared/src/page/screen';
import { Notices } from './notices';
import { Receipt, Tip } from './after';
import { named, plan } from '../order/plan';
import { Rating } from './rating';
import type { NamedPlace } from '../places/recent';
import { dismiss, type Trip } from './rides';
import { Switcher } from './switcher';
import { t } from '../texts';

export const Block = lazy(async () => (await import('../../../shared/src/trip/block')).Block);
const Conversation = lazy(async () => (await import('../../../shared/src/trip/conversation')).Conversation);

export function EndedTrip({ city, trip }: { city: City; trip: Trip }) {
  const { pickup, stops, dropoff, billing } = trip;
  const isCompleted = trip.state === 'COMPLETED';
  const { line, show } = useRoute(city.id, pickup, dropoff, stops);
  const fee = trip.cancellation?.fee;
  const hasFee = (fee?.amount_minor ?? 0) > 0;
  const wantsOther = isUnserved(trip) && !!pickup;
  const close = () => dismiss(trip);
  const again = async () => {
    const [from, to, between] = await Promise.all([
      asChosen(city, pickup!, trip.pickup_place),
      dropoff ? asChosen(city, dropoff, trip.dropoff_place) : undefined,
      Promise.all(stops.map(async (stop) => Object.assign(await asChosen(city, stop, stop.place), { wait_s: stop.wait_s }))),
    ]);
    close();
    plan.value = {
      from,
      to,
      stops: between,
      isOpen: !to,
      isAnother: true,
      product: trip.product,
      note: trip.note_to_driver ?? undefined,
      passenger: trip.passenger ?? undefined,
      passengers: trip.passengers ?? undefined,
      luggage: trip.luggage,
      // A trip does not have the code of its voucher.
      business: billing && !billing.voucher ? { name: t().ACCOUNT, payer: { customer: billing.customer }, details: { fields: billing.fields, ...(billing.cost_centre && { cost_centre: billing.cost_centre }) } } : undefined,
    };
    open('/ride/order');
  };
  return (
    <Screen label={t().tripOver} map={{ city, marks: rideMarks(trip, line), line, show }}>
      <Notices />
      <Switcher shown={trip} />
      <h1 aria-live="polite">{isCompleted ? (trip.passenger ? t().hasArrived(trip.passenger.name) : t().thanks) : endedText(trip)}</h1>
      {isCompleted ? (
        <>
          <p class="total">{amount(trip.charge ?? trip.fare)}</p>
          {trip.payment_method === 'CASH' && <h2>{t().payDriver(amount(trip.charge))}</h2>}
          <Included trip={trip} />
          <Rating trip={trip} />
          <Tip trip={trip} />
          <Conversation trip={trip.id} me="rider" name={trip.driver_profile?.first_name} />
        </>
      ) : (
        <p>{hasFee ? t().cancelledFee(amount(fee)) : whatNow(trip)}</p>
      )}
      {(isCompleted || hasFee) && (billing ? <p>{t().onAccount}</p> : <Receipt trip={trip} />)}
      {hasFee && <ObjectionTo trip={trip.id} />}
      {trip.driver && <Block trip={trip.id} me="rider" />}
      <div class="action">
        {wantsOther && (
          <button class="main" onClick={() => void again()}>
            {t().searchAgain}
          </button>
        )}
        <button class={wantsOther ? '' : 'main'} onClick={close}>
          {t().done}
        </button>
      </div>
    </Screen>
  );
}

/** A point of a trip as the rider had chosen it. */
async function asChosen(city: City, { lat, lon }: Place, place: ChosenPlace | null): Promise<NamedPlace> {
  const name = placeTitle(place);
  return { ...(name ? { lat, lon, name, area: place?.address ?? undefined } : await named(city, { lat, lon }, t().pointOnMap)), chosen: place ?? undefined };
}

/** Why the price is another one than before the ride. */
export function Included({ trip: { city, waiting_fee: waiting, extras, rounding } }: { trip: Trip }) {
  const lines = cities.value?.find((one) => one.id === city)?.price_lines;
  return (
    <>
      {!!waiting?.amount_minor && <p class="hint">{t().waited(amount(waiting))}</p>}
      {extras.length > 0 && <p class="hint">{t().extras(extras.map((extra) => `${lineName(lines, extra.label)} ${amount(extra.amount)}`).join(', '))}</p>}
      {!!rounding?.amount_minor && <p class="hint">{t().rounded(amount(rounding))}</p>}
    </>
  );
}

/** The rider still wants to go somewhere. */
function isUnserved({ state, cancellation }: Trip): boolean {
  return state === 'EXPIRED' || cancellation?.reason === 'PAYMENT_DECLINED';
}

function whatNow(trip: Trip): string {
  if (trip.state === 'EXPIRED') return t().noDriverHint;
  return isUnserved(trip) ? t().declinedHint : t().nothingToPay;
}

/** Why a trip ended without a ride. */
export function endedText({ state, cancellation }: Trip): string {
  if (state === 'EXPIRED') return t().noDriver;
  if (cancellation?.reason === 'PAYMENT_DECLINED') return t().declined;
  if (cancellation?.reason === 'NOT_CALLED') return t().notCalled;
  if (cancellation?.reason === 'UNCONFIRMED') return t().unconfirmed;
  if (cancellation?.reason === 'NO_SHOW') return t().noShow;
  return cancellation?.by === 'RIDER' ? t().youCancelled : t().cancelled;
}
