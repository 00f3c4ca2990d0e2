"""Builds and controls tripwire.c."""

import enum
import os
import struct
from pathlib import Path
from typing import NamedTuple

from .host import run

IDLE, ARMED, COUNTING, TRIPPED = range(4)
# The state, the calls to skip, the action, the pattern, and the call that has tripped.
LAYOUT = struct.Struct("3i244s768s")
STATE = struct.Struct("i")


class Action(enum.IntEnum):
    """BEFORE and AFTER stop the whole process. STALL blocks only the calling thread, before its call."""

    BEFORE = 1
    AFTER = 2
    STALL = 3


class Trip(NamedTuple):
    """From the first call that matches the pattern on, `skip` calls of any kind pass, and the next one trips.

    The pattern is an extended glob for a text such as "rename ./data/file"."""

    pattern: str
    action: Action
    skip: int = 0


def build(directory: Path) -> Path:
    """Compiles the library, and returns its path."""
    library = directory / "tripwire.so"
    run("gcc", "-shared", "-fPIC", "-Wall", "-o", library, Path(__file__).with_suffix(".c"), "-ldl")
    return library


class Tripwire:
    """Watches the file operations of one process on one disk. It trips at most once."""

    def __init__(self, library: Path, file: Path, root: Path) -> None:
        self._file = file
        self.environment = {"LD_PRELOAD": str(library), "TRIP_FILE": str(file), "TRIP_ROOT": str(root)}

    def reset(self) -> None:
        """Prepares the wire for a new process."""
        self._file.write_bytes(bytes(LAYOUT.size))

    def arm(self, trip: Trip) -> None:
        with open(self._file, "r+b", buffering=0) as file:
            file.write(LAYOUT.pack(IDLE, trip.skip, trip.action, trip.pattern.encode(), b""))
            # The process must not see the new state before the rest.
            os.pwrite(file.fileno(), STATE.pack(ARMED), 0)

    def has_matched(self) -> bool:
        """Returns whether a call has matched the pattern, even if too few have followed it."""
        return STATE.unpack_from(self._file.read_bytes())[0] in (COUNTING, TRIPPED)

    def tripped(self) -> str:
        """Returns where the process has stopped, such as "before rename ./data/file"; empty if it has not."""
        state, _, action, _, call = LAYOUT.unpack(self._file.read_bytes())
        return f"{Action(action).name.lower()} {os.fsdecode(call.rstrip(bytes(1)))}" if state == TRIPPED else ""
