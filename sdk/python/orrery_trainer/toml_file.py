"""Reads a TOML file in bounded time. Python's parser takes quadratic time for a key with many parts."""
import re
import tomllib
from pathlib import Path

BYTES_MAX = 2**20
DEPTH_MAX = 100
DOTS_MAX = 20_000
KEY_LENGTH_MAX = 1000

_TOO_DEEP = f"it is nested more than {DEPTH_MAX} levels deep"
# Each alternative matches whenever its first character does, so no text is read twice.
_STRINGS_AND_COMMENTS = re.compile(
    r'"""(?:[^"\\]|\\.|"(?!""))*"{0,5}' r"|'''(?:[^']|'(?!''))*'{0,5}" r'|"(?:[^"\\\n]|\\.)*"?' r"|'[^'\n]*'?|#[^\n]*",
    re.DOTALL,
)


def load_toml(path: Path) -> dict:
    """Raises OSError, or ValueError for a file that is not TOML or exceeds a limit."""
    if path.stat().st_size > BYTES_MAX:
        raise ValueError(f"it has more than {BYTES_MAX} bytes")
    text = path.read_text("utf-8-sig")

    dots = [word.count(".") for word in re.split(r"[\n=,]", _STRINGS_AND_COMMENTS.sub("", text))]
    if max(dots) >= DEPTH_MAX:
        raise ValueError(_TOO_DEEP)
    if sum(count for count in dots if count > 1) > DOTS_MAX:  # A single dot may be a number's.
        raise ValueError(f"its keys have more than {DOTS_MAX} parts")

    try:
        table = tomllib.loads(text)
    except RecursionError:
        raise ValueError(_TOO_DEEP) from None
    _check_keys(table, 0, 0)
    return table


def _check_keys(table: dict, depth: int, prefix_length: int) -> None:
    """Flower joins the keys of nested tables, so each entry repeats all that are above it."""
    if depth > DEPTH_MAX:
        raise ValueError(_TOO_DEEP)
    if prefix_length > KEY_LENGTH_MAX:
        raise ValueError(f"the name of a table has more than {KEY_LENGTH_MAX} characters")
    for key, value in table.items():
        if isinstance(value, dict):
            _check_keys(value, depth + 1, prefix_length + len(key))
