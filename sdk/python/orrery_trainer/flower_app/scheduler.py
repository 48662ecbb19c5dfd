"""Runs the threads of an app one at a time, in a fixed order and in virtual time.

A thread runs until it waits. The interpreter's main thread then chooses the next one, and watches the real time.
"""
import _thread
import contextlib
import ctypes
import math
import os
import sys
import threading
import time
import traceback
from collections import Counter
from typing import Callable, Iterator

from ..aborts import Abort
from .loops import find_endless_loop
from .problems import OWN_FOLDER, Problem, lines_of, place_of

EPOCH_S = 1_767_225_600  # Virtual time 0 is the start of 2026, UTC.
THREADS_MAX = 2000
KILLS_MAX = 100
WATCH_S = 0.1
# A call that is out of time after so many waits and so much virtual time is polling, not computing.
POLLS_MIN = 1000
POLLING_US_MIN = 60_000_000
# A hunt names an endless loop after this share of a call's time, well before its whole run is out of time.
LOOP_TIME_SHARE = 1 / 3 if "ORRERY_PROTECT_FILES" in os.environ else 1
LOOP_TIME_S_MAX = 30 if LOOP_TIME_SHARE < 1 else math.inf

# The endless loops that have been named. The other nodes need not wait as long.
_known_loops: set = set()


class _Local(threading.local):
    thread: "VirtualThread | None" = None


local = _Local()
os.register_at_fork(after_in_child=lambda: setattr(local, "thread", None))


class Killed(BaseException):
    """Unwinds a thread whose virtual process has ended."""


@contextlib.contextmanager
def unscheduled() -> Iterator[None]:
    """Gives the calling thread real time and real waits."""
    thread, local.thread = local.thread, None
    try:
        yield
    finally:
        local.thread = thread


def never_ready() -> bool:
    """The condition of a wait that only time ends."""
    return False


def _held_lock():
    lock = _thread.allocate_lock()
    lock.acquire()
    return lock


class VirtualThread:
    """A real thread that runs only in its turns."""

    def __init__(self, scheduler: "Scheduler", real: threading.Thread):
        self.scheduler, self.real = scheduler, real
        self.turn, self.pause = _held_lock(), _held_lock()
        self.is_ready: Callable[[], bool] = lambda: True
        self.until_us = math.inf
        self.is_done = False
        self.polls = 0  # Questions to the Grid since the last wait or message.
        self.has_stale_nodes = True
        self.watches_nodes = False
        self.object_numbers: dict[int, tuple] = {}  # Filled by libraries.py.
        self._kills = 0

    def wait(self, is_ready: Callable[[], bool] = never_ready, seconds: float = math.inf) -> bool:
        """Waits for a condition, at most for a virtual duration, and says whether it holds."""
        scheduler = self.scheduler
        self.is_ready, self.polls = is_ready, 0
        scheduler.waits += 1
        self.until_us = math.inf if seconds == math.inf else scheduler.now_us + max(1, round(seconds * 1e6))

        # A thread that catches `Killed` again and again never gets another turn.
        is_paused = self._kills > KILLS_MAX if scheduler.is_closed else scheduler.advance() is not self
        if is_paused:
            self.pause.release()
            self.turn.acquire()
        if scheduler.is_closed:
            self._kills += 1
            raise Killed
        return is_ready()

    def frames(self) -> list:
        frame = sys._current_frames().get(self.real.ident)
        return list(traceback.walk_stack(frame))[::-1] if frame else []


class Scheduler:
    """The clock and the threads of one virtual process. It ends when `main` does."""

    def __init__(self, name: str, seed: str, now_us: int, main: Callable[[], object]):
        self.name, self.seed, self.now_us = name, seed, now_us
        self.horizon_us = self._resumed_us = now_us
        self.waits = 0  # Since it was resumed.
        self.draws: Counter = Counter()
        self.cleanups: list[Callable[[], object]] = []
        self.threads: list[VirtualThread] = []
        self.is_closed = self.has_seen_time = False
        self.result = self.error = self.problem = self._running = None
        self.thread_error: "BaseException | None" = None  # The first that ended a thread other than `main`.
        self.main = self.start(threading.Thread(target=lambda: setattr(self, "result", main()), daemon=True))

    def start(self, real: threading.Thread) -> VirtualThread:
        if len(self.threads) >= THREADS_MAX:
            raise Problem("limit", f"the {self.name} has more than {THREADS_MAX} threads. Use a pool of threads")
        thread, body = VirtualThread(self, real), real.run
        real.run = lambda: self._run_thread(thread, body)
        with unscheduled():
            real.start()
        self.threads.append(thread)
        return thread

    def _run_thread(self, thread: VirtualThread, body: Callable[[], None]) -> None:
        thread.turn.acquire()
        local.thread = thread
        try:
            if not self.is_closed:
                body()
        except Killed:
            pass
        except (Problem, Abort) as problem:
            self.problem = problem
        except BaseException as error:
            if thread is self.main:
                self.error = error
            elif not isinstance(error, SystemExit) and not self.is_closed:
                self.thread_error = self.thread_error or error
                traceback.print_exc()
        finally:
            local.thread, thread.is_done = None, True
            thread.pause.release()

    def advance(self) -> "VirtualThread | None":
        """Moves the clock to the next turn within the horizon, and gives its thread."""
        for thread in self.threads:
            if thread.is_ready():
                return thread
        if self.main.is_done:
            return None

        thread = min(self.threads, key=lambda one: one.until_us)
        if thread.until_us > self.horizon_us or thread.until_us == math.inf:
            return None
        self.now_us = max(self.now_us, thread.until_us)
        return thread

    def run(self, horizon_us: float, limit_s: float) -> None:
        """Runs until `main` has ended or all threads wait beyond the horizon."""
        self.horizon_us, self._resumed_us, self.waits = horizon_us, self.now_us, 0
        started = time.monotonic()
        while thread := self.advance():
            thread.turn.release()
            self._running = thread
            while not thread.pause.acquire(timeout=WATCH_S):
                self._check_time(thread, time.monotonic() - started, limit_s)
            self._running = None

            if thread.is_done:
                thread.real.join()
                self.threads.remove(thread)
            else:
                self._check_time(thread, time.monotonic() - started, limit_s)
            if self.problem:
                raise self.problem

    def _check_time(self, thread: VirtualThread, spent_s: float, limit_s: float) -> None:
        is_due = spent_s >= min(limit_s * LOOP_TIME_SHARE, LOOP_TIME_S_MAX)
        if spent_s < limit_s and not (thread is self._running and (is_due or _known_loops)):
            return
        frames = thread.frames()
        loop = find_endless_loop(frames)
        if loop is not None and is_due:
            _known_loops.add(loop)
        if spent_s < limit_s:
            if loop in _known_loops:
                raise self.endless(thread, "was still running in a loop that cannot end")
            return

        what = f"was still running after {limit_s:g} s of real time"
        is_polling = self.waits >= POLLS_MIN and self.now_us - self._resumed_us >= POLLING_US_MIN
        if loop is not None or is_polling:
            raise self.endless(thread, what)

        message = f"the {self.name} {what}, at {place_of(frames)}"
        if any(frame.f_code.co_filename == f"{OWN_FOLDER}flower_app/hub.py" for frame, _ in frames):
            message += ". It was loading a data set: fill the cache once with `orrery run`"
        raise Abort("slowApp", message)

    def endless(self, thread: VirtualThread, what: str) -> Problem:
        frames = thread.frames()
        remedy = "End the loop or wait there; if the work needs that long, raise flower.timeout"
        return Problem("endless", f"the {self.name} {what}, at {place_of(frames)}. {remedy}", lines_of(frames))

    def close(self) -> None:
        """Unwinds the threads that are left."""
        self.is_closed = True
        for thread in self.threads:
            if thread is self._running and not thread.is_done:
                _interrupt(thread)
            if thread.turn.locked():
                thread.turn.release()
            if not thread.pause.acquire(timeout=1):
                _interrupt(thread)

        self.threads.clear()
        while self.cleanups:
            self.cleanups.pop()()


def _interrupt(thread: VirtualThread) -> None:
    ctypes.pythonapi.PyThreadState_SetAsyncExc(ctypes.c_ulong(thread.real.ident), ctypes.py_object(Killed))
