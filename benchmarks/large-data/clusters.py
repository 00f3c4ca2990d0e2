"""Clusters of three servers on 127.0.0.1, each server in a memory cgroup of its own."""

import json
import os
import shutil
import signal
import subprocess
import sys
import time
import urllib.request
from pathlib import Path

import etcd_backup

HERE = Path(__file__).resolve().parent
SERVERS = range(int(os.environ.get("SERVERS", 3)))
HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))


class Cgroup:
    """Limits the memory of a process, including its page cache."""

    def __init__(self, name, limit_bytes):
        self.path = self.parent() / f"kv-bench-{os.getpid()}-{name}"
        self.path.mkdir()
        self.is_v1 = (self.path / "memory.limit_in_bytes").exists()
        (self.path / ("memory.limit_in_bytes" if self.is_v1 else "memory.max")).write_text(str(limit_bytes))

    @staticmethod
    def parent():
        if "CGROUP" in os.environ:
            return Path(os.environ["CGROUP"])
        for line in Path("/proc/self/cgroup").read_text().splitlines():
            if line.split(":")[1] == "memory":
                return Path("/sys/fs/cgroup/memory" + line.split(":")[2])
        raise SystemExit("with cgroup v2, set CGROUP to a writable cgroup whose children have the memory controller")

    def enter(self):
        (self.path / "cgroup.procs").write_text(str(os.getpid()))

    def kills(self):
        text = (self.path / ("memory.oom_control" if self.is_v1 else "memory.events")).read_text()
        return int(dict(line.split() for line in text.splitlines())["oom_kill"])


class Cluster:
    """Three servers and their driver. Leaving the `with` block ends them and deletes their data."""

    def __init__(self, name, work, port, cap_bytes):
        self.name, self.port = name, port
        self.dir = work / name
        shutil.rmtree(self.dir, ignore_errors=True)
        self.dir.mkdir(parents=True)
        self.cgroups = [Cgroup(f"{name}-{i}", cap_bytes) for i in SERVERS if cap_bytes]
        self.servers = {}
        self.driver = None
        self.wrapper = []
        self.errors = 0
        self.endpoints = ",".join(self.address(i, 0) for i in SERVERS)

    def address(self, server, offset):
        """The offset is 0 for clients, 1 for peers and 2 for HTTP."""
        return f"127.0.0.1:{self.port + 3 * server + offset}"

    def data(self, server):
        return self.dir / "data" / f"n{server}"

    def log(self, server):
        return self.dir / f"n{server}.log"

    def start(self, *servers):
        for i in servers or SERVERS:
            with open(self.log(i), "a") as log:
                self.servers[i] = subprocess.Popen(
                    [*self.wrapper, *self.command(i)], stdout=log, stderr=log, env=self.environment(),
                    preexec_fn=self.cgroups[i].enter if self.cgroups else None)

    def delay_fsyncs(self, millis):
        """Adds a delay to each fsync of the servers that start from now on."""
        self.wrapper = [self.dir / "slowsync", self.dir / "delay"]
        subprocess.run(["cc", "-O2", "-pthread", "-o", self.wrapper[0], HERE.parent / "network/slowsync.c"], check=True)
        self.wrapper[1].write_bytes(int(1000 * millis).to_bytes(4, sys.byteorder))

    def environment(self):
        return None

    def stop(self, *servers, how=signal.SIGTERM):
        stopping = [self.servers.pop(i) for i in servers or list(self.servers)]
        for process in stopping:
            process.send_signal(how)
        for process in stopping:
            process.wait()

    def fetch(self, address, path):
        """Returns the body of a successful response, or else None."""
        try:
            with HTTP.open(f"http://{address}{path}", timeout=5) as response:
                return response.read().decode()
        except OSError:
            return None

    def start_with(self, keys, value_bytes):
        self.preload(keys, value_bytes)
        self.start()
        self.await_ready()

    def await_ready(self, *servers):
        """Returns the seconds until the servers are ready."""
        begin = time.time()
        for i in servers or SERVERS:
            while not self.is_ready(i):
                self.check_running(i)
                time.sleep(0.1)
        return time.time() - begin

    def check_running(self, i):
        if self.servers[i].poll() is not None:
            raise SystemExit(f"a server exited with {self.servers[i].returncode}: see {self.log(i)}")

    def compile(self, *sources):
        classes = self.dir / "classes"
        subprocess.run(["javac", "-proc:none", "-d", classes, "-cp", self.class_path, *(HERE / s for s in sources)], check=True)
        return ["java", "-Xmx512m", "-Dorg.slf4j.simpleLogger.defaultLogLevel=error", "-cp", f"{classes}:{self.class_path}"]

    def ask(self, command):
        """Sends a command to the driver, and returns its report."""
        if not self.driver:
            java = self.compile("Driver.java", self.driver_class + ".java")
            with open(self.dir / "driver.log", "a") as log:
                self.driver = subprocess.Popen(
                    [*java, self.driver_class, self.endpoints], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, text=True)
        print(command, file=self.driver.stdin, flush=True)
        report = json.loads(next(line for line in self.driver.stdout if line.startswith("{")))
        self.errors += report["errors"]
        return report

    def measure(self, load, warm, seconds):
        self.ask(load)
        time.sleep(warm)
        self.ask("report")
        time.sleep(seconds)
        result = self.ask("report")
        self.ask("stop")
        return result

    def usage(self, i):
        """Returns a server's memory without the page cache and its disk use, in MiB, and its open files."""
        process = Path(f"/proc/{self.servers[i].pid}")
        status = dict(line.split(":") for line in (process / "status").read_text().splitlines())
        # du fails if a compaction deletes a file meanwhile, but still prints the total.
        disk = subprocess.run(["du", "-sm", self.data(i)], capture_output=True, text=True).stdout.split()[0]
        return int(status["RssAnon"].split()[0]) >> 10, int(disk), len(os.listdir(process / "fd"))

    def kills(self):
        return sum(cgroup.kills() for cgroup in self.cgroups)

    def __enter__(self):
        return self

    def __exit__(self, *error):
        if self.driver:
            self.driver.kill()
        self.stop(how=signal.SIGKILL)
        shutil.rmtree(self.dir / "data", ignore_errors=True)
        for cgroup in self.cgroups:
            cgroup.path.rmdir()


class Ours(Cluster):
    driver_class = "OursDriver"

    def __init__(self, name, work, port, cap_bytes, archive, heap, settings):
        super().__init__(name, work, port, cap_bytes)
        self.kv, self.heap, self.settings = archive / "bin/kv", heap, settings
        # The baseline may be a release without this option, which creates the archive on first use.
        subprocess.run([self.kv, "--create-class-archive"], check=False)
        self.class_path = ":".join(str(jar) for jar in (archive / "lib").glob("*.jar") if "logback" not in jar.name)
        self.members = ",".join(f"n{i}={self.address(i, 0)}/{self.address(i, 1)}" for i in SERVERS)

    def command(self, i):
        return [self.kv, "server", "--id", f"n{i}", "--data", self.data(i), "--servers", self.members,
                "--http", self.address(i, 2), "--auto-rejoin", *self.settings]

    def environment(self):
        return {**os.environ, "KV_JAVA_OPTS": f"-Xmx{self.heap} " + os.environ.get("KV_JAVA_OPTS", "")}

    def is_ready(self, i):
        return self.fetch(self.address(i, 2), "/readyz") is not None

    def metric(self, i, name):
        """Returns the sum of a metric's series; 0 if the server does not respond."""
        lines = (self.fetch(self.address(i, 2), "/metrics") or "").splitlines()
        return sum(float(line.split()[-1]) for line in lines if line.split("{")[0].split(" ")[0] == name)

    def lag(self, i):
        """Returns how many entries the first server has applied and this one has not."""
        return self.metric(0, "ratiskv_applied_index") - self.metric(i, "ratiskv_applied_index")

    def tool(self, *arguments):
        """Runs a command with a small heap, and returns the seconds that it took."""
        begin = time.time()
        subprocess.run([self.kv, *arguments], check=True, stdout=subprocess.DEVNULL, env={**os.environ, "KV_JAVA_OPTS": "-Xmx64m"})
        return time.time() - begin

    def write_backup(self, backup, keys, value_bytes):
        """Generates a backup. This uses internal classes, so the archive must match this script."""
        java = self.compile("GeneratedBackup.java")
        subprocess.run([*java, "io.ratiskv.statemachine.core.snapshot.GeneratedBackup", backup, str(keys), str(value_bytes)], check=True)

    def restore(self, backup):
        """Returns the seconds that the restore took."""
        return self.tool("restore", backup, "--into", self.dir / "data", "--servers", self.members)

    def preload(self, keys, value_bytes):
        backup = self.dir / "backup"
        self.write_backup(backup, keys, value_bytes)
        self.restore(backup)
        backup.unlink()


class Etcd(Cluster):
    driver_class = "EtcdDriver"

    def __init__(self, work, port, cap_bytes, jars):
        print(subprocess.check_output(["etcd", "--version"], text=True).splitlines()[0], file=sys.stderr)
        super().__init__("etcd", work, port, cap_bytes)
        self.class_path = f"{jars}/*"
        self.settings = []

    def command(self, i):
        client, peer = ("http://" + self.address(i, offset) for offset in (0, 1))
        return ["etcd", "--name", f"n{i}", "--data-dir", self.data(i), "--quota-backend-bytes", str(32 << 30),
                "--listen-client-urls", client, "--advertise-client-urls", client,
                "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
                "--initial-cluster", ",".join(f"n{n}=http://{self.address(n, 1)}" for n in SERVERS), *self.settings]

    def is_ready(self, i):
        return self.fetch(self.address(i, 0), "/health") is not None

    def preload(self, keys, value_bytes):
        for i in SERVERS:
            (self.data(i) / "member/snap").mkdir(parents=True)
        etcd_backup.write([self.data(i) / "member/snap/db" for i in SERVERS], keys, value_bytes)
