"""What a probe has found."""
from typing import NamedTuple


class Verdict(NamedTuple):
    """`words` say what holds, or why the probe does not apply. With `is_breach`, they say what is wrong in a `round`."""

    words: str
    warnings: "tuple[str, ...]" = ()
    is_breach: bool = False
    round: int = 0


def breach(number: int, words: str) -> Verdict:
    """The verdict that fails the run."""
    return Verdict(words, is_breach=True, round=number)


def inapplicable(reason: str) -> Verdict:
    """The verdict of a probe that has nothing to judge."""
    return Verdict(f"does not apply: {reason}")


def name_arrays(keys: "list[str]") -> str:
    """Names some arrays, as the subject or object of a sentence."""
    shown = ", ".join(map(repr, keys[:4])) + (f" and {len(keys) - 4} more" if len(keys) > 4 else "")
    return f"array {shown}" if len(keys) == 1 else f"arrays {shown}"
