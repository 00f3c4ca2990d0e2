"""Servers under load whose power can be cut."""

import random
import shutil
from pathlib import Path

from .disk import Disk
from .errors import Fault
from .host import wait_for
from .ledger import MIXED, Ledger, Writers
from .server import Server, Setup
from .tripwire import Action, Trip

# A server under load must raise its record within this time, even on a busy machine.
RECORD_SECONDS = 10


class Cluster:
    """One or three servers with one file system and engine. Close it to free its processes and disks."""

    def __init__(self, setup: Setup, file_system: str, engine: str, size: int, dice: random.Random) -> None:
        self.engine, self.dice, self.ledger = engine, dice, Ledger(dice)
        disks = [Disk(setup.work / f"disk{number + 1}", file_system) for number in range(size)]
        self.servers = [Server(setup, number, disk, engine) for number, disk in enumerate(disks)]
        # What has happened since the last check, for the report.
        self.notes: list[str] = []
        # Whether the latest cut has left a record that a running server wrote.
        self.has_running_record = False

    def format(self) -> None:
        """Gives all servers empty disks."""
        self._kill(self.servers)
        self.ledger = Ledger(self.dice)
        for server in self.servers:
            server.disk.format()

    def recover(self) -> None:
        """Starts the servers that are down, which must need no help, and checks the data."""
        for server in self.servers:
            if not server.is_running():
                server.start(self.servers)
        for server in self.servers:
            server.await_start()
        self.ledger.check(self.dice.choice(self.servers))

    def load(self, writers: Writers = MIXED) -> None:
        """Starts the writers, which continue until the next cut."""
        self.ledger.start(self.servers, writers)
        self.ledger.await_appends(self.dice.randint(20, 100))

    def await_records(self) -> None:
        """Waits until each server has raised its record."""
        before = {server: server.recorded_index() for server in self.servers}
        if not wait_for(lambda: all(each.recorded_index() > index for each, index in before.items()), RECORD_SECONDS):
            raise Fault(f"a server under load has not raised its commit record for {RECORD_SECONDS} s")

    def any_call(self, pattern: str, calls: int) -> Trip:
        """Chooses a side of one of so many calls, from the first one that matches the pattern on."""
        return Trip(pattern, self.dice.choice([Action.BEFORE, Action.AFTER]), self.dice.randrange(calls))

    def cut(self, victims: list[Server] | None = None, keep_record: bool = False) -> None:
        """Cuts the power of some servers, or of all, and mounts their disks again.

        Just before, an unrelated file or the commit record may reach the disk. With keep_record, the record does."""
        victims = victims or self.servers
        for server in victims:
            server.check_running()
        synced = "record" if keep_record else self.dice.choice(["nothing", "nothing", "neighbour", "record"])
        # No server may see a disk fail, or outlive another server's disk.
        for server in victims:
            server.freeze()
        for server in victims:
            if synced == "neighbour":
                server.disk.sync_neighbour()
            elif synced == "record":
                server.write_back_record()
            server.disk.power_off(server.await_frozen)
        self._kill(victims)
        for server in victims:
            server.disk.power_on()
        self.has_running_record = any([server.has_running_record() for server in victims])
        trips = [f"{server.id} {trip}" for server in victims if (trip := server.wire.tripped())]
        self.notes += (trips or ["at no chosen call"]) + [f"{synced} synced"]

    def keep_evidence(self, directory: Path) -> None:
        """Ends the servers, and copies their logs and files."""
        self._kill(self.servers)
        directory.mkdir()
        for server in self.servers:
            shutil.copy(server.log, directory)
            if server.data.exists():
                shutil.copytree(server.data, directory / server.id)

    def close(self) -> None:
        self._kill(self.servers)
        for server in self.servers:
            server.disk.discard()

    def _kill(self, victims: list[Server]) -> None:
        for server in victims:
            server.kill()
        self.ledger.stop()
