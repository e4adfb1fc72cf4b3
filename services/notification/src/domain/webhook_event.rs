//! The events to which a webhook can subscribe.

use hexcab_types::text_enum;

text_enum! {
    pub enum WebhookEvent {
        /// The rider requested a trip for now.
        Requested = "trip.requested",
        /// The rider booked a trip ahead.
        Scheduled = "trip.scheduled",
        /// The search for the driver of a booked trip began.
        Activated = "trip.activated",
        /// A driver promised to drive a booked trip.
        Promised = "trip.promised",
        PromiseConfirmed = "trip.promise_confirmed",
        /// The driver will not drive the booked trip.
        PromiseEnded = "trip.promise_ended",
        /// The rider and the driver of a booked trip were reminded.
        PickupReminded = "trip.pickup_reminded",
        /// The booked trip has another pickup time.
        Moved = "trip.moved",
        /// The cars of another fleet serve the trip.
        HandedOver = "trip.handed_over",
        OfferMade = "trip.offer_made",
        OfferAccepted = "trip.offer_accepted",
        OfferDeclined = "trip.offer_declined",
        /// The driver did not answer in time.
        OfferExpired = "trip.offer_expired",
        /// An exchange gave the trip to another driver.
        Exchanged = "trip.exchanged",
        /// The driver gave the trip back or lost it.
        Released = "trip.released",
        DriverArrived = "trip.driver_arrived",
        Started = "trip.started",
        /// The trip has another destination and price.
        DestinationChanged = "trip.destination_changed",
        /// Somebody was told which car comes, so no exchange takes the trip from its driver.
        DriverKept = "trip.driver_kept",
        /// The booked ride goes on, although its rider has not confirmed the hold for their bank.
        PaymentUnconfirmed = "trip.payment_unconfirmed",
        /// It is paid in the car instead.
        PaymentMethodChanged = "trip.payment_method_changed",
        Completed = "trip.completed",
        Cancelled = "trip.cancelled",
        /// Nobody took the trip.
        Expired = "trip.expired",
        /// An operator corrected the order.
        Edited = "trip.edited",
        /// The pickup time has passed during an outage, and the trip waits for an operator.
        Overdue = "trip.overdue",
        /// The car is at a stop.
        StopReached = "trip.stop_reached",
        StopLeft = "trip.stop_left",
        /// The trip comes from a backup, and can have ended since.
        Doubted = "trip.doubted",
    }
}
