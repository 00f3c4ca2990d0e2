"""Runs and reports the cuts of one file system and engine."""

import contextlib
import dataclasses
import random
import re
import time

from .cluster import Cluster
from .errors import Fault
from .moments import MOMENTS
from .server import Setup


@dataclasses.dataclass
class Series:
    """Its cuts build on each other: only a failure, or another number of servers, leads to a new cluster."""

    file_system: str
    engine: str
    moments: list[str]
    passed: int = 0
    failed: int = 0
    with_record: int = 0
    appends: int = 0
    seconds: float = 0

    def run(self, setup: Setup, seed: int) -> None:
        started = time.monotonic()
        dice = random.Random(f"{seed} {self.file_system} {self.engine}")
        for size in sorted({MOMENTS[moment].servers for moment in self.moments}):
            with contextlib.closing(Cluster(setup, self.file_system, self.engine, size, dice)) as cluster:
                cluster.servers[0].disk.check_power_cut()
                for moment in self.moments:
                    if MOMENTS[moment].servers == size:
                        self._attempt(setup, cluster, moment)
        self.seconds = time.monotonic() - started

    def summary(self) -> str:
        return (f"{self.file_system:5} {self.engine:7} {self.passed} cuts passed, {self.failed} failed, "
                f"{self.with_record} with a running server's record, {self.appends} appends, {self.seconds:.0f} s")

    def _attempt(self, setup: Setup, cluster: Cluster, moment: str) -> None:
        started = time.monotonic()
        cluster.notes.clear()
        try:
            if not cluster.servers[0].is_running():
                cluster.format()
                cluster.recover()
            cluster.ledger.trim(cluster.servers[0])
            MOMENTS[moment].cut(cluster)
            self.with_record += cluster.has_running_record
            cluster.recover()
            self.appends += cluster.ledger.appends
            cluster.ledger.appends = 0
            self.passed += 1
            verdict = "ok"
        except Fault as fault:
            self.failed += 1
            evidence = setup.work / f"failure-{self.file_system}-{self.engine}-{self.failed}"
            cluster.keep_evidence(evidence)
            verdict = f"FAILED: {fault}. See {evidence}"
        notes = re.sub(r"\./data/(raft/[-0-9a-f]{36}/)?", "", "; ".join(cluster.notes))
        print(f"  {self.file_system} {self.engine} {moment} [{notes}] {time.monotonic() - started:.1f} s {verdict}",
              flush=True)
