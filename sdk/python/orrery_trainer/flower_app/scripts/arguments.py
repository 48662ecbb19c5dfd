"""Guesses from a script's source which arguments and environment variables it needs."""
import ast
import functools
import re
from typing import Iterator, NamedTuple

from .command import Command
from .sources import Source

_MEMBER = "(?:client|partition|node|site|worker|user|hospital|party|shard|agent|bank|silo)"
_IDENTITY = re.compile(rf"(?:fl)?(?:{_MEMBER}(?:id|idx|index|num|number|no)?|[cp]?id|deviceid|idx|index|rank)")
_COUNT = re.compile(rf"(?:n|num|total|numberof){_MEMBER}s|worldsize")
# For required parameters, by a pattern in their name. The first match counts.
_USUAL_VALUES = {"round": "3", "epoch": "1", "port": "8080", "host|^(server)?ip$": "127.0.0.1", "addr|server": "127.0.0.1:8080"}


class Parameter(NamedTuple):
    """`flag` is `--name`, `NAME=` for a variable, or empty for a positional argument."""

    name: str
    flag: str
    is_required: bool
    default: object = None
    choices: tuple = ()


def _plain(name: str) -> str:
    return re.sub("[^a-z]", "", name.lower())


def _names_client(parameter: Parameter) -> bool:
    """Whether a parameter is the client's id. With a default above 1, `--rank` and `--client-num` are sizes."""
    name, default = parameter.name, str(parameter.default)
    is_size = name.endswith(("rank", "num", "number")) and default.isdecimal() and int(default) > 1
    return bool(_IDENTITY.fullmatch(name)) and not is_size


def _value_of(node: "ast.AST | None") -> object:
    """The value of a literal, or None. A range stands for its first number."""
    if isinstance(node, ast.Call) and ast.unparse(node.func) == "range":
        return [_value_of(node.args[0]) if len(node.args) > 1 else 0]
    if isinstance(node, (ast.List, ast.Tuple)):
        return [_value_of(item) for item in node.elts]
    return node.value if isinstance(node, ast.Constant) else None


def _read_call(call: ast.Call) -> Iterator[Parameter]:
    function, values = ast.unparse(call.func), [_value_of(one) for one in call.args]
    named = {one.arg: _value_of(one.value) for one in call.keywords}
    if not values or not isinstance(values[0], str):
        return
    if function.endswith(("add_argument", "click.option", "click.argument")):
        name = max(map(str, values), key=len)
        flag = name if name.startswith("-") else ""
        is_required = bool(named.get("required")) or not (flag or "nargs" in named)
        choices = tuple(choice for choice in named.get("choices") or () if choice is not None)
        yield Parameter(_plain(name), flag, is_required, named.get("default"), choices)
    elif function.endswith(("getenv", "environ.get")):
        yield Parameter(_plain(values[0]), f"{values[0]}=", False, values[-1] if values[1:] else None)


@functools.cache
def list_parameters(script: Source) -> list[Parameter]:
    """What a script reads through argparse, Click, `os.environ` and `sys.argv`."""
    parameters, positions = [], {}
    for node in script.nodes:
        if isinstance(node, ast.Call):
            parameters += _read_call(node)
        elif isinstance(node, ast.Subscript) and isinstance(node.ctx, ast.Load):
            owner, key = ast.unparse(node.value), _value_of(node.slice)
            if owner.endswith("environ") and isinstance(key, str):
                parameters.append(Parameter(_plain(key), f"{key}=", True))
            elif owner.endswith("argv") and type(key) is int and key > 0:
                positions.setdefault(key, _read_position(script, node))
    return [*{one.flag or one.name: one for one in parameters}.values(), *(positions[key] for key in sorted(positions))]


def _read_position(script: Source, item: ast.Subscript) -> Parameter:
    """An item of `sys.argv` is named by what it is assigned to."""
    users = [one for one in script.nodes if isinstance(one, (ast.Assign, ast.keyword)) and item in ast.walk(one)]
    name, _, value = ast.unparse(users[-1]).partition("=") if users else ("id", "", "")
    default = re.search(r" else '?([\w.:/-]+)'?$", value)
    name = "port" if re.search(r":(?:' \+|\{)", value) else _plain(name)
    return Parameter(name, "", default is None, default and default[1])


def _choose_value(parameter: Parameter, role: str) -> "str | None":
    name, _, is_required, default, choices = parameter
    if role in choices or (name in ("mode", "role") and is_required and not choices):
        return role
    if role == "client" and _names_client(parameter):
        example = str(choices[0] if choices else default)
        found = re.fullmatch(r"(\D*?)([01])", example)
        if choices and not found:
            return example
        return found[1] + ("{index}", "{number}")[int(found[2])] if found and example != "-1" else "{index}"
    if not is_required:
        return None
    if choices or default is not None:
        return str(choices[0] if default is None else default)
    if _COUNT.fullmatch(name):
        return "{count}"
    usual = (value for pattern, value in _USUAL_VALUES.items() if re.search(pattern, name))
    return next(usual, "{index}" if role == "client" and name.endswith(("id", "name", "seed", "state")) else None)


def complete_command(command: Command, script: Source, role: str) -> Command:
    """Adds the values that a command lacks, and turns a client's id into a placeholder."""
    arguments, variables = list(command.arguments), list(command.variables)
    position = -1
    for parameter in sorted(list_parameters(script), key=lambda one: bool(one.flag)):
        flag, value = parameter.flag, _choose_value(parameter, role)
        position += not flag
        if value is None:
            continue
        words = variables if flag.endswith("=") else arguments
        if not flag:
            at = position if position < len(words) else None
        elif flag in words[:-1]:
            at = words.index(flag) + 1
        else:
            at = next((at for at, word in enumerate(words) if word.startswith(flag.rstrip("=") + "=")), None)

        if at is None:
            words += [flag + value] if words is variables or not flag else [flag, value]
        elif role == "client" and _names_client(parameter):
            first = "{number}" if words[at].endswith("1") and parameter.default not in (0, "0") else "{index}"
            words[at] = re.sub(r"\d+$|\b[A-Z_]+$", first, words[at])
    return command._replace(arguments=tuple(arguments), variables=tuple(variables))


def accepts(script: Source, command: Command) -> bool:
    """Whether a script knows the options of a command. A README may be older than the code."""
    if not any(one.flag.startswith("--") for one in list_parameters(script)):
        return True
    known = [str(node.value) for node in script.nodes if isinstance(node, ast.Constant)]
    options = [word.partition("=")[0] for word in command.arguments if word.startswith("--")]
    return all(any(text.startswith(option) for text in known) for option in options)


def vary_by_choice(command: Command, script: Source) -> list[Command]:
    """A command for each choice of a required argument that names the client, such as `--store A`."""
    for parameter in list_parameters(script):
        texts = [str(choice) for choice in parameter.choices]
        is_label = _names_client(parameter) or (parameter.is_required and len({text[:-1] for text in texts}) == 1)
        if is_label and len(texts) > 1 and texts[0] in command.arguments:
            at, words = command.arguments.index(texts[0]), command.arguments
            return [command._replace(arguments=(*words[:at], text, *words[at + 1 :])) for text in texts]
    return []


def read_client_count(script: Source) -> int:
    """The number of clients that a parameter's default or a constant states, or 0."""
    values = [(one.name, one.default) for one in list_parameters(script)]
    assignments = [node for node in script.nodes if isinstance(node, ast.Assign)]
    values += [(_plain(ast.unparse(node.targets[0])), _value_of(node.value)) for node in assignments]
    return next((int(value) for name, value in values if _COUNT.fullmatch(name) and str(value).isdecimal()), 0)
