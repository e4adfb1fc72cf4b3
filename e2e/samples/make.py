"""Makes the sample of a release: python3 make.py BINARIES SAMPLE.tar.gz

BINARIES is target/debug in a built checkout of that release. README.md describes the result.
"""

import json
import shutil
import subprocess
import sys
import tarfile
import tempfile
from datetime import UTC, datetime, timedelta
from pathlib import Path

import town
from city import City, running
from release import Release
from rides import Rides

# The city's clock. Any time in the past will do, because the test continues from the sample's time.
FIRST_DAY = datetime(2026, 6, 1, 8, tzinfo=UTC)
# pg_restore cannot read the dumps of a newer version, and hexcab supports this one.
POSTGRES_VERSION = "15"
# The paths in a sample's files are those of a fleet's server.
SERVER_DIRECTORY = Path("/var/lib/hexcab")
DATABASES = "SELECT datname FROM pg_database WHERE NOT datistemplate AND datname <> 'postgres'"
ROLES = "SELECT rolname FROM pg_roles WHERE rolname !~ '^pg_' AND rolname <> current_user"


def query(server: str, statement: str) -> list[str]:
    command = ["psql", "--no-psqlrc", "-At", f"{server}postgres", "-c", statement]
    return subprocess.check_output(command, text=True).split()


def dump(release: Release, cluster: Path, folder: Path) -> list[str]:
    """Dumps every database of a stopped city. Returns the roles that the dumps name."""
    version = (cluster / "data/PG_VERSION").read_text().strip()
    if version != POSTGRES_VERSION:
        sys.exit(f"a sample needs PostgreSQL {POSTGRES_VERSION}, not {version}; put its programs first on the PATH")
    folder.mkdir()
    with release.start("postgres", "--dir", str(cluster), stdout=subprocess.PIPE) as postgres:
        assert postgres.stdout
        server = postgres.stdout.readline().strip()
        for database in query(server, DATABASES):
            # The archive compresses all dumps together, which is much smaller.
            options = ["--format=custom", "--compress=0", f"--file={folder / database}.dump"]
            subprocess.run(["pg_dump", *options, server + database], check=True)
        return query(server, ROLES)


def without_owner(member: tarfile.TarInfo) -> tarfile.TarInfo:
    return member.replace(uid=0, gid=0, uname="", gname="", deep=False)


def as_file_name(directory: Path) -> str:
    """A service names its copy of the rules after their directory."""
    return "%2F".join(directory.parts[1:])


def pack(root: Path, sample: Path) -> None:
    for name in ("postgres", "logs"):
        shutil.rmtree(root / "data" / name)
    for file in list((root / "data").rglob("*.toml")):
        file.write_text(file.read_text().replace(str(root), str(SERVER_DIRECTORY)))
        file.rename(file.with_name(file.name.replace(as_file_name(root), as_file_name(SERVER_DIRECTORY))))
    with tarfile.open(sample, "w:gz") as archive:
        for name in ("sample.json", "town", "data", "databases"):
            archive.add(root / name, name, filter=without_owner)


def make(release: Release, root: Path, sample: Path) -> None:
    town.create(release, root / "town")
    city = City(release, root)
    rides = Rides(city)
    with running(city, FIRST_DAY):
        rides.end_some()
    with running(city, FIRST_DAY + timedelta(days=1)):
        rides.leave_some_open()
        city.verify()
        responses = rides.read_back()
    description = {
        "city": town.ID,
        "time": (city.now() + timedelta(seconds=1)).isoformat(timespec="seconds"),
        "roles": dump(release, root / "data/postgres", root / "databases"),
        "open_rides": rides.open,
        "responses": responses,
    }
    (root / "sample.json").write_text(json.dumps(description, indent=1))
    pack(root, sample)


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    sample = Path(sys.argv[2])
    root = Path(tempfile.mkdtemp(prefix="hexcab-sample-")).resolve()
    # PostgreSQL runs as another user if this is root.
    root.chmod(0o711)
    print(f"the city runs in {root}, which stays after a failure", flush=True)
    make(Release(Path(sys.argv[1]).resolve()), root, sample)
    shutil.rmtree(root)
    print(f"wrote {sample}: {sample.stat().st_size // 1000} kB")


if __name__ == "__main__":
    main()
