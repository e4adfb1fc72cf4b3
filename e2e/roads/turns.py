"""Compares the turns of random routes with OSRM's: turns.py HEXCAB CITY_DIR MAP.

It starts the city, and asks for routes over REST. Only routes on which both take the same streets count.
"""

import csv
import gzip
import json
import math
import random
import subprocess
import sys
import tempfile
import time
import tomllib
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from urllib.error import HTTPError
from urllib.request import Request, urlopen

import osrm

from peer import prepare

ROUTES = 200
ATTEMPTS_MAX = 5_000
SEED = 2027
START_TIMEOUT_S = 600
# At a junction itself, two routers begin on different streets.
OFFSET_MAX_DEG = 0.0003
# OSRM rounds coordinates to about 10 cm.
SAME_POINT_M = 0.5
SAME_TURN_M = 25
METRES_PER_DEGREE = 111_195
ROUNDABOUTS = {"roundabout", "rotary", "roundabout turn"}
WITHOUT_ACTION = {"depart", "arrive", "new name", "notification", "exit roundabout", "exit rotary"}

Point = tuple[float, float]  # longitude, latitude


@dataclass
class Turn:
    at: Point
    action: str  # a side, `uturn` or an exit


@dataclass
class Route:
    line: list[Point]
    turns: list[Turn]

    def add(self, at: Point, kind: str, modifier: str, exit_number: int) -> None:
        """Only what asks something of the driver is a turn."""
        if kind in ROUNDABOUTS:
            self.turns.append(Turn(at, f"exit {exit_number}"))
        elif kind not in WITHOUT_ACTION and modifier != "straight":
            self.turns.append(Turn(at, modifier.split()[-1]))


def distance_m(one: Point, other: Point) -> float:
    return METRES_PER_DEGREE * math.hypot((one[0] - other[0]) * math.cos(math.radians(one[1])), one[1] - other[1])


@contextmanager
def running_city(hexcab: str, city: Path) -> Iterator[dict[str, str]]:
    """Yields the addresses and tokens that `hexcab env` prints."""
    with tempfile.TemporaryDirectory() as scratch:
        state = ["--dir", f"{scratch}/run"]
        command = [hexcab, "up", "--city", city, "--speed", "1", "--no-fsync", *state]
        process = subprocess.Popen(command, stdout=subprocess.DEVNULL)
        try:
            deadline = time.monotonic() + START_TIMEOUT_S
            while (env := subprocess.run([hexcab, "env", *state], capture_output=True, text=True)).returncode != 0:
                if process.poll() is not None or time.monotonic() > deadline:
                    sys.exit("the city did not start")
                time.sleep(1)
            yield dict(line.split("=", 1) for line in env.stdout.splitlines() if "=" in line)
        finally:
            process.terminate()
            process.wait()


def get(settings: dict[str, str], path: str) -> dict | None:
    """Returns None if there is no route."""
    request = Request(settings["GATEWAY"] + path, headers={"authorization": f"Bearer {settings['RIDER_TOKEN']}"})
    while True:
        try:
            with urlopen(request) as response:
                return json.load(response)
        except HTTPError as error:
            if error.code == 429:
                time.sleep(float(error.headers["retry-after"]))
            elif json.load(error)["reason"] == "NO_ROUTE":
                return None
            else:
                raise


def own_route(settings: dict[str, str], city_id: str, start: Point, end: Point) -> Route | None:
    found = get(settings, f"/v1/route?city={city_id}&from={start[1]},{start[0]}&to={end[1]},{end[0]}&turns=true")
    if not found or not found["turns"]:
        return None
    route = Route([(point["lon"], point["lat"]) for point in found["line"]], [])
    for turn in found["turns"]:
        route.add(route.line[turn["line_index"]], turn["kind"], turn.get("modifier", ""), turn.get("exit", 0))
    return route


def peer_route(router: osrm.OSRM, start: Point, end: Point) -> Route | None:
    try:
        found = router.Route(osrm.RouteParameters(coordinates=[start, end], steps=True, geometries="geojson", overview="full"))
    except RuntimeError:
        return None
    best = found["routes"][0]
    route = Route([tuple(point) for point in best["geometry"]["coordinates"]], [])
    for step in best["legs"][0]["steps"]:
        fields = {name: step["maneuver"][name] for name in step["maneuver"]}
        route.add(tuple(fields["location"]), fields["type"], fields.get("modifier", ""), int(fields.get("exit", 0)))
    return route


def take_same_streets(own: Route, peer: Route) -> bool:
    def without_repeats(line: list[Point]) -> list[Point]:
        return line[:1] + [point for before, point in zip(line, line[1:]) if distance_m(before, point) > SAME_POINT_M]

    one, other = without_repeats(own.line), without_repeats(peer.line)
    return len(one) == len(other) and all(distance_m(*pair) <= SAME_POINT_M for pair in zip(one, other))


def count_found(own: Route, peer: Route) -> int:
    """Each of our turns stands for at most one of OSRM's."""
    unused = list(own.turns)
    for wanted in peer.turns:
        fitting = (turn for turn in unused if turn.action == wanted.action and distance_m(turn.at, wanted.at) <= SAME_TURN_M)
        if turn := next(fitting, None):
            unused.remove(turn)
    return len(own.turns) - len(unused)


def random_points(city: Path) -> Iterator[Point]:
    with gzip.open(city / "road-nodes.csv.gz", "rt") as file:
        junctions = [(float(row["lon"]), float(row["lat"])) for row in csv.DictReader(file)]
    generator = random.Random(SEED)
    while True:
        yield tuple(degrees + generator.uniform(-OFFSET_MAX_DEG, OFFSET_MAX_DEG) for degrees in generator.choice(junctions))


def main() -> None:
    hexcab, city, extract = sys.argv[1], Path(sys.argv[2]), sys.argv[3]
    city_id = tomllib.loads((city / "city.toml").read_text())["id"]
    router = osrm.OSRM(storage_config=prepare(extract), algorithm="CH", use_shared_memory=False)
    points = random_points(city)
    pairs = []
    with running_city(hexcab, city) as settings:
        for attempts in range(1, ATTEMPTS_MAX + 1):
            own = own_route(settings, city_id, next(points), next(points))
            peer = own and peer_route(router, own.line[0], own.line[-1])
            if peer and take_same_streets(own, peer):
                pairs.append((own, peer))
            if len(pairs) == ROUTES:
                break
    expected = sum(len(peer.turns) for _, peer in pairs)
    if expected == 0:
        sys.exit("no route with a turn takes the same streets in both routers")
    found = sum(count_found(own, peer) for own, peer in pairs)
    given = sum(len(own.turns) for own, _ in pairs)
    print(f"turns on the {len(pairs)} of {attempts} routes with the same streets: OSRM has {expected}")
    print(f"hexcab has {found / expected:.1%} of them, and {given / expected:.3f} times as many in all")


main()
