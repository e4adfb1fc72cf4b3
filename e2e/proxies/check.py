"""Opens each kind of stream through each proxy, leaves it quiet, and then kills the gateway."""

import asyncio
import json
import os
import re
import subprocess
import sys
import time
import urllib.request
import uuid
from collections.abc import Coroutine
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import proxies
import streams

# The ends after which docs/api/README.md tells a client to reconnect.
LOST_GATEWAY = {"Unknown", "Internal", "Unavailable", "no close frame"}
END_LIMIT_S = 60
POSITION_EVERY_S = 4
HEARTBEAT_EVERY_S = 30
RIDE = {"city": "sf", "pickup": {"lat": 37.7130, "lon": -122.4080}, "dropoff": {"lat": 37.7950, "lon": -122.3950}}


def post(url: str, token: str = "", body: Any = None) -> Any:
    headers = {"authorization": f"Bearer {token}", "content-type": "application/json", "idempotency-key": str(uuid.uuid4())}
    with urllib.request.urlopen(urllib.request.Request(url, json.dumps(body).encode(), headers), timeout=60) as response:
        return json.loads(response.read() or "null")


def now_ms() -> int:
    """A clock at the speed 1 is `REAL_MS,CITY_MS,1`."""
    clock = os.environ["CLOCK"]
    real_ms, city_ms, _ = clock.split(",") if "," in clock else (0, 0, 1)
    return int(time.time() * 1_000) + int(city_ms) - int(real_ms)


def book_for_tomorrow(rider: str) -> str:
    gateway = os.environ["GATEWAY"]
    pickup_at = datetime.fromtimestamp(now_ms() // 1_000 + 86_400, UTC).isoformat()
    quote = post(f"{gateway}/v1/quotes", rider, RIDE | {"pickup_at": pickup_at})
    return post(f"{gateway}/v1/trips", rider, {"quote_token": quote["token"]})["id"]


def position() -> Any:
    ping = {"position": {"lat_e7": 377_800_000, "lon_e7": -1_225_000_000}, "record_time_ms": now_ms(), "status": "DRIVER_STATUS_AVAILABLE"}
    return {"ping": ping}


def clients(proxy: proxies.Proxy, hexcab: str, city: Path) -> dict[str, Coroutine[Any, Any, str]]:
    """Each proxy has users of its own."""
    signed_in = subprocess.check_output([hexcab, "env", "--dir", city], text=True)
    tokens = dict(re.findall(r"(\w+)_TOKEN='?([^'\s]+)", signed_in))
    trip = book_for_tomorrow(tokens["RIDER"])
    signed_in = subprocess.check_output([hexcab, "env", "--dir", city], text=True)
    offline_driver = dict(re.findall(r"(\w+)_TOKEN='?([^'\s]+)", signed_in))["DRIVER"]
    return {
        "gRPC session": streams.grpc(proxy.grpc_port, "DriverAppService/OpenSession", tokens["DRIVER"], position, every_s=POSITION_EVERY_S),
        "gRPC session without positions": streams.grpc(
            proxy.grpc_port, "DriverAppService/OpenSession", offline_driver, lambda: {"heartbeat": {}}, every_s=HEARTBEAT_EVERY_S
        ),
        "gRPC watch": streams.grpc(proxy.grpc_port, "RiderAppService/WatchTrip", tokens["RIDER"], lambda: {"name": f"trips/{trip}"}, every_s=None),
        "rider's WebSocket": streams.websocket(proxy.rest_port, "/v1/rider/ws", tokens["RIDER"]),
        "driver's WebSocket": streams.websocket(proxy.rest_port, "/v1/driver/ws?city=sf", tokens["DRIVER"]),
        "live map": streams.websocket(proxy.rest_port, "/v1/operator/live?city=sf", tokens["OPERATOR"]),
    }


async def main(hexcab: str, city: Path, seconds: int) -> None:
    rest = os.environ["GATEWAY"].removeprefix("http://")
    started = [proxies.start(name, city, rest, os.environ["GATEWAY_GRPC"]) for name in ["nginx", "caddy"]]
    try:
        tasks = {}
        for proxy in started:
            while not proxy.accepts_connections():
                if proxy.process.poll() is not None:
                    raise SystemExit((city / f"logs/{proxy.name}.log").read_text())
                await asyncio.sleep(0.2)
            tasks |= {f"{kind} behind {proxy.name}": asyncio.create_task(client) for kind, client in clients(proxy, hexcab, city).items()}
        print(f"{len(tasks)} streams must stay open for {seconds} s")
        began = time.monotonic()
        await asyncio.wait(tasks.values(), timeout=seconds, return_when=asyncio.FIRST_COMPLETED)
        for name, task in tasks.items():
            if task.done():
                raise SystemExit(f"the {name} has ended after {time.monotonic() - began:.0f} s: {task.result()}")

        post(json.loads((city / "city.json").read_text())["control"] + "/services/gateway/kill")
        for name, task in tasks.items():
            end = await asyncio.wait_for(task, END_LIMIT_S)
            print(f"a killed gateway ends the {name}: {end}")
            if end not in LOST_GATEWAY:
                raise SystemExit("a client does not reconnect after this end")
        print("proxies-test passed")
    finally:
        for proxy in started:
            proxy.process.terminate()
            proxy.process.wait()


if __name__ == "__main__":
    asyncio.run(main(sys.argv[1], Path(sys.argv[2]), int(sys.argv[3])))
