"""Uses the machine: its programs, clock, ports and mount table."""

import contextlib
import ctypes
import os
import socket
import subprocess
import time
from collections.abc import Callable, Iterator

from .errors import RigError

# The longest wait, in seconds, for anything that must happen.
PATIENCE = 60
CLONE_NEWNS = 0x20000


def run(*command: object) -> str:
    """Returns the output of a program, which must succeed."""
    words = [str(word) for word in command]
    try:
        result = subprocess.run(words, capture_output=True, text=True, timeout=2 * PATIENCE)
    except (OSError, subprocess.TimeoutExpired) as error:
        raise RigError(f"cannot run {words[0]}: {error}") from error
    if result.returncode:
        raise RigError(f"'{' '.join(words)}' exited with {result.returncode}: {result.stderr.strip()}")
    return result.stdout.strip()


def wait_for(condition: Callable[[], object], seconds: float = PATIENCE) -> bool:
    """Returns whether the condition came true in time."""
    end = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > end:
            return False
        time.sleep(0.02)
    return True


def isolate_mounts() -> None:
    """Hides later mounts from other processes. The kernel then removes them even if the rig is killed."""
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNS) != 0:
        raise RigError(f"cannot create a mount namespace: {os.strerror(ctypes.get_errno())}. Run this as root")
    run("mount", "--make-rprivate", "/")


@contextlib.contextmanager
def free_ports(first: int, count: int) -> Iterator[range]:
    """Yields consecutive free ports. It listens on the port before them, which keeps other runs away."""
    last = min(first + 1000, 65535)
    for guard_port in range(first, last - count, count + 1):
        ports = range(guard_port + 1, guard_port + 1 + count)
        with contextlib.ExitStack() as guard:
            try:
                guard.enter_context(socket.create_server(("127.0.0.1", guard_port)))
                for port in ports:
                    socket.create_server(("127.0.0.1", port)).close()
            except OSError:
                continue
            yield ports
            return
    raise RigError(f"found no {count + 1} consecutive free ports from {first} to {last}; choose another --port")
