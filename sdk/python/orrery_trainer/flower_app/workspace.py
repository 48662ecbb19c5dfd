"""A temporary copy of the project, in which apps run, so that their files reach neither the user's nor another run.

Links or a patched `open` would not do: `torch.save` and XGBoost write from C. What lies outside the project is
copied too if it is small, and the project names it or links to it. The rest is linked, as overlay.py describes.
"""
import contextlib
import os
import re
import shutil
import sys
import traceback
from pathlib import Path
from typing import Callable

from ..file_watch import SKIPPED_NAMES, is_tool_folder
from ..overlay import Overlay, is_small, realpath
from .problems import Problem, is_app, without_copy

BYTES_MAX = 4 * 2**30
FILES_MAX = 200_000
# So many files are compared after every call. Further folders are watched once Python code has written to them.
WATCHED_FILES_MAX = 200
_FOLDER = ()


def _stamp(entry: os.DirEntry) -> tuple:
    if entry.is_dir(follow_symlinks=False):
        return _FOLDER
    status = entry.stat(follow_symlinks=False)
    return status.st_mtime_ns, status.st_size


def _list(folder: str) -> dict:
    with os.scandir(folder) as entries:
        return {entry.name: _stamp(entry) for entry in entries}


def _stack() -> list:
    """The frames of the calling thread, innermost first."""
    return [frame for frame, _ in traceback.walk_stack(sys._getframe(1))]


def remove(path: str) -> None:
    if os.path.isdir(path) and not os.path.islink(path):
        shutil.rmtree(path, ignore_errors=True)
    elif os.path.lexists(path):
        os.remove(path)


class Workspace(Overlay):
    """Paths are relative to `root`, the copy."""

    def __init__(self, source: Path):
        self._source = source
        super().__init__("orrery-flower-", [str(source)])
        self.root = f"{self.top}/up/up/project"
        self._listings: dict[str, dict] = {}
        self._watched = {""}
        self._bytes = self._files = 0
        self._downloader = None  # The frame of the app's function that last made a GET request.
        self._downloaded: set[str] = set()
        self._restored: set[str] = set()
        self._opened_beside: set[str] = set()  # The paths in ../ that the current call may have written.
        self._has_warned = False
        self.has_lasting_files = False  # Downloads and writes to ../ stay for all nodes and runs.
        self.append_offsets: dict[str, "int | None"] = {}  # By written file, its former size if it has only grown.
        self.before_write: "Callable[[str | None], None] | None" = None  # Hears of each write, and of a file that it empties.

        self._copy("")
        self._link_neighbours()
        self.protect_neighbours(self._read_sources())
        left = WATCHED_FILES_MAX
        for folder in sorted(self._listings, key=lambda path: (path.count("/"), len(self._listings[path]), path)):
            if len(self._listings[folder]) < left:
                left -= 1 + len(self._listings[folder])
                self._watched.add(folder)
        self.install()
        os.environ["PWD"] = self.root

    def _copy(self, path: str) -> None:
        source, target = self._source / path, os.path.join(self.root, path)
        if not os.access(source, os.R_OK):
            return
        if source.is_symlink():
            self._protected.add(str(source.resolve()))
        if source.is_file():
            self._bytes, self._files = self._bytes + source.stat().st_size, self._files + 1
            if self._bytes > BYTES_MAX or self._files > FILES_MAX:
                limit = f"the project, which runs in a copy, exceeds {BYTES_MAX >> 30} GiB or {FILES_MAX} files at {path}"
                raise Problem("limit", f"{limit}. Move the data folder elsewhere, and leave a symbolic link to it")
            shutil.copy2(source, target)
        elif source.is_symlink() and (source.resolve().is_relative_to(self._source) or not is_small(source)):
            real = source.resolve()
            is_inside = real.is_relative_to(self._source)
            os.symlink(Path(self.root, real.relative_to(self._source)) if is_inside else real, target)
            if not is_inside:
                self._watch.add(str(real))
            self._watched -= {folder for folder in self._watched if f"{folder}/".startswith(f"{path}/")}
        elif source.is_dir() and str(source) != self.top:
            names = set(os.listdir(source)) - SKIPPED_NAMES
            if path == "" or source.is_symlink() or not is_tool_folder(str(source), names):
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
                link = copy.parent / name
                link.symlink_to(copy if name == source.name else source.parent / name)
                if name != source.name:
                    self._neighbours.setdefault(name, []).append(link)
            source, copy = source.parent, copy.parent

    def _read_sources(self) -> str:
        """The text of the project's code and configuration."""
        paths = [Path(self.root, folder, name) for folder, names in self._listings.items() for name in names]
        sources = [path for path in paths if path.suffix in (".py", ".toml", ".sh") and path.is_file()]
        return "\n".join(path.read_text(errors="replace") for path in sources)

    def share(self, folder: str) -> str:
        """The place of a library's cache folder. All nodes and runs use it, and none has it among its files."""
        real = Path(realpath(folder))
        if not real.is_relative_to(self.root):
            self._watch.ignored.add(str(real))
            return str(real)
        shared = Path(self.top, "caches", real.relative_to(self.root))
        if real.is_dir() and not shared.exists():
            shutil.copytree(real, shared, symlinks=True)
        return str(shared)

    def check_real_files(self, is_forced: bool) -> dict:
        """Outside a hunt, also warns of the first write beside the project, which is discarded."""
        warning = super().check_real_files(is_forced)
        opened, self._opened_beside = self._opened_beside, set()
        if warning or self._is_strict or self._has_warned:
            return warning

        for path in sorted(opened):
            copy, real = Path(self.root, path), self._source / path
            if copy.is_file() and not (real.exists() and real.stat().st_mtime_ns == copy.stat().st_mtime_ns):
                self._has_warned = True
                remedy = "To keep the file, write to an absolute path"
                return {"fileWarning": f"the app runs in a copy, so its write to {path} is discarded. {remedy}"}
        return {}

    def _observe(self, event: str, arguments: tuple) -> None:
        if event == "urllib.Request" and arguments[3] == "GET":
            self._downloader = next((frame for frame in _stack() if is_app(frame.f_code.co_filename)), None)
        else:
            super()._observe(event, arguments)

    def _prepare_write(self, path, follows_link: bool = True, destroys: bool = False, appends: bool = False) -> None:
        super()._prepare_write(path, follows_link, destroys, appends)
        real = "" if isinstance(path, int) else realpath(os.fsdecode(path))
        if not real.startswith(f"{self.root}/"):
            return
        inner = real.removeprefix(f"{self.root}/")
        if appends:
            self.append_offsets.setdefault(inner, os.path.getsize(real) if os.path.exists(real) else 0)
        else:
            self.append_offsets[inner] = None
        if self.before_write is not None and self._downloader not in _stack():
            self.before_write(inner if destroys and follows_link else None)

    def _note_write(self, real: str) -> None:
        """Watches the folder of a write."""
        inner = real.removeprefix(self.root + "/")
        if inner.startswith(f"{self.top}/up/") and "__pycache__" not in inner:
            self._opened_beside.add(os.path.relpath(real, self.root))
            self.has_lasting_files |= real != self.root
        self._watched.update(one for one in (inner, os.path.dirname(inner)) if one in self._listings)
        if self._downloader is not None and self._downloader in _stack():
            self._downloaded.update([inner, *map(str, Path(inner).parents)])
            self.has_lasting_files = True

    def _note_replaced(self, link: str, folders: "list[str]") -> None:
        """Updates the listings, so a replaced link does not look like a write."""
        folder, name = os.path.split(link.removeprefix(self.root + "/"))
        if self._listings.get(folder, {}).pop(name, None) is not None and os.path.lexists(link):
            self._listings[folder][name] = _list(os.path.dirname(link))[name]
            self._listings.update({made.removeprefix(self.root + "/"): _list(made) for made in folders})

    def changes(self) -> "list[str]":
        """The paths that are new, changed or gone. A new folder stands for all that is in it."""
        changed, downloaded = [], self._downloaded - self._restored
        for folder in sorted(self._watched):
            try:
                before, now = self._listings[folder], _list(f"{self.root}/{folder}")
            except (FileNotFoundError, NotADirectoryError):
                continue  # The folder is a change of its parent.
            if downloaded:
                # A data set that is fetched on first use stays, or each node of each run would fetch it again.
                added = now.keys() - before.keys()
                before.update({name: now[name] for name in added if os.path.join(folder, name) in downloaded})
            if now != before:
                changed += [os.path.join(folder, name) for name in {*before, *now} if before.get(name) != now.get(name)]
        self._downloader, self._downloaded, self._restored = None, set(), set()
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

    def set_aside(self, owner: int) -> "list[str]":
        """Moves the changes out of the copy until `put_back`. Files that are open stay usable."""
        paths = self.changes()
        for index, path in enumerate(paths):
            if os.path.lexists(f"{self.root}/{path}"):
                os.rename(f"{self.root}/{path}", f"{self.top}/{owner}-{index}")
        self.revert(paths)
        return paths

    def put_back(self, paths: "list[str]", owner: int) -> None:
        self._restored.update(paths)
        for index, path in enumerate(paths):
            remove(f"{self.root}/{path}")
            if os.path.lexists(f"{self.top}/{owner}-{index}"):
                os.rename(f"{self.top}/{owner}-{index}", f"{self.root}/{path}")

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
        if self.top.encode() in content and b"\0" not in content:
            with contextlib.suppress(UnicodeDecodeError):
                return without_copy(content.decode(), re.escape(self.top)).encode()
        return content

    def write(self, files: "dict[str, bytes | None]") -> None:
        """The inverse of `read`."""
        for path, content in files.items():
            target = Path(self.root, path)
            self._restored.add(path.rstrip("/"))
            assert Path(self._resolve(target.parent)).is_relative_to(self.root) and target.name != "..", path
            remove(str(target))
            if path.endswith("/"):
                target.mkdir()
            elif content is not None:
                target.write_bytes(content)
