"""Two replicas of a service behind a balancer that chooses one for each connection, like a Kubernetes Service."""

import asyncio
import contextlib
import os
import signal
import socket
import subprocess
from collections.abc import AsyncIterator
from pathlib import Path


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as server:
        return server.getsockname()[1]


async def copy(source: asyncio.StreamReader, target: asyncio.StreamWriter) -> None:
    with contextlib.closing(target), contextlib.suppress(ConnectionError):
        while data := await source.read(65_536):
            target.write(data)


class Pair:
    def __init__(self, service: str, settings: dict[str, str]) -> None:
        self.service = service
        self.settings = settings
        self.port = free_port()
        self.url = f"http://127.0.0.1:{self.port}"
        self.ports = [free_port(), free_port()]
        self.processes: list[subprocess.Popen[bytes]] = []
        self.chosen = 0

    async def start(self, hexcab: str, city: Path, pairs: dict[str, "Pair"]) -> None:
        """Returns when both replicas are ready. They call other services through their balancers."""
        self.balancer = await asyncio.start_server(self.forward, "127.0.0.1", self.port)
        peers = {f"HEXCAB_PEERS__{name.upper()}": pair.url for name, pair in pairs.items()}
        listeners = {name: "127.0.0.1:0" for name in self.settings if name.endswith("__LISTEN")}
        balanced = "HEXCAB_HTTP__LISTEN" if self.service == "gateway" else "HEXCAB_SERVER__LISTEN"
        for number, port in enumerate(self.ports):
            ready = city / f"{self.service}-{number}.ready"
            settings = {name: peers.get(name, value) for name, value in self.settings.items()} | listeners
            settings |= {balanced: f"127.0.0.1:{port}", "HEXCAB_SERVER__READY_FILE": str(ready), "HEXCAB_EXIT_WITH_PARENT": str(os.getpid())}
            if self.service == "location":
                settings["HEXCAB_STORE__READ_THROUGH"] = "true"
            log = city / f"logs/{self.service}-{number}.log"
            with log.open("wb") as output:
                self.processes.append(subprocess.Popen([hexcab, "service", self.service], env=settings, stderr=output))
            while not ready.exists():
                if self.processes[-1].poll() is not None:
                    raise SystemExit(f"{self.service} has ended:\n{log.read_text()}")
                await asyncio.sleep(0.2)

    async def forward(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.closing(writer), contextlib.suppress(ConnectionError, asyncio.CancelledError):
            back, out = await asyncio.open_connection("127.0.0.1", self.ports[self.chosen])
            await asyncio.gather(copy(reader, out), copy(back, writer))

    @contextlib.asynccontextmanager
    async def silenced(self) -> AsyncIterator[None]:
        """Freezes the replica in use. Its connections stay open, and new ones reach the other."""
        process = self.processes[self.chosen]
        process.send_signal(signal.SIGSTOP)
        self.chosen = 1 - self.chosen
        try:
            yield
        finally:
            process.send_signal(signal.SIGCONT)

    def kill(self) -> None:
        for process in self.processes:
            process.kill()
            process.wait()
