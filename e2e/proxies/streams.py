"""Clients that keep a stream open, and return how it has ended."""

import asyncio
import base64
import contextlib
import json
import os
import re
from collections.abc import Callable
from typing import Any

PING, PONG, CLOSE = 9, 10, 8
FINAL = 0x80
MASKED = 0x80


async def websocket(port: int, path: str, token: str) -> str:
    """Sends nothing but the answers to pings, like a browser."""
    reader, writer = await asyncio.open_connection("127.0.0.1", port)
    key = base64.b64encode(os.urandom(16)).decode()
    writer.write(
        f"GET {path} HTTP/1.1\r\nHost: 127.0.0.1\r\nAuthorization: Bearer {token}\r\nUpgrade: websocket\r\n"
        f"Connection: Upgrade\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: {key}\r\n\r\n".encode()
    )
    with contextlib.closing(writer), contextlib.suppress(asyncio.IncompleteReadError, ConnectionError):
        status = (await reader.readuntil(b"\r\n\r\n")).decode().splitlines()[0]
        if " 101 " not in status:
            return status
        while True:
            first, length = await reader.readexactly(2)
            if length >= 126:
                length = int.from_bytes(await reader.readexactly(2 if length == 126 else 8))
            payload = await reader.readexactly(length)
            if first == FINAL | CLOSE:
                return f"closed with {int.from_bytes(payload[:2])} {payload[2:].decode()}"
            if first == FINAL | PING:
                writer.write(bytes([FINAL | PONG, MASKED | length, 0, 0, 0, 0]) + payload)
    return "no close frame"


async def grpc(port: int, method: str, token: str, message: Callable[[], Any], every_s: int | None) -> str:
    """Sends `message` once, or at this interval."""
    process = await asyncio.create_subprocess_exec(
        *["grpcurl", "-plaintext", "-H", f"authorization: Bearer {token}", "-d", "@", f"127.0.0.1:{port}", f"hexcab.gateway.v1.{method}"],
        stdin=asyncio.subprocess.PIPE,
        stdout=asyncio.subprocess.DEVNULL,
        stderr=asyncio.subprocess.PIPE,
    )
    assert process.stdin and process.stderr
    ended = asyncio.create_task(process.stderr.read())
    try:
        while not ended.done():
            process.stdin.write(json.dumps(message()).encode())
            if every_s is None:
                process.stdin.close()
            await asyncio.wait([ended], timeout=every_s)
    finally:
        if not ended.done() and process.returncode is None:
            process.kill()
    error = ended.result().decode()
    code = re.search(r"Code: (\w+)", error)
    return code[1] if code else error.strip() or "OK"
