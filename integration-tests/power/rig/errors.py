"""The two ways in which a run can fail."""


class Fault(Exception):
    """A server has broken a promise, or has not done what a moment waits for."""


class RigError(Exception):
    """The rig cannot work on this machine. That says nothing about the servers."""
