"""Gives OSRM the pickups and candidates that the example `road_time` has written: peer.py MAP QUERIES."""

import re
import subprocess
import sys
import time
from pathlib import Path

import osrm

ROUNDS = 3


def prepare(extract: str) -> str:
    """Builds a contraction hierarchy beside the extract, which is OSRM's faster method for tables."""
    base = re.sub(r"(\.osm)?(\.pbf)?$", "", extract) + ".osrm"
    profile = Path(osrm.__file__).parent / "share/profiles/car.lua"
    for step in (["extract", "--profile", str(profile), extract], ["contract", base]):
        subprocess.run([sys.executable, "-m", "osrm", *step, "--verbosity", "ERROR"], check=True)
    return base


def read_query(line: str) -> osrm.TableParameters:
    points = [tuple(map(float, pair.split(","))) for pair in line.split()]
    return osrm.TableParameters(coordinates=points, sources=list(range(1, len(points))), destinations=[0], generate_hints=False)


def measure_ms(router: osrm.OSRM, queries: list[osrm.TableParameters]) -> float:
    start = time.perf_counter()
    for query in queries:
        router.Table(query)
    return (time.perf_counter() - start) * 1000


def main() -> None:
    queries = [read_query(line) for line in Path(sys.argv[2]).read_text().splitlines()]
    router = osrm.OSRM(storage_config=prepare(sys.argv[1]), algorithm="CH", use_shared_memory=False)
    print(f"OSRM, the same pickups and candidates: {min(measure_ms(router, queries) for _ in range(ROUNDS)):.1f}ms")


if __name__ == "__main__":
    main()
