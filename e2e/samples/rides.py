"""What happens in a sample: rides in every state, with their payments, a debt and an invoice."""

import time
from dataclasses import dataclass
from datetime import timedelta

import town
from city import PING_INTERVAL_S, City, Driver, Json, User, eventually

PICKUP = town.crossing(2, 1)
DROPOFF = town.crossing(4, 4)
ROUTE = {"city": town.ID, "pickup": PICKUP, "dropoff": DROPOFF}
# A number that is reserved for fiction.
CALLER = "+493023125001"


def money(amount_minor: int) -> Json:
    return {"amount_minor": amount_minor, "currency": town.CURRENCY}


@dataclass
class Ride:
    # The rider, or the operator who has ordered for a caller.
    customer: User
    order: Json
    driver: Driver

    @property
    def path(self) -> str:
        return f"/v1/trips/{self.order['id']}"

    @property
    def office_path(self) -> str:
        return f"/v1/operator/trips/{self.order['id']}"

    def wait_for_offer(self) -> Json:
        self.driver.go_online()
        return dict(eventually("an offer", lambda: self.driver.get("/v1/driver/current")["offer"]))

    def accept(self) -> None:
        self.driver.post(f"{self.path}/accept", epoch=self.wait_for_offer()["epoch"])
        self.driver.status = "en_route"

    def arrive(self) -> None:
        self.accept()
        self.driver.post(f"{self.path}/arrive", position=PICKUP)

    def start(self) -> None:
        self.arrive()
        self.driver.post(f"{self.path}/start", code=self.order.get("start_code") or "")
        self.driver.status = "on_trip"

    def complete(self) -> None:
        self.start()
        self.driver.post(f"{self.path}/complete", position=DROPOFF)
        self.driver.go_offline()


class Rides:
    def __init__(self, city: City) -> None:
        self.city = city
        self.office = User(city, "operator")
        self.open: list[Json] = []
        self.reads: list[tuple[User, str]] = []
        self.unserved: list[Ride] = []

    def end_some(self) -> None:
        """The first day."""
        self.pay_by_card()
        self.pay_cash()
        self.cancel_with_debt()
        if self.city.release.has_invoices:
            self.invoice()
        cancelled = self.order()
        cancelled.customer.post(f"{cancelled.path}/cancel", reason="changed_mind")
        self.wait_for_payment(cancelled, "VOIDED")
        self.unserved.append(self.order())
        self.wait_for_payment(self.unserved[0], "HELD")

    def leave_some_open(self) -> None:
        """The second day. Only one driver is available at a time, so each gets the intended trip."""
        for ride in self.unserved:
            ride.customer.wait_for_state(ride.path, "EXPIRED")
            self.wait_for_payment(ride, "VOIDED")
        if self.city.release.has_open_orders:
            self.drive_without_destination()
        for step in (Ride.start, Ride.arrive, Ride.accept, Ride.wait_for_offer):
            ride = self.order()
            step(ride)
            self.leave_open(ride)
        self.leave_open(self.order())
        self.leave_open(self.order(pickup_at=(self.city.now() + timedelta(hours=3)).isoformat(timespec="seconds")))

    def read_back(self) -> list[Json]:
        return [{"role": user.role, "user": user.id, "path": path, "body": user.get(path)} for user, path in self.reads]

    def order(self, route: Json = ROUTE, **details: object) -> Ride:
        rider = User(self.city, "rider")
        quote = rider.post("/v1/quotes", **route)
        order = rider.post("/v1/trips", quote_token=quote["token"], **details)
        ride = Ride(rider, order, Driver(self.city, position=PICKUP))
        self.reads += [(rider, ride.path), (self.office, ride.office_path)]
        return ride

    def leave_open(self, ride: Ride) -> None:
        if ride.order["state"] != "SCHEDULED":
            self.wait_for_payment(ride, "HELD")
        trip = ride.customer.get(ride.path)
        users = {"rider": ride.customer.id, "driver": ride.driver.id or None}
        self.open.append({"trip": trip["id"], "state": trip["state"], "pickup_at": trip.get("pickup_at")} | users)

    def wait_for_payment(self, ride: Ride, state: str) -> None:
        path = f"{ride.office_path}/payment"
        self.office.wait_for_state(path, state)
        if (self.office, path) not in self.reads:
            self.reads.append((self.office, path))

    def pay_by_card(self) -> None:
        ride = self.order()
        ride.complete()
        self.wait_for_payment(ride, "CAPTURED")
        ride.customer.post(f"{ride.path}/tip", amount=money(200))
        self.office.post(f"{ride.office_path}/refund", amount=money(150), reason="detour")
        self.wait_for_payment(ride, "PARTLY_REFUNDED")
        payout = self.office.post("/v1/operator/payouts", currency=town.CURRENCY)
        self.reads += [(self.office, f"/v1/operator/payouts/{payout['id']}"), (ride.driver, "/v1/driver/statement")]
        if self.city.release.has_receipts:
            self.reads.append((ride.customer, f"{ride.path}/receipt"))

    def pay_cash(self) -> None:
        """The driver owes the fleet its share."""
        ride = self.order(payment_method="cash")
        ride.complete()
        self.wait_for_payment(ride, "CASH_COLLECTED")
        self.reads.append((ride.driver, "/v1/driver/statement"))

    def cancel_with_debt(self) -> None:
        """The rider owes the fee, because a cash trip has no hold."""
        ride = self.order(payment_method="cash")
        ride.arrive()
        # The fee is waived unless the track shows the car at the pickup.
        time.sleep(4 * PING_INTERVAL_S)
        ride.customer.post(f"{ride.path}/cancel", reason="changed_mind")
        ride.driver.go_offline()
        self.wait_for_payment(ride, "OWED")
        if self.city.release.has_debts:
            self.reads.append((ride.customer, "/v1/debts"))

    def invoice(self) -> None:
        address = {"street": "2 Park Lane", "post_code": "12345", "town": "Sampleton", "country": "DE"}
        customer = self.office.post("/v1/operator/customers", city=town.ID, title="Park Clinic", address=address)
        caller = {"phone": CALLER, "billing": {"customer": customer["id"]}}
        quote = self.office.post("/v1/operator/quotes", **caller, **ROUTE)
        order = self.office.post("/v1/operator/trips", quote_token=quote["token"], **caller)
        ride = Ride(self.office, order, Driver(self.city, position=PICKUP))
        ride.complete()
        self.wait_for_payment(ride, "BILLED")
        account = f"/v1/operator/customers/{customer['id']}"
        invoice = self.office.post(f"{account}/invoices")
        paths = [ride.office_path, account, f"{account}/balance", f"/v1/operator/invoices/{invoice['id']}"]
        self.reads += [(self.office, path) for path in paths]

    def drive_without_destination(self) -> None:
        """The ride stays in progress. Its price depends on its track, which has the first 200 m."""
        ride = self.order({"city": town.ID, "pickup": PICKUP})
        ride.start()
        for step in range(1, 10):
            time.sleep(PING_INTERVAL_S)
            ride.driver.position = town.crossing(2, 1 + step * 0.02)
        self.leave_open(ride)
