"""Runs the release's city, and calls its REST API as riders, drivers and operators."""

import json
import threading
import time
import urllib.error
import urllib.request
import uuid
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from pathlib import Path
from typing import Any

import town
from release import Release

type Json = dict[str, Any]

TIMEOUT_S = 600
PAUSE_S = 0.5
PING_INTERVAL_S = 2
TRANSIENT_STATUSES = {408, 429, 502, 503, 504}
TRANSIENT_REASONS = {"CONTENDED", "REQUEST_IN_FLIGHT"}
PASSING_STATES = ("REQUESTED", "REQUIRES_HOLD", "UNKNOWN", "HELD", "CAPTURED", "AWAITS_CASH", "AWAITS_BILLING")


def eventually[T](expected: str, check: Callable[[], T | None]) -> T:
    deadline = time.monotonic() + TIMEOUT_S
    while not (result := check()):
        if time.monotonic() > deadline:
            raise TimeoutError(f"expected within {TIMEOUT_S} s: {expected}")
        time.sleep(PAUSE_S)
    return result


def send(url: str, body: Json | None = None, token: str = "") -> Json:
    """Sends a GET, or a POST if there is a body. Retries transient errors with the same key."""
    headers = {"Content-Type": "application/json", "Idempotency-Key": str(uuid.uuid4())}
    if token:
        headers["Authorization"] = f"Bearer {token}"
    request = urllib.request.Request(url, None if body is None else json.dumps(body).encode(), headers)

    def attempt() -> bytes | None:
        try:
            with urllib.request.urlopen(request, timeout=TIMEOUT_S) as response:
                return bytes(response.read())
        except urllib.error.HTTPError as error:
            problem = error.read().decode()
            if error.code in TRANSIENT_STATUSES or any(reason in problem for reason in TRANSIENT_REASONS):
                return None
            error.add_note(f"{url}: {problem}")
            raise

    return dict(json.loads(eventually(f"a response from {url}", attempt)))


class City:
    def __init__(self, release: Release, root: Path) -> None:
        self.release = release
        self.town = root / "town"
        self.data = root / "data"
        self.addresses: Json = {}
        self.online: list[Driver] = []
        self.clock_offset = timedelta()

    def now(self) -> datetime:
        return datetime.now().astimezone() + self.clock_offset

    def connect(self) -> None:
        self.addresses = json.loads((self.data / "city.json").read_text())
        status = send(f"{self.addresses['control']}/status")
        self.clock_offset = datetime.fromisoformat(status["now"]) - datetime.now().astimezone()

    def verify(self) -> None:
        self.release.run("verify", "--dir", str(self.data), "--settle", f"{TIMEOUT_S}s")


@contextmanager
def running(city: City, start: datetime) -> Iterator[None]:
    folders = ["--dir", str(city.data), "--city", str(city.town), "--data", str(city.town)]
    stopping = threading.Event()

    def send_pings() -> None:
        while not stopping.wait(PING_INTERVAL_S):
            for driver in list(city.online):
                driver.ping()

    with city.release.start("up", "--no-fsync", "--from", start.isoformat(), *folders) as launcher:
        eventually("the city has started", lambda: (city.data / "city.json").exists() or launcher.poll() is not None)
        assert launcher.poll() is None, f"the city has not started; {city.data}/logs says why"
        city.connect()
        phones = threading.Thread(target=send_pings)
        phones.start()
        try:
            yield
        finally:
            stopping.set()
            phones.join()


@dataclass
class User:
    city: City
    role: str
    id: str = ""

    def token(self) -> str:
        """The first call creates the user."""
        user = {"role": self.role} | ({"id": self.id} if self.id else {})
        signed_in = send(f"{self.city.addresses['sign_in']}/v1/tokens", user)
        self.id = signed_in["id"]
        return str(signed_in["token"])

    def get(self, path: str) -> Json:
        return send(self.city.addresses["gateway"] + path, token=self.token())

    def wait_for_state(self, path: str, state: str) -> None:
        def has_state() -> bool:
            try:
                current = self.get(path)["state"]
            except urllib.error.HTTPError as error:
                # A payment exists only once its service has the trip's event.
                if error.code == 404:
                    return False
                raise
            assert current in (state, *PASSING_STATES), f"{path} is {current} instead of {state}"
            return bool(current == state)

        eventually(f"{path} is {state}", has_state)

    def post(self, path: str, /, **body: object) -> Json:
        return send(self.city.addresses["gateway"] + path, body, self.token())


@dataclass
class Driver(User):
    role: str = "driver"
    position: town.Point = field(default_factory=dict)
    status: str = "available"

    def ping(self) -> None:
        recorded_at_ms = int(self.city.now().timestamp() * 1000)
        ping = self.position | {"recorded_at_ms": recorded_at_ms, "status": self.status}
        self.post("/v1/driver/pings", city=town.ID, pings=[ping])

    def go_online(self) -> None:
        self.ping()
        self.city.online.append(self)

    def go_offline(self) -> None:
        self.city.online.remove(self)
        self.status = "offline"
        self.ping()
