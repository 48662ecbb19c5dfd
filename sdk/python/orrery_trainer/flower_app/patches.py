"""Routes the standard library's clocks, waits, threads and entropy to the scheduler of the calling thread.

Waits and threads are virtual where the user's code or Flower's asks for them. Those of other libraries stay real,
because a data loader or a progress bar waits for real work.
"""
import _thread
import builtins
import concurrent.futures
import contextlib
import ctypes
import datetime
import functools
import gc
import hashlib
import io
import itertools
import logging
import math
import os
import queue
import random
import signal
import sys
import tempfile
import threading
import time
import timeit
import uuid
import weakref
from typing import Callable, Iterator

from .problems import is_app, is_flower, is_library
from .scheduler import EPOCH_S, VirtualThread, local, never_ready

# The user's code sees time pass between two readings of a clock, since it may divide by their difference.
READING_US = 100
POOL_THREADS = 32  # Python's default depends on the machine's cores.

# These modules act for their caller.
_AGENTS = {__name__, "threading", "queue", "sched", "random", "secrets", "uuid"}
_AGENTS |= {"concurrent.futures._base", "concurrent.futures.thread"}
# Functions of these names tell their caller the time, in whichever library. `eval` runs a "<module>".
_DATE_FUNCTIONS = {"now", "utcnow", "today", "time", "<module>"}
# These loops of Flower do nothing until the set of nodes changes.
_NODE_POLLS = {"sample_nodes", "_update_client_manager"}


def _caller():
    frame = sys._getframe(1)
    while frame.f_back and frame.f_globals.get("__name__") in _AGENTS:
        frame = frame.f_back
    return frame


def _app_thread() -> "VirtualThread | None":
    """The calling thread, if it is scheduled and the call is not a library's."""
    if local.thread is None:
        return None
    code = _caller().f_code
    # TensorBoard's thread writes into the app's folder, so it must run only while that app does.
    is_scheduled = is_app(code.co_filename) or code.co_filename.endswith("/event_file_writer.py")
    return local.thread if is_scheduled or code.co_name == "_run_thread" else None


def replace(owner: object, name: str, virtual: Callable, applies: Callable = lambda: local.thread) -> None:
    """Calls `virtual(original, …)` in the place of a function, whenever `applies()`."""
    original = getattr(owner, name)

    def either(*arguments, **named):
        return virtual(original, *arguments, **named) if applies() else original(*arguments, **named)

    # Like a built-in function, a static method does not bind when a class has it as an attribute.
    wrapped = functools.wraps(original)(either)
    setattr(owner, name, wrapped if isinstance(owner, type) else _Unbound(wrapped))


def call_for_app(function: Callable) -> Callable:
    """A `virtual` for `replace`, whose locks count as those of its caller."""
    return lambda _, *arguments, **named: function(*arguments, **named)


class _Unbound(staticmethod):
    def __reduce__(self) -> str:
        return self.__name__


def _wait(thread: VirtualThread, is_ready: Callable[[], bool], seconds: float) -> bool:
    code = _caller().f_code
    if code.co_name in _NODE_POLLS and is_flower(code.co_filename) and seconds < math.inf:
        since_us, thread.watches_nodes = thread.scheduler.now_us, True
        thread.wait(lambda: thread.has_stale_nodes or is_ready())
        thread.watches_nodes = False
        # The loop would have polled every `seconds` meanwhile, so only the rest of the current period is left.
        seconds -= (thread.scheduler.now_us - since_us) / 1e6 % seconds
    return thread.wait(is_ready, seconds)


def _sleep(original: Callable, seconds: float) -> None:
    # A library that sleeps after polling the Grid, such as one for retries, waits for virtual events.
    if seconds < 0 or not (_app_thread() or local.thread.polls):
        original(seconds)
    else:
        _wait(local.thread, never_ready, max(float(seconds), 0.001))


def _stamps_message(frame) -> bool:
    """Whether Flower reads the clock only to date a new message that has no TTL of its own."""
    outer = frame.f_back
    is_flowers = frame.f_code.co_name == "now" and is_flower(outer.f_code.co_filename)
    return is_flowers and outer.f_code.co_filename.endswith("/message.py") and outer.f_locals.get("ttl") is None


def _read_clock_us() -> int:
    frame = _caller()
    path = frame.f_code.co_filename
    if is_app(path) or frame.f_code.co_name in _DATE_FUNCTIONS:
        local.thread.scheduler.has_seen_time |= not _stamps_message(frame)
    else:
        local.thread.scheduler.library_clocks.add((path, frame.f_lineno))
    if not is_library(path) and not is_flower(path):
        local.thread.scheduler.now_us += READING_US
    return EPOCH_S * 1_000_000 + local.thread.scheduler.now_us


def _patch_clocks() -> None:
    for name in ("time", "monotonic", "perf_counter", "process_time", "thread_time"):
        # Libraries write the date into their results, and measure their real waits with the other clocks.
        applies = (lambda: local.thread) if name == "time" else _app_thread
        replace(time, name, lambda _: _read_clock_us() / 1e6, applies)
        replace(time, f"{name}_ns", lambda _: _read_clock_us() * 1000, applies)
    for name in ("gmtime", "localtime", "ctime"):
        replace(time, name, lambda original, at=None: original(time.time() if at is None else at))
    replace(time, "strftime", lambda original, form, at=None: original(form, at or time.localtime()))
    replace(time, "sleep", _sleep)
    threading._time = queue.time = time.monotonic
    timeit.default_timer = time.perf_counter

    # The type is changed in place: compiled libraries such as pandas break if a subclass takes its name.
    methods = gc.get_referents(datetime.datetime.__dict__)[0]
    methods["now"] = classmethod(lambda cls, tz=None: cls.fromtimestamp(time.time(), tz))
    methods["utcnow"] = classmethod(lambda cls: cls.now(datetime.timezone.utc).replace(tzinfo=None))
    ctypes.pythonapi.PyType_Modified(ctypes.py_object(datetime.datetime))


class _Lock:
    """A lock that waits in virtual time. Python builds events, conditions, queues and futures on it."""

    def __new__(cls):
        return super().__new__(cls) if _app_thread() else _thread.allocate_lock()

    def __init__(self):
        real = self._real = _thread.allocate_lock()
        self.release, self.locked, self._at_fork_reinit = real.release, real.locked, real._at_fork_reinit

    def acquire(self, blocking: bool = True, timeout: float = -1) -> bool:
        thread = local.thread
        if thread is None or not blocking or not self.locked():
            return self._real.acquire(blocking, timeout)
        if timeout < 0 and thread.scheduler.threads == [thread.scheduler.main] and not thread.scheduler.is_closed:
            return self._real.acquire()  # Only a library's thread can release it, such as that of a process pool.
        return _wait(thread, lambda: not self.locked(), math.inf if timeout < 0 else timeout) and self._real.acquire()

    __enter__ = acquire

    def __exit__(self, *_) -> None:
        self.release()


class _SimpleQueue(queue.SimpleQueue):
    def __new__(cls):
        return queue._PySimpleQueue() if _app_thread() else super().__new__(cls)


def _start(_, real: threading.Thread) -> None:
    local.thread.scheduler.start(real)


def _join(original: Callable, real: threading.Thread, timeout: "float | None" = None) -> None:
    other = next((one for one in local.thread.scheduler.threads if one.real is real), None)
    if other is None:
        original(real, timeout)
    else:
        local.thread.wait(lambda: other.is_done, math.inf if timeout is None else timeout)


def _make_pool(original: Callable, pool: object, max_workers: "int | None" = None, *rest, **named) -> None:
    original(pool, POOL_THREADS if max_workers is None else max_workers, *rest, **named)


def _patch_threads() -> None:
    threading.Lock = threading._allocate_lock = _Lock
    queue.SimpleQueue = _SimpleQueue
    replace(threading, "RLock", lambda _: threading._PyRLock(), _app_thread)
    replace(threading.Thread, "start", _start, _app_thread)
    replace(threading.Thread, "join", _join)
    replace(concurrent.futures.ThreadPoolExecutor, "__init__", _make_pool, _app_thread)
    seed_hashes(concurrent.futures.Future)


def _add_handler(original: Callable, logger: logging.Logger, hdlr: logging.Handler) -> None:
    original(logger, hdlr)
    scheduler = local.thread.scheduler
    hdlr.addFilter(lambda _: local.thread is None or local.thread.scheduler is scheduler)
    scheduler.cleanups.append(lambda: logger.removeHandler(hdlr))
    if logger is not logging.root:  # Another process may ask whether the logger has a handler yet.
        scheduler.swaps.append(functools.partial(_swap_handler, logger, hdlr, []))


def _swap_handler(logger: logging.Logger, handler: logging.Handler, removed: list) -> None:
    if removed:
        logger.handlers.append(removed.pop())
    elif handler in logger.handlers:
        logger.removeHandler(handler)
        removed.append(handler)


def _open(original: Callable, *arguments, **named) -> object:
    file = original(*arguments, **named)
    if file.writable():
        reference = weakref.ref(file)
        local.thread.scheduler.cleanups.append(lambda: _flush(reference()))
    return file


def _flush(file: object) -> None:
    if file is not None:
        with contextlib.suppress(ValueError, OSError):  # It is closed.
            file.flush()


def _patch_exit() -> None:
    """Makes the end of a virtual process do what that of a real one does."""
    replace(logging.Logger, "addHandler", _add_handler, lambda: _app_thread() or _configures_logging())
    replace(io, "open", _open)
    builtins.open = io.open
    # Apps never run on the main thread, which alone may handle signals.
    replace(signal, "signal", lambda _, number, handler: signal.getsignal(number))


def _configures_logging() -> bool:
    return local.thread is not None and _caller().f_code.co_name == "basicConfig"


def _draw_bytes(original: Callable, size: int) -> bytes:
    """Each calling function has its own stream, so what a library draws on first use shifts no other draw."""
    frame, scheduler = _caller(), local.thread.scheduler
    stream = f"{frame.f_globals.get('__name__')}:{frame.f_code.co_name}"
    if stream.startswith(("tempfile:", "multiprocessing.")):  # Their names and keys protect real resources.
        return original(size)
    if frame.f_code.co_name == "<module>" and is_library(frame.f_code.co_filename):  # It outlives the run.
        return original(size)

    scheduler.draws[stream] += 1
    return hashlib.shake_256(f"{scheduler.seed} {stream} {scheduler.draws[stream]}".encode()).digest(size)


def _draw_integer(size: int) -> int:
    return int.from_bytes(os.urandom(size), "little")


def seed_hashes(kind: type) -> None:
    """Makes the order of a set of such objects depend on the seed instead of their addresses."""
    def initialize(original: Callable, self: object, *arguments, **named) -> None:
        self._seeded_hash = _draw_integer(7)
        original(self, *arguments, **named)

    replace(kind, "__init__", initialize)
    kind.__hash__ = lambda self: getattr(self, "_seeded_hash", None) or object.__hash__(self)


def _seed(original: Callable, generator: random.Random, a: object = None, version: int = 2) -> None:
    original(generator, _draw_integer(16) if a is None else a, version)


def _name_temporary_files(original: Callable) -> Iterator[str]:
    """A temporary file within the project may be left by a kill, and `torch.save` writes its name into it."""
    if "/orrery-flower-" not in os.path.abspath(os.fsdecode(_caller().f_locals.get("dir") or "/")):
        return original()
    scheduler = local.thread.scheduler
    scheduler.draws["temporary files"] += 1
    start = f"{scheduler.seed} {scheduler.draws['temporary files']}"
    return (hashlib.sha256(f"{start} {attempt}".encode()).hexdigest()[:8] for attempt in itertools.count())


def _patch_entropy() -> None:
    from cryptography.hazmat.primitives.asymmetric import ec, ed25519, x25519

    def make_key(_, curve, backend=None):
        return ec.derive_private_key(1 + _draw_integer(curve.key_size // 8 - 1), curve)

    replace(os, "urandom", _draw_bytes)
    random._urandom = os.urandom  # `secrets` and NumPy's unseeded generators draw from here.
    replace(random.Random, "seed", _seed)
    random.seed = random._inst.seed
    replace(tempfile, "_get_candidate_names", _name_temporary_files)
    replace(uuid, "uuid1", lambda *_, **__: uuid.UUID(bytes=os.urandom(16), version=1))
    replace(ec, "generate_private_key", make_key)
    for kind in (ed25519.Ed25519PrivateKey, x25519.X25519PrivateKey):
        replace(kind, "generate", lambda _, kind=kind: kind.from_private_bytes(os.urandom(32)))


def install() -> None:
    """Must precede the import of Flower, which binds some of these functions to names of its own."""
    _patch_clocks()
    _patch_threads()
    _patch_exit()
    _patch_entropy()
