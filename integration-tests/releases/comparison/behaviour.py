"""Runs the tests and the client library of a release against a later version."""

import atexit
import re
import shutil
import subprocess
import threading
import time
from collections import Counter, defaultdict, namedtuple
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from . import trees

# Most tests wait rather than compute, so two cores carry three JVMs.
JVMS = 3
# The operations manual takes over four minutes alone, and shares the cores here.
CLASS_SECONDS = 900

LEFT_OUT = {
    "they check the sources, the build or the test tools":
        r"\.(Architecture|PackageOrder|Documentation|Reference|CallKinds|RatisInternals)Test$|\.(ThirdParty|LauncherBuild|ClassArchive)IT$"
        r"|\.it\.check|\.Plain(Appends|Elections|Membership|Reads|Snapshots)Test$",
    "they compare with earlier releases, as the current tests do": r"\.it\.compatibility\.|\.(Release|OlderReleases)IT$",
    "they explore random faults, as the gate does": r"\.it\.(chaos|raft)\.",
}
# What these check can change while their own source stays the same.
DRIVEN_BY_OTHER_FILES = ["CallMatrixIT", "ReadmeExampleIT"]
# These use the client against servers in the same JVM, and break its connections.
CLIENT_TESTS = ["BasicOperationsIT", "DuplicatesIT", "LeasesIT", "RangesIT", "RetriedWritesIT", "WatchesIT"]

TEST_METHOD = re.compile(r"^  @\w*Test\b.*?^  void\s+(\w+)\(.*?^  }$", re.MULTILINE | re.DOTALL)
LINK_ERROR = re.compile(r"java\.lang\.((NoSuchMethod|NoSuchField|NoClassDefFound|AbstractMethod|IllegalAccess"
                        r"|IncompatibleClassChange|Instantiation)Error: (?!Could not init).*)")

# How to start a JVM for tests. The label tells several uses of one test apart.
Setup = namedtuple("Setup", "label directory class_path flags")
Result = namedtuple("Result", "status method message")


def setup(label, old, module, class_path, *flags):
    """The tests run in their own release's directory, so they also read its manual, examples and configuration."""
    return Setup(label, old.root / module, trees.joined([*class_path, trees.PROGRAMS]), (
        *(flag for flag in old.setting(".", "argLine").split() if flag.startswith("-")),
        *old.setting(module, "test.module.flags").split(),
        f"-Dlogback.configurationFile={old.root}/.mvn/logback-test.xml",
        "-ea", "-Djunit.jupiter.execution.timeout.default=6m", *flags))


class Runner(threading.local):
    """Each thread's JVM, which is reused until the setup changes or a test fails."""

    process = setup = None

    def __init__(self, is_internal):
        self.is_internal = is_internal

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
        if any(each.status in ("FAILED", "UNLINKED") for each in results):
            self.stop()
        return results

    def _results(self, log):
        def result(status, method, message):
            # A link error on another thread shows only in the log, and the test then fails for another reason.
            return Result("UNLINKED", method, link_error[1]) if status == "FAILED" and link_error else Result(status, method, message)

        link_error = None
        for line in self.process.stdout:
            log.write(line)
            if line == "@@ END\n":
                return
            if line.startswith("@@ "):
                yield result(*line.rstrip("\n").split(" ", 3)[1:])
                link_error = None
            elif not link_error and (found := LINK_ERROR.search(line)) and self.is_internal(found[1]):
                link_error = found
        yield result("FAILED", "*", f"the JVM exited, or the class took more than {CLASS_SECONDS} s")

    def stop(self):
        if self.process:
            trees.stop(self.process)
        self.process = self.setup = None


def run(tests, exceptions, is_internal=lambda link_error: False):
    """Runs tuples of a setup, a class and optionally its methods. Returns the number of results, and the flagged items."""
    runner, pending, outcomes, first_runs = Runner(is_internal), iter(tests), [], []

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
    for status, heading in {"ABORTED": "Skipped", "UNLINKED": "No longer link (* stands for a whole class)",
                            "EXPLAINED": "Explained in exceptions.txt", "UNSTABLE": "Failed, and passed when repeated",
                            "FAILED": "Failed twice"}.items():
        print(f"\n{heading}: {counts[status]}")
        for item, message in sorted({each.method: each.message for each in outcomes if each.status == status}.items()):
            print(f"- {item}: {message[:240]}")


def select(test_class, source, current):
    """Returns why a class is left out, or None, and the methods to run, where none stands for all."""
    for reason, pattern in LEFT_OUT.items():
        if re.search(pattern, test_class):
            return reason, ()
    text = source.read_text()
    is_slow = "\n@Slow" in text or "\n@BeforeRelease" in text
    if ".it." not in test_class or not is_slow or source.stem in DRIVEN_BY_OTHER_FILES or not current.exists():
        return None, ()
    changed = [method[1] for method in TEST_METHOD.finditer(text) if method[0] not in current.read_text()]
    return None if changed else "they are slow cluster tests whose methods still run unchanged", changed


def own_tests(old, new, match):
    """Runs the old release's tests with the new libraries and packages."""
    print(f"\n## The tests of {old.name}")
    if old.version != new.version:
        # The tests expect to find a single archive.
        for archive in list(old.packages.glob("ratis-kv-*.tar.gz")):
            if archive.is_symlink():
                archive.unlink()
            else:
                atexit.register(archive.rename(archive.with_suffix(".aside")).rename, archive)
        for package in new.packages.glob(f"ratis-kv?{new.version}*"):
            (old.packages / package.name).unlink(missing_ok=True)
            (old.packages / package.name).symlink_to(package)
    elif old.root != new.root:
        raise SystemExit(f"the working tree still has the version {old.version}; set the next one first")
    repository = next(each for each in new.class_path("kv-protocol") if each.match("org/jspecify/*/*/*")).parents[4]
    flags = (f"-Dkv.version={new.version}", f"-Dkv.local.repository={repository}",
             f"-Dkv.maven.home={Path(shutil.which('mvn')).resolve().parents[1]}")
    tests, left_out = [], defaultdict(list)
    # Several profiles may list a module.
    for module in dict.fromkeys(old.settings(".", "module")):
        sources = old.root / module / "src/test/java"
        for source in sorted([*sources.rglob("*Test.java"), *sources.rglob("*IT.java")]):
            test_class = ".".join(source.relative_to(sources).with_suffix("").parts)
            if not match.search(test_class):
                continue
            reason, methods = select(test_class, source, new.root / source.relative_to(old.root))
            if reason:
                left_out[reason].append(source.stem)
            else:
                class_path = [trees.recompiled_tests(old, new, module), *new.class_path(module)]
                tests.append((setup("test", old, module, class_path, *flags), test_class, methods))
    for reason, names in left_out.items():
        print(f"\nLeft out, because {reason}: {', '.join(names)}")

    def is_internal(link_error):
        # A library that is missing, or a class of ours that exists but is not found, is a fault of the packages.
        missing = re.match(r"NoClassDefFoundError: \[*L?(io/ratiskv/[\w/$]+)", link_error)
        return not new.has_class(missing[1]) if missing else "io.ratiskv." in link_error

    return run(tests, old.exceptions(), is_internal)


def old_library(old, new, match):
    """Runs the old client library against the new server, and one application with each pair that an upgrade makes."""
    print(f"\n## The client library of {old.name}")
    module = "integration-tests"
    mixed = [trees.recompiled_tests(old, new, module), *old.installation.glob("lib/kv-client-*"),
             *(each for each in new.class_path(module) if not each.name.startswith("kv-client-"))]
    tests = [(setup("old-library", old, module, mixed), "io.ratiskv.it." + name) for name in CLIENT_TESTS]
    for label, library, server in (("old-library", old, new), ("old-server", new, old), ("both-new", new, new)):
        tests.append((setup(label, old, module, library.class_path(module), f"-Dkv.launcher={server.launcher}"),
                      trees.PACKAGE + "OutageStories"))
    return run([test for test in tests if match.search(test[1])], old.exceptions())
