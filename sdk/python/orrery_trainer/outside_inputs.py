"""A digest of what a trainer's code uses besides itself, so that a hunt or study takes no result from before a change.

It follows from the code's text, and not from what has run so far. It has no path of this machine, because the workers
of a queue must get the same.
"""
import ast
import hashlib
import os
import re
import sys
from importlib import metadata

# Beyond this many bytes in all, only the sizes of files count.
READ_BYTES_MAX = 64 * 1024 * 1024


def digest_outside_inputs(folder, sources):
    """Covers the packages that the files `sources` import, and the files that they name. Paths are relative to `folder`."""
    modules, files = set(), {}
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
    lines = [*_describe_packages(modules), *_describe_files(files)]
    return hashlib.sha256("\n".join(lines).encode(errors="replace")).hexdigest()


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
    for (_, name), path in sorted(files.items()):
        size = os.path.getsize(path)
        total_bytes += size
        # The files of /proc have the size 0, and differ at each reading.
        if size == 0 or total_bytes > READ_BYTES_MAX or not os.access(path, os.R_OK):
            yield f"{name} {size}"
            continue
        with open(path, "rb") as file:
            yield f"{name} {hashlib.file_digest(file, 'sha256').hexdigest()}"
