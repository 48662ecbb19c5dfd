"""A digest of what a trainer's code uses besides itself, so that a hunt or study takes no result from before a change.

It follows from the code's text, and not from what has run so far. It has no path of this machine, because the workers
of a queue must get the same.
"""
import ast
import contextlib
import hashlib
import os
import re
import sys
from importlib import metadata

from .file_watch import SKIPPED_NAMES, is_tool_folder

# Beyond this many bytes in all, only the sizes of files count.
READ_BYTES_MAX = 64 * 1024 * 1024
# Of all named folders together, only this many files and folders count, the least deep ones first.
ENTRIES_MAX = 20_000
# Orrery, trainers and their tools write these, so they would change the digest although the data are the same.
_OUTPUT_NAMES = SKIPPED_NAMES | {
    "runs", "hunts", "studies", "orrery-failures", "cache", "checkpoints", "logs", "lightning_logs", "mlruns", "outputs", "wandb",
}


def digest_outside_inputs(folder, sources):
    """Covers the packages that the files `sources` import, and the files and subfolders that they name.

    Paths are relative to `folder`.
    """
    modules, files, subfolders = set(), {}, set()
    for source in sorted(name for name in sources if name.endswith(".py")):
        path = os.path.join(folder, source)
        with open(path, "rb") as file:
            tree = ast.parse(file.read())
        for node in ast.walk(tree):
            if isinstance(node, ast.Import):
                modules.update(alias.name.partition(".")[0] for alias in node.names)
            elif isinstance(node, ast.ImportFrom) and node.level == 0:
                modules.add(node.module.partition(".")[0])
            elif isinstance(node, ast.Constant) and isinstance(node.value, str):
                candidates = (os.path.join(start, node.value) for start in (folder, os.path.dirname(path)))
                if found := next(filter(os.path.isfile, candidates), None):
                    files[source, node.value] = found
                else:
                    subfolders.update(_find_subfolder(folder, start, node.value) for start in ("", os.path.dirname(source)))
    named = [(name, path) for (_, name), path in sorted(files.items())]
    inner = _list_files(folder, sorted(subfolders - {None}))
    lines = [*_describe_packages(modules), *_describe_files([*named, *inner])]
    return hashlib.sha256("\n".join(lines).encode(errors="replace")).hexdigest()


def _is_input(name):
    # Installed packages count by their versions.
    return not name.startswith(".") and not name.endswith("-packages") and name not in _OUTPUT_NAMES


def _find_subfolder(folder, start, text):
    """The deepest folder within `folder` that a path from `start` begins with, such as "data" for "data/ward-", or None."""
    found = ""
    for name in os.path.normpath(os.path.join(start, text)).split(os.sep):
        if name == "" or not os.path.isdir(os.path.join(folder, found, name)):
            break
        if not _is_input(name):
            return None
        found = os.path.join(found, name)
    # Every text begins at `start`, so neither that folder nor one around it is named by it.
    return None if os.path.join(start, "").startswith(os.path.join(found, "")) else found


def _list_files(folder, subfolders):
    """Names and paths. Links are followed, because large data often lie behind one."""
    names, seen = subfolders[:ENTRIES_MAX], set()
    for name in names:
        path = os.path.join(folder, name)
        if os.path.isfile(path):
            yield name, path
        elif (real := os.path.realpath(path)) not in seen:
            seen.add(real)
            with contextlib.suppress(OSError):  # The trainer cannot read a broken link or a closed folder either.
                entries = set(os.listdir(path))
                if not is_tool_folder(path, entries):
                    inputs = sorted(filter(_is_input, entries))[: ENTRIES_MAX - len(names)]
                    names += [os.path.join(name, entry) for entry in inputs]


def _describe_packages(modules):
    """The versions of these modules' packages, and of what those require on every platform."""
    # Orrery's own code is in every key already.
    installed = modules - sys.stdlib_module_names - {__package__}
    packages_by_module = metadata.packages_distributions() if installed else {}
    waiting = [package for module in installed for package in packages_by_module.get(module, [])]
    lines = set()
    while waiting:
        try:
            package = metadata.distribution(waiting.pop())
        except metadata.PackageNotFoundError:
            continue
        if (line := f"{package.name} {package.version}") not in lines:
            lines.add(line)
            waiting += [re.match(r"[\w.-]+", wanted)[0] for wanted in package.requires or [] if ";" not in wanted]
    return sorted(lines)


def _describe_files(files):
    total_bytes = 0
    for name, path in files:
        size = os.path.getsize(path)
        total_bytes += size
        # The files of /proc have the size 0, and differ at each reading.
        if size == 0 or total_bytes > READ_BYTES_MAX or not os.access(path, os.R_OK):
            yield f"{name} {size}"
            continue
        with open(path, "rb") as file:
            yield f"{name} {hashlib.file_digest(file, 'sha256').hexdigest()}"
