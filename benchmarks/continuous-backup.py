#!/usr/bin/env python3
"""Measures continuous backups with real processes: continuous-backup.py KV [follow] [replay] [undo] [large].

KV is the kv command of an unpacked archive.

follow  Three servers at 64 concurrent puts. The backup runs and is paused in turns; then all servers are killed.
replay  Replays a long log, and a short one in two directories of different sizes.
undo    Lists and undoes the deletion of a million keys.
large   Restores 3 GB with RocksDB on a heap of 512 MiB.
"""

import contextlib
import datetime
import json
import os
import pathlib
import signal
import statistics
import subprocess
import sys
import tempfile
import time
import urllib.request
from typing import Any, Iterator

PORT = 17000
Process = subprocess.Popen[bytes]


class Rig:
    """Servers and commands with a temporary directory."""

    def __init__(self, kv: str, work: pathlib.Path) -> None:
        self.kv = kv
        self.work = work
        self.backups = work / "backups"
        self.processes: list[Process] = []
        self.environment = dict(os.environ)

    def start(self, *words: object) -> Process:
        with open(self.work / "log", "ab") as log:
            process = subprocess.Popen([self.kv, *map(str, words)], env=self.environment, stdout=log, stderr=log)
        self.processes.append(process)
        return process

    def run(self, *words: object, heap: str = "", output: str = "out") -> float:
        """Runs a command, and returns its duration in seconds."""
        environment = dict(self.environment, KV_JAVA_OPTS=f"-Xmx{heap}" if heap else "")
        begun = time.monotonic()
        with open(self.work / output, "wb") as out:
            subprocess.run([self.kv, *map(str, words)], env=environment, stdout=out, check=True)
        return time.monotonic() - begun

    def json(self, *words: object) -> Any:
        self.run(*words, "--json")
        return json.loads((self.work / "out").read_text())

    def start_servers(self, count: int, *options: str) -> list[Process]:
        numbers = range(1, count + 1)
        members = ",".join(f"n{n}=127.0.0.1:{PORT + n}/127.0.0.1:{PORT + 100 + n}" for n in numbers)
        self.environment["KV_ENDPOINTS"] = ",".join(f"127.0.0.1:{PORT + n}" for n in numbers)
        servers = [
            self.start("server", f"--id=n{n}", f"--servers={members}", f"--data={self.work}/n{n}",
                       f"--http=127.0.0.1:{PORT + 200 + n}", *options)
            for n in numbers
        ]
        self.run("status", "--wait=1m")
        return servers

    def start_backup(self) -> Process:
        backup = self.start("backup", "--continuous", self.backups)
        while not list(self.backups.glob("backup-*")):
            assert backup.poll() is None, (self.work / "log").read_text()
            time.sleep(0.2)
        return backup

    def restore(self, directory: pathlib.Path, *options: str, heap: str = "") -> float:
        into = tempfile.mkdtemp(dir=self.work)
        return self.run("restore", directory, f"--into={into}", "--servers=a=h:1/h:2", *options, heap=heap)

    def end(self) -> Any:
        """Returns the version and the time at which the backup ends."""
        return self.json("offline", "inspect", self.backups)["ranges"][-1]["last"]

    def await_copied(self) -> None:
        while self.end()["version"] < version():
            time.sleep(0.5)


@contextlib.contextmanager
def new_rig(kv: str) -> Iterator[Rig]:
    with tempfile.TemporaryDirectory() as work:
        rig = Rig(kv, pathlib.Path(work))
        try:
            yield rig
        finally:
            for process in rig.processes:
                process.kill()
                process.wait()


def version() -> int:
    with urllib.request.urlopen(f"http://127.0.0.1:{PORT + 201}/status") as response:
        return int(json.load(response)["version"])


def rate(seconds: float) -> float:
    first, begun = version(), time.monotonic()
    time.sleep(seconds)
    return (version() - first) / (time.monotonic() - begun)


def mebibytes(directory: pathlib.Path) -> int:
    return sum(file.stat().st_size for file in directory.iterdir()) >> 20


def follow(rig: Rig) -> None:
    servers = rig.start_servers(3)
    backup = rig.start_backup()
    rig.start("bench", "--connections=4", "--outstanding=16", "--time=1h")
    time.sleep(50)
    ratios = []
    for _ in range(6):
        backup.send_signal(signal.SIGSTOP)
        without = rate(3)
        backup.send_signal(signal.SIGCONT)
        time.sleep(1.5)
        ratios.append(rate(3) / without)
        print(f"{without:.0f} puts a second without the backup, and {ratios[-1]:.2f} of that with it")
    print(f"median: {statistics.median(ratios):.2f}")
    killed = time.time()
    for server in servers:
        server.kill()
    time.sleep(1)
    copied = datetime.datetime.fromisoformat(rig.end()["time"].replace("Z", "+00:00")).timestamp()
    print(f"the backup ends {killed - copied:.2f} s before the loss of all servers")


def replay(rig: Rig) -> None:
    rig.start_servers(1)
    backup = rig.start_backup()
    puts = ["bench", "--keys=20000", "--warm=1s"]
    rig.run(*puts, "--rate=80000", "--time=34s")
    rig.await_copied()
    assert len(list(rig.backups.glob("backup-*"))) == 1, "the log has a gap"
    seconds = rig.restore(rig.backups)
    print(f"{version()} puts restored in {seconds:.1f} s: {version() / seconds:.0f} a second")

    # A restart begins a new log file, as the backup's own full backups do.
    backup.terminate()
    backup.wait()
    rig.start_backup()
    index = rig.json("backup", rig.work / "full")["index"]
    full = (rig.work / "full").rename(rig.backups / time.strftime(f"backup-{index:018d}-%Y%m%dT%H%M%SZ", time.gmtime()))
    rig.run(*puts, "--rate=25000", "--time=1s")
    rig.await_copied()
    small = rig.work / "small"
    small.mkdir()
    logs = sorted(rig.backups.glob("log-*"))
    needed = max(i for i, log in enumerate(logs) if int(log.name.removeprefix("log-")) <= index)
    for file in [full, *logs[needed:]]:
        os.link(file, small / file.name)
    before = f"--before={rig.end()['time']}"
    for directory in small, rig.backups:
        seconds = rig.restore(directory, before)
        print(f"a directory of {mebibytes(directory)} MiB: restored to a time in {seconds:.1f} s")


def undo(rig: Rig) -> None:
    rig.start_servers(1)
    rig.run("bench", "--keys=1000000", "--mix=get", "--warm=1s", "--time=1s")
    rig.start_backup()
    rig.run("delete", "--prefix=bench")
    rig.await_copied()
    print(f"history: {rig.run('history', rig.backups, '--json', output='damage'):.1f} s")
    seconds = rig.run("undo", rig.work / "damage", heap="256m")
    print(f"undo on a heap of 256 MiB: {seconds:.1f} s, {(rig.work / 'out').read_text().strip()}")


def large(rig: Rig) -> None:
    server = rig.start_servers(1, "--engine=rocksdb")[0]
    keys = ["bench", "--keys=300000", "--value=10000", "--warm=1s", "--timeout=1m"]
    rig.run(*keys, "--mix=get", "--time=1s")
    rig.start_backup()
    rig.run(*keys, "--rate=2000", "--time=9s")
    rig.await_copied()
    server.kill()
    seconds = rig.restore(rig.backups, "--engine=rocksdb", heap="512m")
    print(f"a directory of {mebibytes(rig.backups)} MiB: restored with RocksDB on a heap of 512 MiB in {seconds:.0f} s")


def main() -> None:
    parts = {"follow": follow, "replay": replay, "undo": undo, "large": large}
    if len(sys.argv) < 2 or not set(sys.argv[2:]) <= set(parts):
        sys.exit(__doc__)
    for name in sys.argv[2:] or parts:
        with new_rig(sys.argv[1]) as rig:
            parts[name](rig)


if __name__ == "__main__":
    main()
