"""A built checkout of the release whose sample is made."""

import os
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path


class Release:
    def __init__(self, binaries: Path) -> None:
        self.program = binaries / "hexcab"
        files = (binaries / "../../proto/hexcab").rglob("*.proto")
        protos = "".join(file.read_text() for file in files)
        self.has_debts = "service DebtService" in protos
        self.has_receipts = "service ReceiptService" in protos
        self.has_invoices = "service InvoiceService" in protos
        self.has_open_orders = "without a destination" in protos
        # The user's settings must not change the sample.
        self.environment = {name: value for name, value in os.environ.items() if not name.startswith(("HEXCAB_", "OTEL_"))}

    def run(self, *arguments: str) -> None:
        ended = subprocess.run([self.program, *arguments], env=self.environment, capture_output=True, text=True)
        if ended.returncode:
            sys.exit(f"{ended.stdout}{ended.stderr}hexcab {arguments[0]} has failed")

    @contextmanager
    def start(self, *arguments: str, stdout: int = subprocess.DEVNULL) -> Iterator[subprocess.Popen[str]]:
        """Runs a command until the block ends, and then waits until it has stopped."""
        with subprocess.Popen([self.program, *arguments], env=self.environment, stdout=stdout, text=True) as process:
            try:
                yield process
            finally:
                process.terminate()
