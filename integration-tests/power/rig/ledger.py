"""Writes to a cluster, and knows what it must hold."""

import contextlib
import dataclasses
import random
import threading
import time

from .errors import Fault
from .host import PATIENCE, wait_for
from .server import Connection, Server

# Each writer has a range of sizes for its appends.
Writers = list[tuple[int, int]]
SMALL: Writers = [(20, 60)] * 2
SEVERAL_PAGES: Writers = [(9_000, 30_000)] * 4
LARGE: Writers = [(400_000, 500_000)] * 2
MIXED: Writers = [*SMALL, (100, 900), (2_000, 9_000), (20_000, 90_000), (20, 400_000)]

KEY_BYTES = 500_000
KEPT_BYTES = 2 << 20
WRITER_BYTES_PER_SECOND = 3_000_000


@dataclasses.dataclass
class Value:
    """The appends to one key, each of which is unique and begins with "<"."""

    acknowledged: bytes = b""
    # An append without an outcome. It is the key's last one.
    pending: bytes = b""


class Ledger:
    """Each key has one writer thread, so the order of its appends is known. Only one thread may call the methods."""

    def __init__(self, dice: random.Random) -> None:
        self.appends = 0
        self._dice = dice
        self._values: dict[str, Value] = {}
        self._deleted: list[str] = []
        self._threads: list[threading.Thread] = []
        self._stopping, self._counting = threading.Event(), threading.Lock()

    def start(self, servers: list[Server], writers: Writers) -> None:
        self._stopping.clear()
        for number, sizes in enumerate(writers):
            arguments = (servers[number % len(servers)], sizes, random.Random(self._dice.random()))
            thread = threading.Thread(target=self._write, args=arguments, daemon=True)
            thread.start()
            self._threads.append(thread)

    def await_appends(self, count: int) -> None:
        goal = self.appends + count
        if not wait_for(lambda: self.appends >= goal):
            raise Fault(f"fewer than {count} appends were acknowledged in {PATIENCE} s")

    def stop(self) -> None:
        """Waits for the writers. Their servers must be responsive or dead."""
        self._stopping.set()
        while self._threads:
            self._threads.pop().join()

    def check(self, server: Server) -> None:
        """Requires each acknowledged append exactly once, and each acknowledged delete. No writer may be running."""
        with contextlib.closing(server.connect()) as connection:
            for key, value in self._values.items():
                found = _call(connection, "GET", key)
                if found not in (value.acknowledged, value.acknowledged + value.pending):
                    raise Fault(f"the key {key} has {found.count(b'<')} appends in {len(found)} bytes, but "
                                f"{value.acknowledged.count(b'<')} in {len(value.acknowledged)} were acknowledged")
                # What a client has read must not change either.
                value.acknowledged, value.pending = found, b""
            for key in self._deleted:
                if _call(connection, "GET", key):
                    raise Fault(f"the deleted key {key} is back")
        self._deleted.clear()

    def trim(self, server: Server) -> None:
        """Deletes the oldest keys, which keeps the starts and checks quick. Call it after a check."""
        size = sum(len(value.acknowledged) for value in self._values.values())
        with contextlib.closing(server.connect()) as connection:
            while size > KEPT_BYTES:
                key = next(iter(self._values))
                _call(connection, "DELETE", key)
                size -= len(self._values.pop(key).acknowledged)
                self._deleted.append(key)

    def _write(self, server: Server, sizes: tuple[int, int], dice: random.Random) -> None:
        with contextlib.closing(server.connect()) as connection:
            while not self._stopping.is_set():
                key, value = f"k{dice.getrandbits(64):016x}", Value()
                self._values[key] = value
                while len(value.acknowledged) < KEY_BYTES and not self._stopping.is_set():
                    size = dice.randint(*sizes)
                    value.pending = f"<{dice.randbytes(size // 2).hex()}>".encode()
                    if connection.request("POST", f"/kv/{key}?append", value.pending)[0] not in (200, 201):
                        self._stopping.wait(0.2)
                        break
                    value.acknowledged, value.pending = value.acknowledged + value.pending, b""
                    with self._counting:
                        self.appends += 1
                    self._stopping.wait(size / WRITER_BYTES_PER_SECOND)


def _call(connection: Connection, method: str, key: str) -> bytes:
    """Repeats an idempotent request while the cluster is unavailable. A missing key reads as empty."""
    end = time.monotonic() + PATIENCE
    while True:
        status, body = connection.request(method, f"/kv/{key}")
        if status in (200, 404):
            return body if status == 200 else b""
        if time.monotonic() > end:
            raise Fault(f"{method} of the key {key} still fails after {PATIENCE} s: {status} {body[:200]!r}")
        time.sleep(0.2)
