"""A real file system on a loop device, which can lose its power."""

import errno
import fcntl
import os
import struct
from collections.abc import Callable
from pathlib import Path

from .errors import RigError
from .host import run

FILE_SYSTEMS = ["ext4", "xfs", "btrfs"]
PAGE = 4096
IMAGE_BYTES = 640 << 20
# The ioctl that "xfs_io -x -c shutdown" sends, and its flag for writing neither data nor the journal.
SHUTDOWN, NO_LOG_FLUSH = 0x8004587D, 2


class Disk:
    """An image file, and the directory at which it is mounted."""

    def __init__(self, path: Path, file_system: str) -> None:
        self.path, self.file_system = path, file_system
        self._image, self._copy = path.with_suffix(".img"), path.with_suffix(".cut")
        path.mkdir(exist_ok=True)

    def format(self) -> None:
        self.discard()
        with open(self._image, "wb") as image:
            image.truncate(IMAGE_BYTES)
        run(f"mkfs.{self.file_system}", "-q", self._image)
        self._mount()

    def discard(self) -> None:
        """Unmounts the disk, which frees its loop device, and deletes the image."""
        self._unmount()
        self._image.unlink(missing_ok=True)
        self._copy.unlink(missing_ok=True)

    def sync_neighbour(self) -> None:
        """Syncs an unrelated file. That can commit the journal without a server's unsynced data."""
        with open(self.path / "neighbour", "ab", buffering=0) as file:
            file.write(b"x")
            os.fsync(file.fileno())

    def power_off(self, await_stop: Callable[[], object]) -> None:
        """Lets nothing more reach the disk.

        If the kernel cannot shut the file system down, as with btrfs on most kernels, this keeps a copy of the image.
        Before that it calls await_stop, which must return once no process writes."""
        directory = os.open(self.path, os.O_RDONLY)
        try:
            # On a directory that is not mounted, the ioctl would stop the machine's own file system.
            if os.fstat(directory).st_dev == self._image.stat().st_dev or not self.path.is_mount():
                raise RigError(f"{self._image} is not mounted at {self.path}")
            fcntl.ioctl(directory, SHUTDOWN, struct.pack("I", NO_LOG_FLUSH))
        except OSError as error:
            if error.errno != errno.ENOTTY:
                raise
            await_stop()
            run("cp", "--sparse=always", self._image, self._copy)
        finally:
            os.close(directory)

    def power_on(self) -> None:
        """Mounts what had reached the disk. No process may still use it."""
        self._unmount()
        if self._copy.exists():
            self._copy.replace(self._image)
        self._mount()

    def check_power_cut(self) -> None:
        """Shows that a cut keeps synced data, and loses unsynced data, both new and overwritten."""
        self.format()
        synced, unsynced = self.path / "synced", self.path / "unsynced"
        with open(synced, "wb", buffering=0) as file:
            file.write(b"old" * PAGE)
            os.fsync(file.fileno())
            os.pwrite(file.fileno(), b"new" * PAGE, 0)
        unsynced.write_bytes(b"new" * PAGE)
        self.power_off(lambda: None)
        self.power_on()
        if synced.read_bytes() != b"old" * PAGE or (unsynced.exists() and b"new" in unsynced.read_bytes()):
            raise RigError(f"a cut of {self.file_system} does not act like a power failure on this kernel")

    def _mount(self) -> None:
        run("mount", "-t", self.file_system, "-o", "loop", self._image, self.path)

    def _unmount(self) -> None:
        # After a shutdown, XFS cannot even stat its root.
        if str(self.path) in run("findmnt", "--list", "--noheadings", "--output", "TARGET").splitlines():
            run("umount", self.path)
