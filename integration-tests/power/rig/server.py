"""One server process, on a disk of its own."""

import contextlib
import http.client
import os
import re
import shutil
import signal
import subprocess
from pathlib import Path
from typing import NamedTuple

from .disk import Disk
from .errors import Fault
from .host import PATIENCE, wait_for
from .tripwire import Trip, Tripwire

ENGINES = ["memory", "rocksdb"]
PORTS_PER_SERVER = 3
# A server lives for seconds, so these flags favour a quick start.
JAVA_FLAGS = "-Xmx256m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData -XX:-UseTransparentHugePages"
# With so short a log, segments roll and snapshots are taken every second or so.
SETTINGS = ["--snapshot-log-bytes", "2MiB", "--disk-cache", "16MiB", "--election-timeout", "500ms"]


class Setup(NamedTuple):
    """What all servers of a run share."""

    launcher: Path
    tripwire_library: Path
    work: Path
    ports: range


class Connection:
    """A persistent connection to a server's HTTP API."""

    def __init__(self, port: int, seconds: float = PATIENCE) -> None:
        self._http = http.client.HTTPConnection("127.0.0.1", port, timeout=seconds)

    def request(self, method: str, path: str, body: bytes | None = None) -> tuple[int, bytes]:
        """Returns the status and the body. The status is 0 if the connection has failed."""
        try:
            self._http.request(method, path, body)
            response = self._http.getresponse()
            return response.status, response.read()
        except (OSError, http.client.HTTPException) as error:
            self.close()
            return 0, repr(error).encode()

    def close(self) -> None:
        self._http.close()


class Server:
    """A member of a cluster, across its restarts."""

    def __init__(self, setup: Setup, number: int, disk: Disk, engine: str) -> None:
        self.id, self.disk = f"n{number + 1}", disk
        client_port, peer_port, self._http_port = setup.ports[number * PORTS_PER_SERVER:][:PORTS_PER_SERVER]
        self.member = f"{self.id}=127.0.0.1:{client_port}/127.0.0.1:{peer_port}"
        self.data, self.log = disk.path / "data", setup.work / f"{self.id}.log"
        self.wire = Tripwire(setup.tripwire_library, setup.work / f"{self.id}.wire", disk.path)
        self._temporary = setup.work / f"{self.id}.tmp"
        # With setpriv, the server also ends if the rig is killed.
        self._command = ["setpriv", "--pdeathsig", "KILL", str(setup.launcher), "server", "--id", self.id, *SETTINGS,
                         "--data", str(self.data), "--engine", engine, "--http", f"127.0.0.1:{self._http_port}"]
        self._process: subprocess.Popen[bytes] | None = None
        self._log_offset, self._record_at_start, self._is_stopping = 0, -1, False
        self.log.write_bytes(b"")

    def start(self, members: list["Server"], trip: Trip | None = None) -> None:
        self.wire.reset()
        if trip:
            self.wire.arm(trip)
        self._record_at_start, self._is_stopping = self.recorded_index(), False
        self._temporary.mkdir(exist_ok=True)
        # Variables that begin with KV_ are settings.
        environment = {name: value for name, value in os.environ.items() if not name.startswith("KV_")}
        environment.update(self.wire.environment, KV_JAVA_OPTS=f"{JAVA_FLAGS} -Djava.io.tmpdir={self._temporary}")
        with open(self.log, "ab") as log:
            self._log_offset = log.tell()
            self._process = subprocess.Popen(
                [*self._command, "--servers", ",".join(each.member for each in members)],
                env=environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)

    def await_start(self) -> None:
        """Waits until the server is ready, or has tripped."""
        # A server that trips never responds.
        with contextlib.closing(Connection(self._http_port, seconds=1)) as connection:
            def is_ready() -> bool:
                return connection.request("GET", "/readyz")[0] == 200

            if not wait_for(lambda: not self.is_running() or self.wire.tripped() or is_ready()):
                raise Fault(f"{self.id} is not ready after {PATIENCE} s: {self._last_words()}")
        self.check_running()

    def await_trip(self, trip: Trip) -> None:
        if not wait_for(lambda: not self.is_running() or self.wire.tripped()):
            raise Fault(f"{self.id} has made no call like '{trip.pattern}' in {PATIENCE} s")
        self.check_running()

    def stop(self) -> None:
        """Asks the server to stop, and waits until it has exited or tripped."""
        self.check_running()
        self._is_stopping = True
        self._signal(signal.SIGTERM)
        if not wait_for(lambda: not self.is_running() or self.wire.tripped()):
            raise Fault(f"{self.id} has not stopped after {PATIENCE} s")

    def freeze(self) -> None:
        """Lets the server run no further, without closing its files. A system call in progress continues."""
        self._signal(signal.SIGSTOP)

    def await_frozen(self) -> None:
        if self._process and self.is_running():
            os.waitid(os.P_PID, self._process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)

    def kill(self) -> None:
        if self._process:
            self._process.kill()
            self._process.wait()
        # A killed server leaves its native libraries there.
        shutil.rmtree(self._temporary, ignore_errors=True)

    def is_running(self) -> bool:
        return self._process is not None and self._process.poll() is None

    def check_running(self) -> None:
        """Fails if the server has exited without being asked to."""
        if self._process and not self.is_running() and not self._is_stopping:
            raise Fault(f"{self.id} has exited with {self._process.returncode}: {self._last_words()}")

    def connect(self) -> Connection:
        return Connection(self._http_port)

    def segment_starts(self) -> list[int]:
        """Returns the first index of each log segment."""
        return [int(re.findall(r"\d+", file.name)[0]) for file in self.data.glob("raft/*/current/log_*")]

    def record_file(self) -> Path | None:
        return next(self.data.glob("raft/*/committed"), None)

    def recorded_index(self) -> int:
        """Returns the index in the commit record; -1 if there is no such file. A file must have an index."""
        file = self.record_file()
        if not file:
            return -1
        content = file.read_bytes()
        if line := re.search(rb"^index=(\d+)$", content, re.MULTILINE):
            return int(line[1])
        raise Fault(f"the commit record of {self.id} has no index: {content[:100]!r}")

    def write_back_record(self) -> None:
        """Brings the latest commit record to the disk, as the kernel may do at any time."""
        if file := self.record_file():
            with open(file, "rb") as record:
                os.fsync(record.fileno())

    def has_running_record(self) -> bool:
        """Returns whether the latest process has raised the record, other than by stopping."""
        return self.recorded_index() > self._record_at_start and not self._is_stopping

    def _signal(self, number: int) -> None:
        if self._process:
            self._process.send_signal(number)

    def _last_words(self) -> str:
        lines = self.log.read_bytes()[self._log_offset:].decode(errors="replace").splitlines() or ["no output"]
        return next((line for line in reversed(lines) if re.search("error:|ERROR", line)), lines[-1])
