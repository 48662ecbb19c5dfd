"""A temporary copy of the project, in which apps run, so that their files reach neither the user's nor another run.

Links or a patched `open` would not do: `torch.save` and XGBoost write from C.
"""
import contextlib
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from .problems import Problem

BYTES_MAX = 4 * 2**30
FILES_MAX = 200_000
# So many files are compared after every call. Further folders are watched once Python code has written to them.
WATCHED_FILES_MAX = 200
_SKIPPED_NAMES = {".git", "__pycache__", "node_modules", ".mypy_cache", ".pytest_cache", ".ruff_cache", ".orrery"}
# A folder with one of these is a Python environment or the output of Orrery.
_SKIPPED_MARKS = ("pyvenv.cfg", "conda-meta", "scenario.resolved.yaml")
_FOLDER = ()


def _stamp(entry: os.DirEntry) -> tuple:
    if entry.is_dir(follow_symlinks=False):
        return _FOLDER
    status = entry.stat(follow_symlinks=False)
    return status.st_mtime_ns, status.st_size


def _list(folder: str) -> dict:
    with os.scandir(folder) as entries:
        return {entry.name: _stamp(entry) for entry in entries}


def remove(path: str) -> None:
    if os.path.isdir(path) and not os.path.islink(path):
        shutil.rmtree(path, ignore_errors=True)
    elif os.path.lexists(path):
        os.remove(path)


class Workspace:
    """Paths are relative to `root`, the copy."""

    def __init__(self, source: Path):
        self._source = source
        self._top = os.path.realpath(tempfile.mkdtemp(prefix="orrery-flower-"))
        # The shell's input ends with this process, even if that is killed.
        self._remover = subprocess.Popen(
            ["/bin/sh", "-c", 'read _; rm -rf -- "$0"', self._top], cwd="/", start_new_session=True,
            stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
        )
        self.root = f"{self._top}/up/up/project"
        self._listings: dict[str, dict] = {}
        self._watched = {""}
        self._bytes = self._files = 0
        self._has_downloaded = False

        self._copy("")
        self._link_neighbours()
        left = WATCHED_FILES_MAX
        for folder in sorted(self._listings, key=lambda path: (path.count("/"), len(self._listings[path]), path)):
            if len(self._listings[folder]) < left:
                left -= 1 + len(self._listings[folder])
                self._watched.add(folder)
        sys.addaudithook(self._observe)

    def _copy(self, path: str) -> None:
        source, target = self._source / path, os.path.join(self.root, path)
        if not os.access(source, os.R_OK):
            return
        if source.is_file():
            self._bytes, self._files = self._bytes + source.stat().st_size, self._files + 1
            if self._bytes > BYTES_MAX or self._files > FILES_MAX:
                limit = f"the project, which runs in a copy, exceeds {BYTES_MAX >> 30} GiB or {FILES_MAX} files at {path}"
                raise Problem("limit", f"{limit}. Move the data folder elsewhere, and leave a symbolic link to it")
            shutil.copy2(source, target)
        elif source.is_symlink():
            real = source.resolve()
            is_inside = real.is_relative_to(self._source)
            os.symlink(Path(self.root, real.relative_to(self._source)) if is_inside else real, target)
        elif source.is_dir() and str(source) != self._top:
            names = set(os.listdir(source)) - _SKIPPED_NAMES
            if path == "" or names.isdisjoint(_SKIPPED_MARKS):
                os.makedirs(target)
                for name in sorted(names):
                    with contextlib.suppress(FileNotFoundError):  # A hunt writes into the project meanwhile.
                        self._copy(os.path.join(path, name))
                self._listings[path] = _list(target)

    def _link_neighbours(self) -> None:
        """Lets paths such as ../data and ../../data lead where they do from the project."""
        source, copy = self._source, Path(self.root)
        for _ in range(2):
            names = os.listdir(source.parent) if os.access(source.parent, os.R_OK) else []
            for name in set(names) - {copy.name}:
                (copy.parent / name).symlink_to(copy if name == source.name else source.parent / name)
            source, copy = source.parent, copy.parent

    def _observe(self, event: str, arguments: tuple) -> None:
        if event == "urllib.Request":
            self._has_downloaded |= arguments[3] == "GET"
        elif event in ("os.mkdir", "os.remove", "os.rename") or (event == "open" and arguments[2] & os.O_ACCMODE):
            for path in arguments[: 2 if event == "os.rename" else 1]:
                if not isinstance(path, int):
                    inner = os.path.abspath(os.fsdecode(path)).removeprefix(self.root + "/")
                    self._watched.update(one for one in (inner, os.path.dirname(inner)) if one in self._listings)

    def changes(self) -> "list[str]":
        """The paths that are new, changed or gone. A new folder stands for all that is in it."""
        changed = []
        for folder in sorted(self._watched):
            try:
                before, now = self._listings[folder], _list(f"{self.root}/{folder}")
            except (FileNotFoundError, NotADirectoryError):
                continue  # The folder is a change of its parent.
            if self._has_downloaded:
                # A data set that is fetched on first use stays, or each node of each run would fetch it again.
                before.update({name: now[name] for name in now.keys() - before.keys()})
            if now != before:
                changed += [os.path.join(folder, name) for name in {*before, *now} if before.get(name) != now.get(name)]
        self._has_downloaded = False
        return sorted(changed)

    def revert(self, paths: "list[str]") -> None:
        for path in paths:
            folder, name = os.path.split(path)
            remove(f"{self.root}/{path}")
            if self._listings[folder].pop(name, None) is not None:
                self._bytes = self._files = 0
                self._copy(path)
                if (stamp := _list(f"{self.root}/{folder}").get(name)) is not None:
                    self._listings[folder][name] = stamp

    def set_aside(self) -> "list[str]":
        """Moves the changes out of the copy until `put_back`. Files that are open stay usable."""
        paths = self.changes()
        for index, path in enumerate(paths):
            if os.path.lexists(f"{self.root}/{path}"):
                os.rename(f"{self.root}/{path}", f"{self._top}/{index}")
        self.revert(paths)
        return paths

    def put_back(self, paths: "list[str]") -> None:
        for index, path in enumerate(paths):
            remove(f"{self.root}/{path}")
            if os.path.lexists(f"{self._top}/{index}"):
                os.rename(f"{self._top}/{index}", f"{self.root}/{path}")

    def read(self, paths: "list[str]") -> "dict[str, bytes | None]":
        """The content of files, and None for a path that is gone and for a folder, whose path ends with a slash."""
        files = {}
        for path in paths:
            found = Path(self.root, path)
            if found.is_file():
                # TensorBoard puts the host and the process id into the name.
                head, mark, _ = path.partition("events.out.tfevents.")
                files[f"{head}{mark}{len(files):06}" if mark else path] = self._relative(found.read_bytes())
            elif found.is_dir() and not found.is_symlink():
                files[f"{path}/"] = None
                files.update(self.read([f"{path}/{name}" for name in sorted(os.listdir(found))]))
            else:
                files[path] = None
        return files

    def _relative(self, content: bytes) -> bytes:
        """A text file without the path of the copy, which differs between hosts."""
        if self.root.encode() in content and b"\0" not in content:
            with contextlib.suppress(UnicodeDecodeError):
                return content.decode().replace(self.root, ".").encode()
        return content

    def write(self, files: "dict[str, bytes | None]") -> None:
        """The inverse of `read`."""
        for path, content in files.items():
            target = Path(self.root, path)
            assert target.parent.resolve().is_relative_to(self.root) and target.name != "..", path
            remove(str(target))
            if path.endswith("/"):
                target.mkdir()
            elif content is not None:
                target.write_bytes(content)

    def close(self) -> None:
        self._remover.communicate(b"\n")
