"""Faster ways to the same results, for the parts of Flower in which a hunt of a small app spends most time."""
import logging
import sys
from typing import Callable

import numpy as np
from flwr.app import Array, Metadata, RecordDict

from .patches import replace
from .problems import OWN_FOLDER
from .records import numbers_in
from .scheduler import local


def _to_numpy(original: Callable, array: Array) -> np.ndarray:
    """`numpy.load` compiles the header of every array."""
    values = numbers_in(array.data) if array.stype == "numpy.ndarray" else None
    return original(array) if values is None else values.copy(order="K")


def _buffer_log() -> None:
    """Writes Flower's log without colours, and without waking the simulator for each line."""
    logger, stream = logging.getLogger("flwr"), sys.stderr.buffer
    handlers = list(logger.handlers)

    def log(original: Callable, level: int, text: object, values: tuple, **named) -> None:
        if named or logger.handlers != handlers or logging.root.handlers:
            return original(level, text, values, **named)
        if level >= handlers[0].level:
            try:
                line = f"{logging.getLevelName(level)}: {str(text) % values if values else text}\n"
            except (TypeError, ValueError):
                return original(level, text, values)
            stream.write(line.encode(errors="replace"))

    replace(logger, "_log", log)


def _noting_time(read: Callable) -> Callable:
    """A message's times tell an app the time, so that its reply cannot be reused at another."""
    def note(metadata: Metadata) -> object:
        code = sys._getframe(1).f_code
        if local.thread and code.co_name != "_limit_reply_ttl" and not code.co_filename.startswith(OWN_FOLDER):
            local.thread.scheduler.has_seen_time = True
        return read(metadata)

    return note


def install_shortcuts() -> None:
    replace(Array, "numpy", _to_numpy)
    _buffer_log()

    # Each assignment to a record builds two `Callable[…]` types for `typing.cast`, which ignores them.
    for kind in RecordDict.__mro__:
        if kind.__name__ == "TypedDict":
            sys.modules[kind.__module__].Callable = tuple

    Metadata.__repr__ = _noting_time(Metadata.__repr__)
    for name in ("created_at", "ttl"):
        field = getattr(Metadata, name)
        setattr(Metadata, name, field.getter(_noting_time(field.fget)))
