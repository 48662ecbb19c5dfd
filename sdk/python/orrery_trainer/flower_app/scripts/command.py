"""The command that starts a script: `[cd FOLDER &&] [NAME=VALUE…] [python] FILE|-m MODULE [ARGUMENT…]`."""
import re
import shlex
from typing import NamedTuple

PYTHON = r"python[\d.]*(?:\.exe)?|py"
_PLACEHOLDER = re.compile(r"\{(index|number|count)\}")


class Command(NamedTuple):
    """No shell runs it. `target` is a file, or the name of a module."""

    target: str
    arguments: tuple[str, ...] = ()
    variables: tuple[str, ...] = ()
    folder: str = "."
    is_module: bool = False

    def __str__(self) -> str:
        words = [*self.variables, "python", *(["-m"] if self.is_module else []), self.target, *self.arguments]
        text = " ".join(word if re.fullmatch(r"[\w{}=./:,+-]+", word) else shlex.quote(word) for word in words)
        return text if self.folder == "." else f"cd {shlex.quote(self.folder)} && {text}"


def parse_command(text: str) -> Command:
    """Raises ValueError for a text of another form."""
    words, folder, variables = shlex.split(text), ".", []
    if words[:1] == ["cd"] and words[2:3] == ["&&"]:
        folder, words = words[1], words[3:]
    while words and re.match(r"\w+=", words[0]):
        variables.append(words.pop(0))
    while words and re.fullmatch(rf"(?:.*/)?(?:{PYTHON})|-[uB]", words[0]):
        words.pop(0)

    is_module = words[:1] == ["-m"]
    target, *arguments = words[is_module:] or [""]
    if not (target if is_module else target.endswith(".py")):
        raise ValueError("it names no Python file or module")
    if {"&&", "&", "|", ";", ">", "<"}.intersection(arguments):
        raise ValueError("no shell runs it")
    return Command(target, tuple(arguments), tuple(variables), folder, is_module)


def fill_in(text: str, index: int, count: int) -> str:
    """Replaces the placeholders in a command."""
    values = {"index": index, "number": index + 1, "count": count}
    return _PLACEHOLDER.sub(lambda found: str(values[found[1]]), text)
