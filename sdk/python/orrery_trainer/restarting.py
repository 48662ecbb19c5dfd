"""Clears a hunted trainer's variables without a new start: the process forks before its first call, and a child serves."""
import contextlib
import importlib
import os
import signal
import stat
import sys
from typing import Callable

# Orrery's requests and replies, and the descriptors 1 and 2.
SOCKETS_MAX = 4


def can_fork() -> bool:
    """Whether a fork is as good as this process. It would lack other threads, and share open files and sockets."""
    if sys.platform != "linux" or len(os.listdir("/proc/self/task")) > 1:
        return False
    paths = [f"/proc/self/fd/{name}" for name in os.listdir("/proc/self/fd")]
    modes = [os.stat(path).st_mode for path in paths if os.path.exists(path)]
    return not any(map(stat.S_ISREG, modes)) and sum(map(stat.S_ISSOCK, modes)) <= SOCKETS_MAX


def fork_server() -> "Callable[[], None] | None":
    """Returns in each child, with the function that replaces it by the next. None if this process must serve itself."""
    while can_fork():
        reading, writing = os.pipe()
        child = os.fork()
        if child == 0:
            os.close(reading)
            return lambda: _leave(writing)
        os.close(writing)
        # Orrery asks the whole group where it waits, and only the child is to answer.
        blocked = signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGURG])
        status = os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
        signal.sigtimedwait([signal.SIGURG], 0)
        signal.pthread_sigmask(signal.SIG_SETMASK, blocked)
        os.set_blocking(reading, False)
        with open(reading, "rb") as pipe:
            modules = (pipe.read() or b"").decode().split()
        if not modules:
            _end_like(status)
        for name in modules:
            importlib.import_module(name)
    return None


def _leave(writing: int) -> None:
    """Names the libraries that the parent is to import, since a first call takes seconds to do so."""
    os.write(writing, " ".join(name for name in ("numpy", "torch._dynamo", "opacus") if name in sys.modules).encode())
    os._exit(0)


def _end_like(status: int) -> None:
    if status < 0:
        with contextlib.suppress(OSError):
            signal.signal(-status, signal.SIG_DFL)
        os.kill(os.getpid(), -status)
    os._exit(status)
