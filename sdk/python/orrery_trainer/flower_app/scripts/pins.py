"""Finds out whether a project asks for a Flower that is too old for the host."""
import re
from pathlib import Path
from typing import NamedTuple

from ...flower_version import OLDEST

# As pip, Conda and Poetry write a version or its upper bound.
_PIN = re.compile(
    r"""^[ \t"'-]*flwr(?:\[[\w, ]*\])? *(?:==?|~=(?= *\d+\.\d+\.)|(?:>=? *[\d.]+, *)?<=?|= *(?:\{.*version *= *)?")"""
    r" *(\d{1,4})\.(\d{1,4})",
    re.MULTILINE,
)


class Pin(NamedTuple):
    """The release of Flower that a file asks for."""

    path: Path
    version: tuple[int, int]

    def __str__(self) -> str:
        pinned, oldest = ("{}.{}".format(*version) for version in (self.version, OLDEST))
        remedy = f'install the requirements in a new environment, then pip install -U "flwr>={oldest}" there'
        return f"{self.path} asks for flwr {pinned}, but Orrery runs the project on {oldest} or later: {remedy}"


def find_old_pin(texts: dict[Path, str]) -> "Pin | None":
    """The uppermost pin of Flower, if that is too old."""
    for path, text in texts.items():
        if path.name.startswith(("requirements", "pyproject", "environment")) and (found := _PIN.search(text)):
            version = int(found[1]), int(found[2])
            return Pin(path, version) if version < OLDEST else None
    return None
