"""Describes what went wrong, in words that are the same on every machine."""
import functools
import glob
import importlib.util
import os
import re
import sys
import sysconfig
import traceback

from ..aborts import Abort, find_trouble

OWN_FOLDER = os.path.dirname(os.path.dirname(__file__)) + os.sep
STANDARD_FOLDER = sysconfig.get_path("stdlib") + os.sep
# The folders of installed packages. With `pip install --target` they have any name. The first path is the current folder.
_PACKAGE_FOLDERS = tuple(path + os.sep for path in sys.path[1:] if glob.glob(f"{glob.escape(path)}/*.dist-info"))
LINES_MAX = 80
TEXT_MAX = 1000

# An exception in Flower's messages and records belongs to the line that uses them.
_FLOWER_VALUES = re.compile(r"/flwr/(?:app/|common/(?:record/|message))")
_PREFIXES = re.compile(r"""/[^\s'"]*/(?:(?:site|dist)-packages/|orrery-flower-\w+/(?:up/)*project/?)""")


class Problem(BaseException):
    """The project cannot be simulated. No `except Exception` of the app catches this."""

    def __init__(self, kind: str, message: str, lines: "list[str] | None" = None):
        super().__init__(message)
        self.head = {"problem": message, "kind": kind, **({"traceback": lines} if lines else {})}


def without_copy(text: str, top_pattern: str = r"""/[^\s'"]*/orrery-flower-\w+""") -> str:
    """Makes paths into the project's copy relative, since its name differs between hosts."""
    if "orrery-flower-" in text:
        for folder, relative in (("/up/up/project", "."), ("/up/up", ".."), ("/up", "../..")):
            text = re.sub(top_pattern + folder, relative, text)
    return text


def portable(text: str) -> str:
    """The text without this machine's folders and memory addresses."""
    text = without_copy(_PREFIXES.sub("", text[: 4 * TEXT_MAX])).replace(STANDARD_FOLDER, "")
    for folder in _PACKAGE_FOLDERS:
        text = text.replace(folder, "")
    return re.sub(r" at 0x[0-9a-f]+", "", text)[:TEXT_MAX].encode(errors="replace").decode()


@functools.cache
def _flower_folder() -> str:
    return os.path.dirname(importlib.util.find_spec("flwr").origin) + os.sep


def is_flower(path: str) -> bool:
    """Whether a source file is Flower's. A folder named flwr does not tell: many an environment has that name."""
    return path.startswith(_flower_folder())


def is_library(path: str) -> bool:
    starts = (STANDARD_FOLDER, OWN_FOLDER, "<", *_PACKAGE_FOLDERS)
    return "-packages/" in path or path.startswith(starts) or path.endswith((".pyx", ".pxi"))


def is_app(path: str) -> bool:
    """Whether a source file is the user's or Flower's."""
    return is_flower(path) or not is_library(path)


def _short(path: str) -> str:
    return portable(path.replace(_flower_folder(), "flwr/"))


def place_of(frames: list) -> str:
    """The innermost line of the app among (frame, line) pairs, outermost first."""
    for frame, line in reversed(frames):
        if is_app(frame.f_code.co_filename) and not _FLOWER_VALUES.search(frame.f_code.co_filename):
            return f"{_short(frame.f_code.co_filename)}:{line}"
    return "pyproject.toml"


def lines_of(frames: list) -> "list[str]":
    """A traceback without the frames of the simulator and of Python's import and thread start."""
    lines = []
    for frame in traceback.StackSummary.extract(frames[-LINES_MAX:]):
        hidden = (OWN_FOLDER, "<frozen importlib", STANDARD_FOLDER + "importlib", STANDARD_FOLDER + "threading")
        if not frame.filename.startswith(hidden):
            lines.append(f'  File "{_short(frame.filename)}", line {frame.lineno}, in {frame.name}')
            lines.extend([f"    {frame.line[:TEXT_MAX]}"] if frame.line else [])
    return ["Traceback (most recent call last):", *lines]


def describe(error: BaseException, causes_max: int = 2) -> dict:
    """An exception's type, message, place and traceback."""
    frames = list(traceback.walk_tb(error.__traceback__))
    kind, message, place = type(error).__name__, portable(str(error)), place_of(frames)
    if isinstance(error, SyntaxError) and error.filename:
        message, place = error.msg, f"{_short(error.filename)}:{error.lineno}"

    lines = [*lines_of(frames), *f"{kind}: {message}".splitlines()]
    cause = error.__cause__ or (None if error.__suppress_context__ else error.__context__)
    if cause is not None and causes_max > 0:
        lines = [*describe(cause, causes_max - 1)["traceback"], "This led to another exception:", *lines]
    return {"type": kind, "message": message, "place": place, "traceback": lines[-LINES_MAX:]}


def abort_on_trouble(error: "BaseException | None") -> None:
    """Raises `Abort` if trouble of the real machine has caused an exception."""
    if code := find_trouble(error):
        place = place_of(list(traceback.walk_tb(error.__traceback__)))
        raise Abort(code, f"{type(error).__name__} at {place}: {portable(str(error))}".rstrip(": "))
