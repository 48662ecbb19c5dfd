"""Recognises trouble of the real machine, which is no fault of the user's code. Orrery adds the remedy for each code."""
import contextlib
import errno
import os
import re

CAUSES_MAX = 16
# A disk with less room counts as full. NumPy and PyTorch report a short write without its cause.
FREE_BYTES_MIN = 64 * 1024

_BY_ERRNO = {
    errno.ENOSPC: "disk", errno.EDQUOT: "disk", errno.ENOMEM: "memory", errno.EMFILE: "openFiles", errno.ENFILE: "openFiles",
}
# Compiled libraries and error replies have only words.
_BY_WORDS = {
    "disk": r"no space left on device|disk quota exceeded|database or disk is full|not enough (?:free|disk) space"
            r"|\d requested and \d+ written|PytorchStreamWriter failed writing",
    "memory": r"MemoryError|out of memory|can(?:no|')t allocate memory|not enough memory|bad_alloc|OOM when allocating"
              r"|(?:unable to|failed to|could not) allocate (?:[\d.]+ ?(?:[KMGTPE]i?B|bytes)|memory)|_ALLOC_FAILED"
              r"|can't start new thread|failed to map segment|killed by signal: Killed|<Signals.SIGKILL|SIGKILL\(-9\)",
    "openFiles": r"too many open files",
}


class Abort(BaseException):
    """Ends a call without a result. No `except Exception` of the user's catches it."""

    def __init__(self, code: str, message: str):
        super().__init__(message)
        self.head = {"error": message, "abort": code}


def find_trouble_in_text(text: str) -> "str | None":
    """The code of the trouble that a message names."""
    return next((code for code, words in _BY_WORDS.items() if re.search(words, text, re.IGNORECASE)), None)


def find_trouble(error: "BaseException | None") -> "str | None":
    """The code of the trouble that has caused an exception."""
    errors = [] if error is None else [error]
    for one in errors:
        if isinstance(one, MemoryError):
            return "memory"
        if isinstance(one, OSError) and one.errno in _BY_ERRNO:
            return _BY_ERRNO[one.errno]
        if code := find_trouble_in_text(f"{type(one).__name__}: {one}"):
            return code

        members = one.exceptions if type(one).__name__.endswith("ExceptionGroup") else ()
        causes = [cause for cause in (one.__cause__, one.__context__, *members) if cause is not None]
        errors += causes[: CAUSES_MAX - len(errors)]
    return None


def require_room(folder: str) -> None:
    """Aborts if a folder's disk is full, since the user's code may have hidden a failed write."""
    with contextlib.suppress(OSError):  # Not every file system tells.
        disk = os.statvfs(folder)
        free_blocks = disk.f_bfree if os.geteuid() == 0 else disk.f_bavail
        if disk.f_blocks > 0 and free_blocks * disk.f_frsize < FREE_BYTES_MIN:
            raise Abort("disk", f"no space is left in {folder}")
