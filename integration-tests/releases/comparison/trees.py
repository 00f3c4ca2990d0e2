"""Builds the versions that are compared, and starts their processes."""

import contextlib
import os
import re
import shutil
import signal
import subprocess
import sys
import threading
from pathlib import Path

RELEASES = Path(__file__).resolve().parents[1]
ROOT = RELEASES.parents[1]
CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "ratis-kv/releases"
WORK = ROOT / "target/comparison"
PROGRAMS = WORK / "classes"
PACKAGE = "io.ratiskv.it.compatibility."
JAVA = os.path.join(os.environ["JAVA_HOME"], "bin", "") if "JAVA_HOME" in os.environ else ""

_processes = set()
_stopped = threading.Event()


def releases():
    """Returns the recorded releases, oldest first."""
    names = (file.parent.name for file in RELEASES.glob("*/commit"))
    return sorted(names, key=lambda name: [int(number) for number in name.split(".")])


class Tree:
    """The sources, packages and compiled tests of a release, or of the working tree if the release is None."""

    def __init__(self, release):
        self.root = ROOT
        if release:
            commit = (RELEASES / release / "commit").read_text().strip()
            self.root = CACHE / f"{release}-{commit}-source"
            if not (self.root / "built").exists():
                shutil.rmtree(self.root, ignore_errors=True)
                self.root.mkdir(parents=True)
                run(["git", "-C", ROOT, "archive", "-o", self.root / "source.tar", commit])
                run(["tar", "-xf", "source.tar"], self.root)
                self._build()
                (self.root / "built").touch()
        else:
            self._build()
        self.version = self.setting(".", "version")
        self.name = release or "working tree"
        self.packages = self.root / "distribution/kv-dist/target"
        self.installation = self.packages / f"ratis-kv-{self.version}/ratis-kv-{self.version}"
        self.launcher = self.installation / "bin/kv"

    def _build(self):
        print(f"building {self.root}", file=sys.stderr)
        run(["mvn", "-q", "-B", "-Denforcer.skip", "-DskipTests", "-pl", ":integration-tests,:kv-dist", "-am",
             "package", "dependency:build-classpath", "-Dmdep.outputFile=target/test-class-path"], self.root)

    def settings(self, module, element):
        """Returns the text of each such element in a module's pom."""
        return re.findall(f"<{element}>([^<]*)<", (self.root / module / "pom.xml").read_text())

    def setting(self, module, element):
        return next(iter(self.settings(module, element)), "")

    def class_path(self, module):
        """Returns what Surefire puts on the class path of a module's tests, except for the tests themselves."""
        target = self.root / module / "target"
        excluded = self.setting(module, "classpathDependencyExcludes").partition(":")[2]
        libraries = [Path(each) for each in (target / "test-class-path").read_text().split(os.pathsep)]
        libraries += [junit_launcher(each) for each in libraries if each.name.startswith("junit-platform-engine-")]
        own = [target / "classes"] if any(target.glob("classes/**/*.class")) else []
        return own + [each for each in libraries if each.suffix == ".jar" and each.parents[1].name != excluded]


def exceptions():
    """Returns the items that exceptions.txt explains."""
    return {line.split(" | ")[0] for line in (RELEASES / "exceptions.txt").read_text().splitlines()}


def junit_launcher(engine):
    """Returns the launcher that matches a JUnit engine's jar in the local Maven repository."""
    jar = Path(str(engine).replace("junit-platform-engine", "junit-platform-launcher"))
    if not jar.exists():
        run(["mvn", "-q", "-B", "-N", "dependency:get",
             f"-Dartifact=org.junit.platform:junit-platform-launcher:{jar.parent.name}"], ROOT)
    return jar


def compile_programs(tree):
    """Compiles the comparison's own Java programs against a version. They then run with both versions."""
    shutil.rmtree(WORK, ignore_errors=True)
    sources = ROOT / "integration-tests/src/test/java"
    programs = [sources / PACKAGE.replace(".", "/") / f"{name}.java" for name in ("OutageStories", "ReleaseCost")]
    programs += ROOT.glob("integration-tests/support/src/**/ReleaseTestRunner.java")
    run([JAVA + "javac", "-proc:none", "-d", PROGRAMS, "-sourcepath", sources,
         "-cp", joined(tree.class_path("integration-tests")), *programs])


def joined(class_path):
    return os.pathsep.join(map(str, class_path))


def run(command, directory=None):
    """Runs a command, and exits with its output if it fails."""
    result = subprocess.run(command, cwd=directory, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    if result.returncode:
        print(result.stdout, f"{command[0]} exited with {result.returncode}", sep="\n", file=sys.stderr)
        sys.exit(2)


def start(command, **options):
    """Starts a process in its own group, so that stopping it also stops its children."""
    if _stopped.is_set():
        raise SystemExit
    process = subprocess.Popen(command, text=True, errors="replace", start_new_session=True, **options)
    _processes.add(process)
    return process


def stop(process):
    with contextlib.suppress(KeyError, ProcessLookupError):
        _processes.remove(process)
        os.killpg(process.pid, signal.SIGKILL)
    process.wait()


def stop_all():
    _stopped.set()
    for process in list(_processes):
        stop(process)


@contextlib.contextmanager
def deadline(process, seconds):
    """Stops the process if the block takes longer."""
    timer = threading.Timer(seconds, stop, [process])
    timer.start()
    try:
        yield
    finally:
        timer.cancel()
