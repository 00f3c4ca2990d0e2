"""The moments at which the power is cut. Each function gets a running, idle cluster, and ends after a cut."""

import os
import time
from collections.abc import Callable
from typing import NamedTuple

from .cluster import RECORD_SECONDS, Cluster
from .disk import PAGE
from .errors import Fault
from .host import PATIENCE, wait_for
from .ledger import LARGE, SEVERAL_PAGES, SMALL
from .server import Server
from .tripwire import Action, Trip

LOG_SYNC = "fdatasync *log_inprogress*"
# Longer than the interval between two records.
STALL_SECONDS = 1.2
HOLE_ATTEMPTS = 10
# About how many file operations each engine needs for these steps.
FIRST_START_CALLS = {"memory": 42, "rocksdb": 95}
RECOVERY_CALLS = {"memory": 18, "rocksdb": 34}
INSTALL_CALLS = {"memory": 18, "rocksdb": 60}


def _run_into(server: Server, trip: Trip) -> None:
    server.wire.arm(trip)
    server.await_trip(trip)


def _cut_at(cluster: Cluster, pattern: str, calls: int) -> None:
    cluster.load()
    _run_into(cluster.dice.choice(cluster.servers), cluster.any_call(pattern, calls))
    cluster.cut()


def _cut_start(cluster: Cluster, server: Server, trip: Trip) -> None:
    """Cuts at the trip, or when the server is ready if it needs fewer calls."""
    server.start(cluster.servers, trip)
    server.await_start()
    if not server.wire.has_matched():
        raise Fault(f"the server became ready without a call like {trip.pattern}")
    cluster.cut([server])


def _stall_log(server: Server) -> None:
    """Keeps a write to the log unsynced while the server has the chance to raise its record."""
    _run_into(server, Trip(LOG_SYNC, Action.STALL))
    time.sleep(STALL_SECONDS)


def first(cluster: Cluster) -> None:
    cluster.format()
    _cut_start(cluster, cluster.servers[0], cluster.any_call("*", FIRST_START_CALLS[cluster.engine]))


def ready(cluster: Cluster) -> None:
    cluster.ledger.start(cluster.servers, SMALL)
    cluster.ledger.await_appends(2)
    cluster.cut()


def load(cluster: Cluster) -> None:
    cluster.load()
    cluster.await_records()
    time.sleep(cluster.dice.uniform(0, 0.3))
    cluster.cut()


def roll(cluster: Cluster) -> None:
    _cut_at(cluster, "ftruncate* *log_inprogress*", 5)


def snapshot(cluster: Cluster) -> None:
    _cut_at(cluster, "*@(.partial|.sst)", 5)


def purge(cluster: Cluster) -> None:
    _cut_at(cluster, "unlink */log_*", 3)


def purged(cluster: Cluster) -> None:
    """Btrfs can keep the deletion of a recent file without that of an older one."""
    server = cluster.servers[0]
    recent = max(server.segment_starts())
    cluster.load(SEVERAL_PAGES)
    if not wait_for(lambda: min(server.segment_starts(), default=0) > recent):
        raise Fault(f"{server.id} has not purged the entry {recent} in {PATIENCE} s")
    cluster.ledger.await_appends(1)
    cluster.cut()


def record(cluster: Cluster) -> None:
    cluster.load(SEVERAL_PAGES)
    call = cluster.dice.choice(["write", "f?(data)sync"])
    _run_into(cluster.servers[0], cluster.any_call(f"{call} */committed?(.tmp)", 1))
    cluster.cut()


def new_record(cluster: Cluster) -> None:
    """A server must not change a record that has a second hard link, so it replaces the file."""
    server = cluster.servers[0]
    cluster.load(SEVERAL_PAGES)
    link = server.disk.path / "link"
    trip = cluster.any_call("*/committed.tmp", 4)
    server.wire.arm(trip)
    if file := server.record_file():
        os.link(file, link)
    server.await_trip(trip)
    cluster.cut()
    link.unlink(missing_ok=True)


def holes(cluster: Cluster) -> None:
    # A sync of a new segment's header, for example, has too few pages.
    for _ in range(HOLE_ATTEMPTS):
        if _cut_with_hole(cluster):
            return
        cluster.recover()
    raise Fault(f"none of {HOLE_ATTEMPTS} cuts has lost two pages of the log, which a hole needs")


def _cut_with_hole(cluster: Cluster) -> bool:
    """Writes back some of the pages that the cut has lost. So it cannot take away a page that was synced."""
    server = cluster.servers[0]
    cluster.load(SEVERAL_PAGES)
    _stall_log(server)
    segment = server.disk.path / server.wire.tripped().split()[-1]
    cached = segment.read_bytes()
    cluster.cut(keep_record=True)
    stored = segment.read_bytes() if segment.exists() else b""
    # The file keeps the length that it has on the disk.
    cached = cached[:len(stored)]
    lost = [at for at in range(0, len(cached), PAGE) if stored[at:at + PAGE] != cached[at:at + PAGE]]
    if len(lost) < 2:
        cluster.notes.append("too few lost pages for a hole")
        return False
    missing, later = sorted(cluster.dice.sample(lost, 2))
    saved = [at for at in lost if at == later or (at != missing and cluster.dice.random() < 0.5)]
    with open(segment, "r+b", buffering=0) as file:
        for at in saved:
            os.pwrite(file.fileno(), cached[at:at + PAGE], at)
        os.fsync(file.fileno())
    cluster.notes.append("saved pages " + "".join("1" if at in saved else "0" for at in lost))
    return True


def killed(cluster: Cluster) -> None:
    """The restarted server finds entries that are only in the page cache, and must sync them before it uses them."""
    server = cluster.servers[0]
    cluster.load(SEVERAL_PAGES)
    _run_into(server, Trip(LOG_SYNC, Action.BEFORE))
    server.kill()
    cluster.ledger.stop()
    cluster.recover()
    wait_for(server.has_running_record, RECORD_SECONDS)
    cluster.cut(keep_record=True)


def stop(cluster: Cluster) -> None:
    server = cluster.servers[0]
    cluster.load()
    server.wire.arm(cluster.any_call("*@(watch-history|committed.tmp)", 6))
    server.stop()
    cluster.cut()


def recovery(cluster: Cluster) -> None:
    cluster.load()
    cluster.cut()
    _cut_start(cluster, cluster.servers[0], cluster.any_call("*", RECOVERY_CALLS[cluster.engine]))


def lagging(cluster: Cluster) -> None:
    cluster.load(SEVERAL_PAGES)
    _stall_log(cluster.dice.choice(cluster.servers))
    cluster.cut(keep_record=True)


def _outdate(cluster: Cluster) -> Server:
    """Kills a server, and returns it once the others have purged the log that it needs."""
    *others, outdated = cluster.servers
    outdated.kill()
    cluster.ledger.start(others, LARGE)
    # These appends fill a segment, so the third server lacks the newest one.
    cluster.ledger.await_appends(5)
    lacking = max(start for server in others for start in server.segment_starts())
    if not wait_for(lambda: all(min(server.segment_starts(), default=0) > lacking for server in others)):
        raise Fault(f"the log from entry {lacking} on was not purged in {PATIENCE} s")
    cluster.ledger.stop()
    return outdated


def install(cluster: Cluster) -> None:
    outdated = _outdate(cluster)
    trip = cluster.any_call("@(fsync|rename) */tmp/snapshot-*", INSTALL_CALLS[cluster.engine])
    _cut_start(cluster, outdated, trip)


def stalled_install(cluster: Cluster) -> None:
    """Only the installing thread hangs, so the server can raise its record beyond what its disk has."""
    outdated = _outdate(cluster)
    # The received directory is synced and renamed in the first few calls, so half of the cuts aim at those.
    calls = cluster.dice.choice([8, INSTALL_CALLS[cluster.engine] // 2])
    trip = Trip("rename */tmp/snapshot-*", Action.STALL, cluster.dice.randrange(calls))
    before = outdated.recorded_index()
    outdated.start(cluster.servers, trip)
    outdated.await_start()
    if not wait_for(outdated.wire.has_matched):
        raise Fault(f"{outdated.id} has made no call like '{trip.pattern}' in {PATIENCE} s")
    time.sleep(2 * STALL_SECONDS)
    cluster.cut([outdated], keep_record=True)
    cluster.notes.append(f"record from {before} to {outdated.recorded_index()}")


class Moment(NamedTuple):
    servers: int
    cut: Callable[[Cluster], None]


# README.md describes them.
MOMENTS = {
    "first": Moment(1, first),
    "ready": Moment(1, ready),
    "load": Moment(1, load),
    "roll": Moment(1, roll),
    "snapshot": Moment(1, snapshot),
    "purge": Moment(1, purge),
    "purged": Moment(1, purged),
    "record": Moment(1, record),
    "new-record": Moment(1, new_record),
    "holes": Moment(1, holes),
    "killed": Moment(1, killed),
    "stop": Moment(1, stop),
    "recovery": Moment(1, recovery),
    "together": Moment(3, load),
    "lagging": Moment(3, lagging),
    "install": Moment(3, install),
    "stalled-install": Moment(3, stalled_install),
}
