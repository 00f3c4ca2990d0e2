"""The scenario "background": the latency of a fixed rate of calls at rest and during background work."""

import os
import shutil
import signal
import statistics
import subprocess
import time
from functools import partial
from pathlib import Path
from typing import Callable

from clusters import SERVERS, Cluster, Ours

VALUE_BYTES = 1024
REST_SECONDS = 2
DRAIN_SECONDS = 0.01
TIMEOUT_SECONDS = 600


class Events:
    """Causes background work in one cluster, and collects the driver's reports by event."""

    def __init__(self, cluster: Cluster, keys: int, rate: int) -> None:
        self.cluster, self.keys = cluster, keys
        self.load = f"mixed 4096 {keys} {VALUE_BYTES} {rate}"
        self.reports: dict[str, list[dict[str, float]]] = {}

    def during(self, event: str, work: Callable[[], object]) -> None:
        """Records the calls that have completed since the previous report, including those that the work delayed."""
        begin = time.time()
        work()
        seconds = time.time() - begin
        time.sleep(DRAIN_SECONDS)
        self.reports.setdefault(event, []).append({**self.cluster.ask("report"), "seconds": seconds})

    def run_round(self) -> None:
        kv = self.cluster
        if isinstance(kv, Ours):
            leader = find_leader(kv)
            # The memory engine deletes the log one snapshot later.
            for _ in range(2):
                self.fill_log(kv)
                self.rest()
                self.snapshot(kv, leader)
            self.backup(kv)
            if len(SERVERS) > 1:
                self.install(kv, (leader + 1) % len(SERVERS))
            await_compaction(kv)
        else:
            self.rest()
            self.backup(kv)
        kv.ask("stop")

    def rest(self) -> None:
        self.cluster.ask(self.load)
        time.sleep(1)
        self.cluster.ask("report")
        self.during("at rest", lambda: time.sleep(REST_SECONDS))

    def fill_log(self, kv: Ours) -> None:
        """Writes most of the log that an automatic snapshot waits for."""
        if "rocksdb" in kv.settings:
            load, calls = f"put 256 {self.keys} {VALUE_BYTES}", 40_000
        else:
            load, calls = f"put 16 100 {100 * VALUE_BYTES}", self.keys // 250
        kv.ask("stop")
        calls -= kv.ask(load)["calls"]
        while calls > 0:
            time.sleep(0.02)
            calls -= kv.ask("report")["calls"]
        kv.ask("stop")
        await_compaction(kv)

    def snapshot(self, kv: Ours, server: int) -> None:
        self.during("snapshot", lambda: take_snapshot(kv, server))
        if is_compacting(kv):
            self.during("compaction", lambda: await_compaction(kv))
        else:
            self.during("deletion", lambda: time.sleep(0.8))

    def backup(self, cluster: Cluster) -> None:
        file = cluster.dir / "backup"
        if isinstance(cluster, Ours):
            self.during("backup", partial(cluster.tool, "backup", "--endpoints", cluster.endpoints, file))
        else:
            save = ["etcdctl", "--endpoints", cluster.address(0, 0), "snapshot", "save", str(file)]
            self.during("backup", partial(subprocess.run, save, check=True, capture_output=True))
        file.unlink()
        # Otherwise the disk would free the blocks during the next measurement.
        os.sync()

    def install(self, kv: Ours, follower: int) -> None:
        kv.stop(follower, how=signal.SIGKILL)
        shutil.rmtree(kv.data(follower))
        kv.start(follower)
        wait_until(kv, lambda: any(kv.data(follower).glob("raft/*/tmp/snapshot-*")))
        kv.ask("report")
        self.during("installation", lambda: kv.await_ready(follower))

    def rows(self) -> list[list[str]]:
        """Returns the medians of the rounds for each event, each with its range."""
        return [[event, self.cluster.name, str(len(reports)),
                 *(spread([each[figure] for each in reports]) for figure in ("seconds", "p50", "p99", "max"))]
                for event, reports in self.reports.items()]


def spread(values: list[float]) -> str:
    return f"{statistics.median(values):.1f} ({min(values):.1f} to {max(values):.1f})"


def wait_until(kv: Ours, is_done: Callable[[], bool]) -> None:
    deadline = time.time() + TIMEOUT_SECONDS
    while not is_done():
        if time.time() > deadline:
            raise SystemExit(f"an event took over {TIMEOUT_SECONDS} s: see the logs in {kv.dir}")
        for i in SERVERS:
            kv.check_running(i)
        time.sleep(0.02)


def find_leader(kv: Ours) -> int:
    return max(SERVERS, key=lambda i: kv.metric(i, "ratiskv_quorum_round_trip_seconds"))


def take_snapshot(kv: Ours, server: int) -> None:
    """Returns once a new snapshot is on disk. The memory engine then still has to delete an old one."""
    def taken() -> set[object]:
        if "rocksdb" in kv.settings:
            return {kv.log(server).read_text().count("took a snapshot")}
        return set(kv.data(server).glob("raft/*/sm/snapshot.*"))

    before = taken()
    kv.ask(f"snapshot {kv.address(server, 0)}")
    wait_until(kv, lambda: bool(taken() - before))


def await_compaction(kv: Ours) -> None:
    wait_until(kv, lambda: not is_compacting(kv))


def is_compacting(kv: Ours) -> bool:
    """Returns whether RocksDB's compaction threads run during the next 0.2 s."""
    threads = [thread for server in kv.servers.values() for thread in Path(f"/proc/{server.pid}/task").iterdir()
               if read(thread / "comm") == "rocksdb:low\n"]

    def cpu_times() -> list[list[str]]:
        return [read(thread / "stat").split()[13:15] for thread in threads]

    before = cpu_times()
    time.sleep(0.2)
    return before != cpu_times()


def read(file: Path) -> str:
    try:
        return file.read_text()
    except OSError:
        # The thread has ended.
        return ""
