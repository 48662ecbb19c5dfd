"""Reads the commands with which a README or a shell script starts a project's scripts."""
import re
from pathlib import Path
from typing import Iterator

from .arguments import accepts
from .command import PYTHON, Command, parse_command
from .sources import Source

LINE_LENGTH_MAX = 1000
LOOP_LENGTH_MAX = 1000
_COMMAND = re.compile(rf"((?:\b[A-Z_]+=\S+ +)*)(?:\w+ run |nohup )?\b(?:{PYTHON}) +(.+?)(?= \d?>| #|[`&|;]|$)")


def _expand(line: str, variables: dict[str, str]) -> str:
    line = re.sub(r"\$\{(\w+):-([^}]*)\}", lambda found: variables.get(found[1], found[2]), line)
    line = re.sub(r"\$\{(\w+)\}|\$(\w+)", lambda found: variables.get(found[1] or found[2], found[0]), line)

    def add(found: re.Match) -> str:
        left = variables.get(found[1], found[1])
        return str(int(left) + int(found[2] + found[3])) if left.isdecimal() else found[0]

    return re.sub(r"\$\(\( *(\w+) *([+-]) *(\d+) *\)\)", add, line[:LINE_LENGTH_MAX])


def _read_loop(line: str, variables: dict[str, str]) -> "tuple[str, list[str]] | None":
    """The variable and the values of a `for` of the shell."""
    if found := re.match(r"\s*for *\(\( *(\w+) *= *(\d+) *; *\w+ *<(=?) *(\w+)", line):
        end = variables.get(found[4], found[4])
        values = range(int(found[2]), int(end) + len(found[3])) if end.isdecimal() else []
    elif found := re.match(r"\s*for (\w+) in ([^;]+)", line):
        ends = re.search(r"(?:seq +|\{)(?:(\d+)(?: +|\.\.))?(\d+)", found[2].replace('"', ""))
        values = range(int(ends[1] or 1), int(ends[2]) + 1) if ends else found[2].split()
        if re.search(r"\$(?!\(seq)", found[2]):  # Its end is an argument, so two turns stand for all.
            values = range(int(ends[2]), int(ends[2]) + 2) if ends else []
    else:
        return None
    return found[1], [str(value) for value in values[:LOOP_LENGTH_MAX]]


def _unroll(text: str) -> Iterator[str]:
    """The lines with their variables filled in, and once for each turn of their innermost loop."""
    variables, loop = {}, None
    for written in text.replace("\\\n", " ").splitlines():
        if len(written) > LINE_LENGTH_MAX or written.lstrip().startswith("#"):
            continue
        line = _expand(written, variables)
        if found := re.fullmatch(r"""\s*(?:export )?(\w+)=["']?([^\s"']*)["']?\s*(?:#.*)?""", line):
            variables[found[1]] = found[2]
        loop = _read_loop(line, variables) or loop
        if "py" in line:
            yield from [_expand(written, {**variables, loop[0]: value}) for value in loop[1]] if loop else [line]
        if re.search(r"(?:^|[;&])\s*done\b|```", line):
            loop = None


def read_commands(path: Path, text: str, scripts: list[Source]) -> Iterator[tuple[Source, Command]]:
    """The complete commands in a text. Each runs in the folder from which its target leads to the script."""
    nearest_first = sorted(scripts, key=lambda script: not script.path.is_relative_to(path.parent))
    for found in (found for line in _unroll(text) for found in _COMMAND.finditer(line)):
        if re.search(r"[$<{%…?]| \[|\.\.\.|path/to", found[0]):
            continue
        try:
            command = parse_command(found[1] + found[2].replace("\\", "/"))
        except ValueError:
            continue
        if "--multirun" in command.arguments:  # Of a sweep of Hydra, the first job.
            words = (word if "[" in word else word.partition(",")[0] for word in command.arguments if word != "--multirun")
            command = command._replace(arguments=tuple(words))
        parts = Path(command.target.replace(".", "/") + ".py" if command.is_module else command.target).parts
        script = next((one for one in nearest_first if one.path.parts[-len(parts) :] == parts), None)
        if script is not None and accepts(script, command):
            yield script, command._replace(folder=str(Path(*script.path.parts[: -len(parts)])))
