"""Tells `orrery deploy` which imports of a trainer would fail in its image.

It runs as a script and imports none of the trainer's code, so it needs neither NumPy nor the trainer's packages.
Its input and its output are JSON.
"""
import ast
import json
import os
import re
import sys
from importlib import metadata
from pathlib import Path


def _is_conditional(node):
    """Code may do without an import under `try` or `if`."""
    return isinstance(node, ast.Try) or (isinstance(node, ast.If) and ast.unparse(node.test) != "__name__ == '__main__'")


def _imports_in(node, is_private):
    """The top-level modules that some code needs, with those that `serve_torch` imports for it."""
    if isinstance(node, ast.Import):
        yield from (alias.name.partition(".")[0] for alias in node.names)
    elif isinstance(node, ast.ImportFrom) and node.level == 0:
        yield node.module.partition(".")[0]
    elif isinstance(node, ast.Call) and ast.unparse(node.func).rpartition(".")[2] == "serve_torch":
        yield from ["torch", "opacus"] if is_private else ["torch"]
    for child in ast.iter_child_nodes(node):
        if not _is_conditional(child):
            yield from _imports_in(child, is_private)


def _find_outside_imports(scripts, files, is_private):
    """Maps each module that is neither Python's nor the project's to a file that imports it."""
    own_names = {Path(part).stem for path in [*files, *os.listdir()] for part in Path(path).parts}
    known = {*sys.stdlib_module_names, *own_names, "orrery_trainer"}
    outside, reached = {}, list(scripts)
    for path in reached:
        for module in _imports_in(ast.parse(Path(path).read_bytes()), is_private):
            reached.extend([file for file in files if Path(file).stem == module and file not in reached])
            if module not in known:
                outside.setdefault(module, path)
    return outside


def _normalise(package):
    return re.sub(r"[-_.]+", "-", package).lower()


def _list_installed(requirements):
    """The packages that pip installs for these lines, as the installed ones tell. None if a line names no installed one."""
    lines = [line.partition("#")[0].strip() for line in requirements.splitlines()]
    listed = ["numpy", *(line for line in lines if line and not re.match(r"-(i|f|-(?!editable|requirement))", line))]
    found, pending = set(), list(listed)
    for line in pending:
        package = _normalise(re.match(r"[\w.-]*", line)[0])
        if package in found and "[" not in line:
            continue
        found.add(package)
        try:
            needed = metadata.requires(package) or []
        except (metadata.PackageNotFoundError, ValueError):
            if line in listed[1:]:
                return None
            continue  # It is needed only on another platform.
        pending.extend([other for other in needed if other not in pending and ("[" in line or "extra" not in other.partition(";")[2])])
    return found


def find_missing(scripts, files, requirements, is_private):
    """Maps each package that the image lacks to a file that imports it. `requirements` is None if the project has none."""
    installed = _list_installed(requirements or "")
    if installed is None:
        return {}
    packages_of, missing = metadata.packages_distributions(), {}
    for module, path in _find_outside_imports(scripts, files, is_private).items():
        # The package of a module that is not installed here is unknown, so any line of requirements.txt may bring it.
        packages = packages_of.get(module, [module] if requirements is None else [])
        if packages and installed.isdisjoint(map(_normalise, packages)):
            missing.setdefault(packages[0], path)
    return missing


if __name__ == "__main__":
    print(json.dumps(find_missing(*json.load(sys.stdin.buffer))))
