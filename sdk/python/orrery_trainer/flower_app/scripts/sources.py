"""Finds the scripts of a project that lead to one of Flower's start functions, without running them."""
import ast
import os
import warnings
from pathlib import Path

from ...file_watch import SKIPPED_NAMES, is_tool_folder

DEPTH_MAX = 5
FOLDERS_MAX = 5000
TEXT_BYTES_MAX = 2**20
ROLES = {
    "start_server": "server", "start_client": "client", "start_numpy_client": "client", "start_keras_client": "client",
    "start_simulation": "simulation", "run_simulation": "simulation",
}
_SUFFIXES = (".py", ".ipynb", ".sh", ".bat", ".ps1", ".md", ".rst", ".toml", ".yml", ".yaml")
_DEFINITIONS = (ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef)


def read_texts(root: Path) -> dict[Path, str]:
    """The code, manuals and requirements of a project by their relative paths, the upper folders first."""
    texts, folders = {}, [Path()]
    for folder in folders:
        _, inner, files = next(os.walk(root / folder), ("", [], []))
        if folder.parts and is_tool_folder(str(folder), {*inner, *files}):
            continue
        if len(folder.parts) < DEPTH_MAX and len(folders) < FOLDERS_MAX:
            skipped = {*SKIPPED_NAMES, "site-packages", "flwr"}
            folders += [folder / name for name in sorted(inner) if name[0] != "." and name not in skipped]
        for name in sorted(files):
            path = root / folder / name
            is_wanted = name.endswith(_SUFFIXES) or name.lower().startswith(("readme", "requirements", "makefile"))
            if is_wanted and path.is_file() and os.access(path, os.R_OK):
                with path.open("rb") as file:
                    data = file.read(TEXT_BYTES_MAX)
                # `pip freeze >` writes UTF-16 in PowerShell.
                text = data.decode("utf-16" if data[:2] == b"\xff\xfe" else "utf-8-sig", "replace")
                texts[folder / name] = text.replace("\r\n", "\n")
    return texts


class Source:
    """A Python file. `follow` finds the `nodes` that may run when it is the script, and its `roles`."""

    def __init__(self, path: Path, tree: ast.Module):
        self.path, self.tree = path, tree
        self.nodes: list[ast.AST] = []
        self.roles: set[str] = set()
        self.definitions = {node.name: node for node in tree.body if isinstance(node, _DEFINITIONS)}
        self.imports: dict[str, str] = {}
        self.starred: list[str] = []
        for node in ast.walk(tree):
            if isinstance(node, ast.Import):
                for one in node.names:
                    top = one.name.partition(".")[0]
                    self.imports[one.asname or top] = one.name if one.asname else top
            elif isinstance(node, ast.ImportFrom):
                self.imports.update({one.asname or one.name: f"{node.module}.{one.name}" for one in node.names})
                self.starred += [str(node.module) for one in node.names if one.name == "*"]

    def qualify(self, node: ast.AST) -> list[str]:
        """The parts of an imported name, such as `flwr`, `server` and `start_server`; none for anything else."""
        if isinstance(node, ast.Attribute):
            owner = self.qualify(node.value)
            return owner and [*owner, node.attr]
        if not isinstance(node, ast.Name):
            return []
        return self.imports.get(node.id, ".".join([*self.starred, node.id]) if self.starred else "").split(".")

    def follow(self, definers: "dict[str, list[Source]]") -> None:
        reached = [(self, node) for node in self.tree.body if not isinstance(node, _DEFINITIONS)]
        # Click and Typer call a function that only its decorator names.
        commands = [one for one in self.definitions.values() if "command" in str([*map(ast.unparse, one.decorator_list)])]
        reached += [(self, node) for node in commands]
        for source, statement in reached:
            for node in ast.walk(statement):
                self.nodes.append(node)
                *owners, name = source.qualify(node) or [""]
                if isinstance(node, ast.Name) and node.id in source.definitions:
                    found = [(source, source.definitions[node.id])]
                elif "flwr" in owners and name in ROLES:
                    self.roles.add(ROLES[name])
                    continue
                else:
                    others = [one for one in definers.get(name, []) if one.path.stem in owners]
                    others = others or [one for one in definers.get(name, []) if one.path.parent.name in owners[-1:]]
                    found = [(one, one.definitions[name]) for one in others if any(owners)]
                reached += [pair for pair in found if pair not in reached]


def find_scripts(texts: dict[Path, str]) -> tuple[list[Source], list[str]]:
    """The scripts that start Flower, and the syntax errors of files that use it."""
    sources, errors, definers = [], [], {}
    for path, text in texts.items():
        if path.suffix != ".py":
            continue
        try:
            with warnings.catch_warnings():
                warnings.simplefilter("ignore")
                sources.append(Source(path, ast.parse(text)))
        except (SyntaxError, ValueError, RecursionError, MemoryError) as error:
            errors += [f"{path} is not valid Python: {error}"] if "flwr" in text else []

    for source in sources:
        for name in source.definitions:
            definers.setdefault(name, []).append(source)
    for source in sources:
        source.follow(definers)
    return [source for source in sources if source.roles], errors
