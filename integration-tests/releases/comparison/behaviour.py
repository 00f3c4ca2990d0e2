"""Runs the client library of the previous release against the working tree."""

import subprocess
import threading
import time
from collections import Counter, namedtuple
from concurrent.futures import ThreadPoolExecutor

from . import trees

# Most tests wait rather than compute, so two cores carry three JVMs.
JVMS = 3
CLASS_SECONDS = 900

# These use the client against servers in the same JVM, and break its connections.
CLIENT_TESTS = ["BasicOperationsIT", "DuplicatesIT", "LeasesIT", "RangesIT", "RetriedWritesIT", "WatchesIT"]

# How to start a JVM for tests. The label tells several uses of one test apart.
Setup = namedtuple("Setup", "label directory class_path flags")
Result = namedtuple("Result", "status method message")


def setup(label, tree, module, class_path, *flags):
    return Setup(label, tree.root / module, trees.joined([*class_path, trees.PROGRAMS]), (
        *(flag for flag in tree.setting(".", "argLine").split() if flag.startswith("-") and "${" not in flag),
        f"-Dlogback.configurationFile={tree.root}/.mvn/logback-test.xml",
        "-ea", "-Djunit.jupiter.execution.timeout.default=6m", *flags))


class Runner(threading.local):
    """Each thread's JVM, which is reused until the setup changes or a test fails."""

    process = setup = None

    def run(self, setup, test_class, methods=()):
        if self.setup != setup:
            self.stop()
            self.setup = setup
            self.process = trees.start(
                [trees.JAVA + "java", *setup.flags, "-cp", setup.class_path, "io.ratiskv.testing.ReleaseTestRunner", "on-request"],
                cwd=setup.directory, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        started = time.monotonic()
        print(test_class, *methods, file=self.process.stdin, flush=True)
        with open(trees.WORK / f"{setup.label}-{test_class}.log", "a") as log, trees.deadline(self.process, CLASS_SECONDS):
            results = list(self._results(log))
            print(f"took {time.monotonic() - started:.0f} s", file=log)
        if any(each.status == "FAILED" for each in results):
            self.stop()
        return results

    def _results(self, log):
        for line in self.process.stdout:
            log.write(line)
            if line == "@@ END\n":
                return
            if line.startswith("@@ "):
                yield Result(*line.rstrip("\n").split(" ", 3)[1:])
        yield Result("FAILED", "*", f"the JVM exited, or the class took more than {CLASS_SECONDS} s")

    def stop(self):
        if self.process:
            trees.stop(self.process)
        self.process = self.setup = None


def run(tests, exceptions):
    """Runs tuples of a setup, a class and optionally its methods. Returns the number of results, and the flagged items."""
    runner, pending, outcomes, first_runs = Runner(), iter(tests), [], []

    def check(setup, test_class, methods=()):
        name = f"{setup.label} {test_class.removeprefix('io.ratiskv.')}#"
        results = [each._replace(status="EXPLAINED") if each.status == "FAILED" and name + each.method in exceptions else each
                   for each in runner.run(setup, test_class, methods)]
        first_runs.append((setup, test_class, methods, name, results))

    def repeat_failures(setup, test_class, methods, name, results):
        if failed := {each.method for each in results if each.status == "FAILED"}:
            again = runner.run(setup, test_class, methods if "*" in failed else failed)
            bad = {each.method for each in again if each.status != "SUCCESSFUL"}
            passed = {each.method for each in again} - bad if bad or not again else failed
            results = [each._replace(status="UNSTABLE") if each.status == "FAILED" and each.method in passed else each
                       for each in results]
        outcomes.extend([each._replace(method=name + each.method) for each in results])

    def work(_):
        for test in pending:
            check(*test)
        runner.stop()

    # Without "with", so that an interrupt does not wait for the tests.
    list(ThreadPoolExecutor(JVMS).map(work, range(JVMS)))
    # Alone, because several clusters at once can starve a starting server of CPU time.
    for first_run in first_runs:
        repeat_failures(*first_run)
    runner.stop()
    report(outcomes)
    return len(outcomes), sorted({each.method for each in outcomes if each.status == "FAILED"})


def report(outcomes):
    counts = Counter(each.status for each in outcomes)
    print(f"\nPassed: {counts['SUCCESSFUL']}")
    for status, heading in {"ABORTED": "Skipped",
                            "EXPLAINED": "Explained in exceptions.txt", "UNSTABLE": "Failed, and passed when repeated",
                            "FAILED": "Failed twice"}.items():
        print(f"\n{heading}: {counts[status]}")
        for item, message in sorted({each.method: each.message for each in outcomes if each.status == status}.items()):
            print(f"- {item}: {message[:240]}")


def old_library(old, new, match):
    """Runs the old client library against the new server, and one application with each pair that an upgrade makes."""
    print(f"\n## The client library of {old.name}")
    module = "integration-tests"
    mixed = [new.root / module / "target/test-classes", *old.installation.glob("lib/kv-client-*"),
             *(each for each in new.class_path(module) if not each.name.startswith("kv-client-"))]
    tests = [(setup("old-library", new, module, mixed), "io.ratiskv.it." + name) for name in CLIENT_TESTS]
    # The stories' proxy uses today's class for an address, which 0.15.0 has in another package.
    addresses = new.root / "kv-server/target/classes"
    for label, library, server in (("old-library", old, new), ("old-server", new, old), ("both-new", new, new)):
        tests.append((setup(label, old, module, [*library.class_path(module), addresses], f"-Dkv.launcher={server.launcher}"),
                      trees.PACKAGE + "OutageStories"))
    return run([test for test in tests if match.search(test[1])], trees.exceptions())
