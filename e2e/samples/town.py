"""A made-up town: a grid of streets and a week of rides that the release imports, with the rules that it writes."""

import re
from datetime import UTC, datetime
from itertools import product
from pathlib import Path

from release import Release

type Point = dict[str, float]

ID = "sampleton"
CURRENCY = "EUR"
STREETS = 6
RECORDED_FROM_S = int(datetime(2026, 5, 4, tzinfo=UTC).timestamp())
# No deadline passes while a test runs, however slow its machine is.
RULES = {
    "quote_ttl_s": 1800,
    "offer_ttl_s": 1800,
    "request_ttl_s": 3600,
    "max_position_age_s": 60,
    "window_ms": 500,
    "free_cancellation_s": 0,
    "waiting_free_s": 3600,
    "tax": 700,
}
TRIP_RULES = {"cash": "true", "no_show_after_s": 3600, "stall_min_s": 3600}
COMPANY = """
[company]
name = "Sampleton Cabs"
address = ["1 Station Road", "12345 Sampleton"]
"""


def crossing(row: float, column: float) -> Point:
    """The streets are about 1,100 m apart."""
    return {"lat": round(51 + row * 0.01, 6), "lon": round(9 + column * 0.016, 6)}


def street_map() -> str:
    def node(row: int, column: int) -> int:
        return row * STREETS + column + 1

    def way(number: int, name: str, nodes: list[int]) -> str:
        references = "".join(f'<nd ref="{node}"/>' for node in nodes)
        return f'<way id="{number}">{references}<tag k="highway" v="tertiary"/><tag k="name" v="{name}"/></way>'

    lines = range(STREETS)
    nodes = ['<node id="{}" lat="{lat}" lon="{lon}"/>'.format(node(*at), **crossing(*at)) for at in product(lines, lines)]
    rows = [way(row + 1, f"Street {row + 1}", [node(row, column) for column in lines]) for row in lines]
    columns = [way(STREETS + column + 1, f"Avenue {column + 1}", [node(row, column) for row in lines]) for column in lines]
    return "\n".join(['<osm version="0.6">', *nodes, *rows, *columns, "</osm>"])


def recorded_rides() -> str:
    """A week in which one cab makes a ride every half hour."""
    rows = ["pickup_utc,dropoff_utc,pickup_lat,pickup_lon,dropoff_lat,dropoff_lon,cab"]
    for number in range(7 * 48):
        start = RECORDED_FROM_S + number * 1800
        ends = [*crossing(number % STREETS, 0).values(), *crossing(2, 4).values()]
        rows.append(",".join(map(str, [start, start + 600, *ends, "one"])))
    return "\n".join(rows)


def edit(rules: str, release: Release) -> str:
    for name, value in RULES.items():
        rules, count = re.subn(rf"(?m)^{name} = .*", f"{name} = {value}", rules)
        assert count == 1, f"the imported rules have {name} {count} times"
    for name, setting in TRIP_RULES.items():
        rules = re.sub(rf"(?m)^{name} = .*\n", "", rules).replace("\n[trip]\n", f"\n[trip]\n{name} = {setting}\n")
    return rules + COMPANY if release.has_receipts else rules


def create(release: Release, folder: Path) -> None:
    extract = folder.with_name(f"{ID}.osm")
    extract.write_text(street_map())
    rides = folder.with_name("rides.csv")
    rides.write_text(recorded_rides())
    place = ["--time-zone", "Europe/Berlin", "--currency", CURRENCY]
    release.run("city", "import", "--osm", str(extract), "--trips", str(rides), *place, "--out", str(folder))
    release.run("city", "build", "--city", str(folder), "--data", str(folder), "--out", str(folder / "profile"))
    rules = folder / "city.toml"
    rules.write_text(edit(rules.read_text(), release))
