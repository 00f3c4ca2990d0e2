"""Runs the same loads on two versions in turns, and flags what has become twice as bad."""

import contextlib
import os
import shutil
import socket
import statistics
import subprocess
import sys
from collections import namedtuple

from . import trees

SMALL, LARGE = 16, 32_000
# Each operation meets each number of threads, and each number of keys.
LOADS = [
    ("put", 1, 200, LARGE), ("put", 64, 1, SMALL), ("put", 1000, 100_000, SMALL),
    ("get", 1, 100_000, SMALL), ("get", 64, 200, LARGE), ("get", 1000, 1, SMALL),
    ("KvMap.merge", 1, 100_000, SMALL), ("KvMap.merge", 64, 1, SMALL), ("KvMap.merge", 1000, 200, SMALL),
    ("KvMap.put", 1, 200, LARGE), ("KvMap.put", 64, 1, SMALL), ("KvMap.put", 1000, 100_000, SMALL),
    ("transact", 1, 1, LARGE), ("transact", 64, 200, SMALL), ("transact", 1000, 100_000, SMALL),
    ("lock", 1, 100_000, SMALL), ("lock", 64, 1, SMALL), ("lock", 1000, 200, SMALL),
    ("queue", 1, 100_000, LARGE), ("queue", 64, 200, SMALL), ("queue", 1000, 1, SMALL),
    ("watch", 1, 1, SMALL), ("watch", 64, 200, LARGE), ("watch", 1000, 100_000, SMALL),
    # Calls that other work must not delay.
    ("get-beside-leases", 1, 200, SMALL), ("merge-beside-slow-transact", 4, 200, SMALL),
]
WARM_MILLIS, MEASURED_MILLIS = 1500, 2000
ROUNDS_IF_WORSE = 3
# A longest call up to this is a pause of the machine rather than a property of the version.
PAUSE_MILLIS = 500
# ReleaseCost subtracts the CPU time of the compiler threads, so they must not end.
JAVA_OPTIONS = ["-Xmx1g", "-XX:-UseDynamicNumberOfCompilerThreads"]

Figures = namedtuple("Figures", "throughput client_cpu server_cpu failures longest_call")


def worse(old, new):
    """Returns the names of the figures that are more than twice as bad."""
    if not old or not new:
        return []
    is_worse = Figures(2 * new.throughput < old.throughput, new.client_cpu > 2 * old.client_cpu,
                       new.server_cpu > 2 * old.server_cpu, new.failures > 2 * old.failures,
                       new.longest_call > 2 * max(old.longest_call, PAUSE_MILLIS))
    return [name.replace("_", " ") for name, value in is_worse._asdict().items() if value]


def free_addresses():
    """Yields addresses below the ephemeral ports, which an outgoing connection could take."""
    for port in range(28_000, 29_000):
        with contextlib.suppress(OSError):
            socket.create_server(("127.0.0.1", port)).close()
            yield f"127.0.0.1:{port}"


class Cluster:
    """Three servers and the program ReleaseCost, all of one version."""

    def __init__(self, tree, directory, addresses, stack):
        def start(name, command, **options):
            log = stack.enter_context(open(directory / f"{name}.log", "w"))
            process = trees.start(command, **{"stdout": log, "stderr": log, **options})
            stack.callback(trees.stop, process)
            return process

        self.directory = directory
        directory.mkdir()
        stack.callback(shutil.rmtree, directory / "data", ignore_errors=True)
        # The launcher would otherwise do this in the background, during the measurements.
        trees.run([tree.launcher, "--create-class-archive"])
        endpoints = [next(addresses) for _ in range(3)]
        members = ",".join(f"n{i}={endpoint}/{next(addresses)}" for i, endpoint in enumerate(endpoints))
        servers = [start(f"n{i}", [tree.launcher, "server", f"--id=n{i}", f"--servers={members}",
                                   f"--data={directory}/data/n{i}"],
                         env={"KV_JAVA_OPTS": " ".join(JAVA_OPTIONS), **os.environ})
                   for i in range(3)]
        class_path = trees.joined([tree.installation / "lib/*", trees.PROGRAMS])
        self.client = start("client", [trees.JAVA + "java", *JAVA_OPTIONS, "-cp", class_path,
                                       trees.PACKAGE + "ReleaseCost", ",".join(endpoints),
                                       *(str(each.pid) for each in servers)],
                            stdin=subprocess.PIPE, stdout=subprocess.PIPE)

    def measure(self, load, millis):
        """Returns the figures of a load, or None if this version lacks its operation."""
        print(*load, millis, file=self.client.stdin, flush=True)
        with trees.deadline(self.client, 180):
            reply = self.client.stdout.readline().split()
        if not reply:
            sys.exit(f"the client failed or hung in {title(load)}; see {self.directory}")
        return None if reply == ["absent"] else Figures(*map(float, reply))


def title(load):
    return "{} threads={} keys={} bytes={}".format(*load)


def medians(rounds):
    return rounds[0] and Figures(*map(statistics.median, zip(*rounds)))


def compare(old, new, match):
    """Prints the figures. Returns the number of loads, and the flagged items."""
    loads = [load for load in LOADS if match.search(title(load))]
    flagged = []
    if not loads:
        return 0, flagged
    print(f"\n## Cost: {old.name} / {new.name}\n\n| Load | Calls per second | Client CPU per call, us "
          "| Server CPU per call, us | Failures | Longest call, ms | Rounds | Twice as bad |\n" + "|---" * 8 + "|")
    with contextlib.ExitStack() as stack:
        addresses = free_addresses()
        clusters = [Cluster(tree, trees.WORK / name, addresses, stack) for tree, name in ((old, "old"), (new, "new"))]

        def in_turns(load, millis=MEASURED_MILLIS):
            return [cluster.measure(load, millis) for cluster in clusters]

        for load in loads:
            # A few selected loads get as much warm-up as a quarter of all.
            in_turns(load, WARM_MILLIS * max(1, len(LOADS) // 4 // len(loads)))
        rounds = {load: [in_turns(load)] for load in loads}
        # The repetitions come last, so that one burst of compilation cannot distort all rounds of a load.
        for load in [load for load in loads if worse(*rounds[load][0])] * (ROUNDS_IF_WORSE - 1):
            rounds[load].append(in_turns(load))
    for load in loads:
        both = [medians(each) for each in zip(*rounds[load])]
        cells = [" / ".join(f"{each[i]:,.0f}" if each else "-" for each in both) for i in range(len(Figures._fields))]
        verdict = ", ".join(worse(*both))
        if not all(both):
            verdict = "does not link"
        print("|", " | ".join([title(load), *cells, str(len(rounds[load])), verdict]), "|")
        if verdict:
            flagged.append(f"cost {title(load)}: {verdict}")
    return len(loads), flagged
