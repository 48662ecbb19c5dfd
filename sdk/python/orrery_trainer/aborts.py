"""Recognises trouble of the real machine, which is no fault of the user's code. Orrery adds the remedy for each code."""
import contextlib
import errno
import os
import re

CAUSES_MAX = 16
# A disk with less room counts as full. NumPy and PyTorch report a short write without its cause.
FREE_BYTES_MIN = 64 * 1024

_BY_ERRNO = {
    errno.ENOSPC: "disk", errno.EDQUOT: "disk", errno.EFBIG: "fileSize", errno.ENOMEM: "memory",
    errno.EMFILE: "openFiles", errno.ENFILE: "openFiles",
}
# Compiled libraries and error replies have only words. These must begin a clause, as they do in the real messages.
_CLAUSE_START = r"(?:^|[:.,\]] +|<'|<class '|\(|= ')"
_BY_WORDS = {
    "disk": r"no space left on device|disk quota exceeded|database or disk is full|not enough (?:free|disk) space"
            r"|\d+ requested and \d+ written|PytorchStreamWriter failed writing",
    "memory": r"[\w.]*MemoryError(?:$|[:(]|'>)|(?:CUDA|HIP|XPU|MPS backend|C|RESOURCE_EXHAUSTED:)(?: error:)? out of memory"
              r"|can(?:no|')t allocate memory|DefaultCPUAllocator: not enough memory|std::bad_alloc|OOM when allocating"
              r"|(?:unable to|failed to|could not) allocate (?:[\d.]+ ?(?:[KMGTPE]i?B|bytes)|memory)|\w+_ALLOC_FAILED"
              r"|can't start new thread|failed to map segment",
    "fileSize": r"file too large",
    "openFiles": r"too many open files",
}
_KILLED_CHILD = re.compile(r"killed by signal: Killed|<Signals.SIGKILL|SIGKILL\(-9\)")
# These are mistakes in the code, even if they quote trouble or occur in its handler.
_MISTAKES = (ArithmeticError, AssertionError, AttributeError, LookupError, NameError, SyntaxError, TypeError)


class Abort(BaseException):
    """Ends a call without a result. No `except Exception` of the user's catches it."""

    def __init__(self, code: str, message: str):
        super().__init__(message)
        self.head = {"error": message, "abort": code}


def find_trouble_in_text(text: str) -> "str | None":
    """The code of the trouble that a message names."""
    for code, words in _BY_WORDS.items():
        if re.search(f"{_CLAUSE_START}(?:{words})", text, re.IGNORECASE | re.MULTILINE):
            return code
    return "memory" if _KILLED_CHILD.search(text) else None


def find_trouble(error: "BaseException | None") -> "str | None":
    """The code of the trouble that has caused an exception."""
    errors = [] if error is None else [error]
    for one in errors:
        if isinstance(one, MemoryError) or type(one).__name__ == "OutOfMemoryError":
            return "memory"
        if isinstance(one, OSError) and one.errno in _BY_ERRNO:
            return _BY_ERRNO[one.errno]
        if isinstance(one, _MISTAKES) and one.__cause__ is None:
            continue
        if code := find_trouble_in_text(str(one)):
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
