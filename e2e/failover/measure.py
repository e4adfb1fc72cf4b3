"""Replaces each service of a running city by two replicas, silences them in turn, and prints the times to an offer."""

import asyncio
import http.client
import json
import os
import sys
import time
import urllib.request
import uuid
from pathlib import Path
from typing import Any

from replicas import Pair

SERVICES = ["gateway", "trip", "dispatch", "location", "pricing", "payment", "identity", "notification"]
# Each replica is silenced twice, so also while it has the relay or the city.
ROUNDS = 4
# A silence lasts until the other replica has taken over everything. The pause lets the consumer groups form again.
SILENCE_MIN_S = 9
PAUSE_S = 7
OFFER_LIMIT_S = 120
PICKUP = {"lat": 37.7130, "lon": -122.4080}
DROPOFF = {"lat": 37.7950, "lon": -122.3950}


async def send(url: str, token: str = "", body: Any = None) -> Any:
    """Retries with the same idempotency key, as the apps do."""
    headers = {"authorization": f"Bearer {token}", "content-type": "application/json", "idempotency-key": str(uuid.uuid4())}
    request = urllib.request.Request(url, None if body is None else json.dumps(body).encode(), headers)
    while True:
        try:
            return await asyncio.to_thread(lambda: json.loads(urllib.request.urlopen(request, timeout=5).read() or "null"))
        except (OSError, http.client.HTTPException) as error:
            if getattr(error, "code", 500) < 500 and getattr(error, "headers", {}).get("retry-after") is None:
                raise
            await asyncio.sleep(0.2)


async def stay_online(gateway: str, clock_offset_ms: int) -> None:
    while True:
        ping = PICKUP | {"status": "available", "recorded_at_ms": int(time.time() * 1_000) + clock_offset_ms}
        await send(f"{gateway}/v1/driver/pings", os.environ["DRIVER_TOKEN"], {"city": "sf", "pings": [ping]})
        await asyncio.sleep(1)


async def seconds_to_offer(gateway: str) -> float:
    """From the question for a price."""
    rider, driver = os.environ["RIDER_TOKEN"], os.environ["DRIVER_TOKEN"]
    began = time.monotonic()
    async with asyncio.timeout(OFFER_LIMIT_S):
        quote = await send(f"{gateway}/v1/quotes", rider, {"city": "sf", "pickup": PICKUP, "dropoff": DROPOFF})
        trip = await send(f"{gateway}/v1/trips", rider, {"quote_token": quote["token"]})
        while ((await send(f"{gateway}/v1/driver/current", driver)).get("offer") or {}).get("trip") != trip["id"]:
            await asyncio.sleep(0.1)
    seconds = time.monotonic() - began
    await send(f"{gateway}/v1/trips/{trip['id']}/cancel", rider, {"reason": "changed_mind"})
    return seconds


async def take_over(control: str) -> dict[str, Pair]:
    """Ends the city's own processes, and keeps their settings."""
    pairs = {}
    for service in (await send(f"{control}/status"))["services"]:
        if service["name"] in SERVICES:
            lines = Path(f"/proc/{service['pid']}/environ").read_text().split("\0")
            pairs[service["name"]] = Pair(service["name"], dict(line.split("=", 1) for line in lines if line))
            await send(f"{control}/services/{service['name']}/away", body={})
    return pairs


def print_row(name: str, seconds: list[float]) -> None:
    print(f"| {name} | {min(seconds):.1f} s | {max(seconds):.1f} s |")


async def main(hexcab: str, city: Path, services: list[str]) -> None:
    if unknown := set(services) - set(SERVICES):
        raise SystemExit(f"there is no service {unknown.pop()}; use {', '.join(SERVICES)}")
    described = json.loads((city / "city.json").read_text())
    # A clock at the speed 1 is `REAL_MS,CITY_MS,1`.
    real_ms, city_ms, _ = described["clock"].split(",") if "," in described["clock"] else (0, 0, 1)
    pairs = await take_over(described["control"])
    gateway = pairs["gateway"].url
    try:
        await asyncio.gather(*(pair.start(hexcab, city, pairs) for pair in pairs.values()))
        async with asyncio.TaskGroup() as tasks:
            driver = tasks.create_task(stay_online(gateway, int(city_ms) - int(real_ms)))
            await asyncio.sleep(PAUSE_S)
            await seconds_to_offer(gateway)
            print("| silent replica | shortest | longest |\n|---|---:|---:|")
            print_row("none", [await seconds_to_offer(gateway) for _ in range(ROUNDS)])
            for service in services:
                seconds = []
                for _ in range(ROUNDS):
                    async with pairs[service].silenced():
                        seconds.append(await seconds_to_offer(gateway))
                        await asyncio.sleep(SILENCE_MIN_S - seconds[-1])
                    await asyncio.sleep(PAUSE_S)
                print_row(service, seconds)
            driver.cancel()
    finally:
        for pair in pairs.values():
            pair.kill()


if __name__ == "__main__":
    asyncio.run(main(sys.argv[1], Path(sys.argv[2]), sys.argv[3:] or SERVICES))
