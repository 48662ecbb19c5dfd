"""A temporary folder that stands for the user's files. What is too large to copy is linked, and copied before a write.

Writes are seen through Python's audit events and native_writers.py. Any other write through a link reaches the real
file, and file_watch.py notices it afterwards.
"""
import contextlib
import os
import re
import shutil
import subprocess
import sys
import tempfile
import threading
from pathlib import Path
from typing import Callable

from .aborts import Abort
from .file_watch import SKIPPED_NAMES, FileWatch, is_tool_folder, is_within
from .native_writers import watch_native_writers

SMALL_BYTES_MAX = 64 * 2**20
SMALL_FILES_MAX = 1000
# Once a folder has so many links, its further subfolders are linked as a whole.
LINKS_MAX = 50_000

_WRITING_FLAGS = os.O_ACCMODE | os.O_CREAT | os.O_TRUNC
_ATTRIBUTE_EVENTS = {"os.chmod", "os.chown", "os.chflags", "os.utime", "os.setxattr", "os.removexattr"}
_WRITING_EVENTS = {
    "open", "os.chdir", "os.link", "os.mkdir", "os.remove", "os.rename", "os.rmdir", "os.symlink", "os.system",
    "os.truncate", "shutil.rmtree", "subprocess.Popen", *_ATTRIBUTE_EVENTS,
}
_ABSOLUTE_PATH = re.compile(r"""(?<![^\s"'!=])(/\w+)[^\s"']*""")
_OPENING_WORDS = re.compile(r"open\(|File\(|\bmode *=")
_FILE_MODE = re.compile(r"""(["'])[rwxa][bt+]{0,2}\1""")
_PATH_WORDS = re.compile(r"\.\.|/|parent|dirname|join")
_LIBRARY_FOLDER = re.compile(r"/(?:\.cache|__pycache__|site-packages)(?:/|$)")
_SYSTEM_FOLDERS = {"/dev", "/proc", "/run", "/sys", "/tmp", "/usr", "/var"}

realpath = os.path.realpath  # The user's code gets another.


def is_small(top: Path) -> bool:
    """Whether a file or folder is cheap to copy. One that holds a link to a folder may have no end."""
    paths, size = [top], 0
    try:
        for path in paths:
            if path.is_file():
                size += path.stat().st_size
            elif path is top or not path.is_symlink():
                paths.extend(path.iterdir())
            else:
                return False
            if size > SMALL_BYTES_MAX or len(paths) > SMALL_FILES_MAX:
                return False
    except OSError:
        return False
    return True


def _drop_file_modes(line: str) -> str:
    """The "w" of `open(path, "w")` names no neighbour, even if the user has a folder of that name."""
    return _FILE_MODE.sub("", line) if _OPENING_WORDS.search(line) else line


def _split_names(text: str) -> "set[str]":
    """The texts between quotes and slashes: the parts of the relative paths in code or in a command."""
    text = _ABSOLUTE_PATH.sub(lambda path: "" if os.path.exists(path[1]) else path[0], text)
    return {*re.split(r"""["'/]""", text), *re.findall(r"\.\./([\w.-]+)", text)}


class _Local(threading.local):
    is_preparing = False


class Overlay:
    """`top` is the temporary folder. `sources` are the real folders in which the user's code would have run."""

    def __init__(self, prefix: str, sources: "list[str]"):
        self.top = realpath(tempfile.mkdtemp(prefix=prefix))
        # The shell's input ends with this process, even if that is killed.
        self._remover = subprocess.Popen(
            ["/bin/sh", "-c", 'read _; rm -rf -- "$0"', self.top], cwd="/", start_new_session=True,
            stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
        )
        self._is_strict = "ORRERY_PROTECT_FILES" in os.environ
        self._protected = set(sources)  # The real files and folders that a hunt must not change.
        self._appended: set[str] = set()  # Real files that may grow, and stay protected.
        self._neighbours: dict[str, list[Path]] = {}  # By name, the links that no path has named yet.
        self._watch = FileWatch(sources)
        self._refused: "Abort | None" = None
        self._local = _Local()

    def install(self) -> None:
        """From now on, keeps this process's writes within the overlay."""
        sys.addaudithook(self._observe)
        watch_native_writers(self._prepare_write)
        resolve = Path.resolve
        os.path.realpath = lambda path, **named: self._keep_inside(path, realpath(path, **named))
        Path.resolve = lambda path, strict=False: type(path)(self._keep_inside(path, str(resolve(path, strict))))

    def close(self) -> None:
        self._remover.communicate(b"\n")

    def check_real_files(self, is_forced: bool) -> dict:
        """Raises `Abort` if a hunt has changed a real file. Otherwise gives the keys of a reply that warn of one."""
        if self._refused is not None:
            raise self._refused
        path = self._watch.find_change(is_forced)
        if path is None:
            return {}
        message = f"your real file {path} has changed during a run; a subprocess or compiled code can leave the copy"
        if self._is_strict:
            raise Abort("userFile", message)
        return {"fileWarning": message}

    def protect_neighbours(self, text: str) -> None:
        """Copies the small neighbours that code or a command names. Large ones are watched, if named as a path."""
        path_lines = filter(_PATH_WORDS.search, text.splitlines())
        in_paths = _split_names("\n".join(map(_drop_file_modes, path_lines)))
        for name in self._neighbours.keys() & _split_names(text):
            for link in self._neighbours.pop(name) if name in in_paths else self._neighbours[name]:
                if link.is_symlink() and realpath(link) not in _SYSTEM_FOLDERS:
                    # Libraries keep their caches in hidden folders.
                    self._protect_neighbour(link, is_used=name in in_paths and not name.startswith("."))

    def _protect_neighbour(self, link: Path, is_used: bool) -> None:
        if is_used:
            self._protected.add(realpath(link))
        if is_small(link):
            for path in [link, *link.rglob("*")]:
                if os.access(path, os.R_OK):
                    with contextlib.suppress(FileNotFoundError):  # Another program may be writing there.
                        self._resolve(path, watches=False)
        elif is_used:
            self._watch.add(realpath(link))

    def _keep_inside(self, path, real):
        """What a path resolves to, if the links that lead out of the overlay count as plain files and folders."""
        if isinstance(real, bytes):
            return os.fsencode(self._keep_inside(path, os.fsdecode(real)))
        path = Path(os.fsdecode(path)).absolute()
        if is_within(real, self.top) or not is_within(str(path), self.top):
            return real

        for part in [*reversed(path.parents), path]:
            folder, target = realpath(part.parent), realpath(part)
            if is_within(folder, self.top) and not is_within(target, self.top) and is_within(real, target):
                return os.path.normpath(os.path.join(folder, part.name, os.path.relpath(real, target)))
        plain = os.path.normpath(path)
        return plain if realpath(plain) == real else str(path)

    def _observe(self, event: str, arguments: tuple) -> None:
        if event not in _WRITING_EVENTS or self._local.is_preparing:
            return
        path = arguments[0]
        if event == "open":
            flags = arguments[2]
            if flags & _WRITING_FLAGS:
                self._prepare_write(path, destroys=bool(flags & os.O_TRUNC), appends=bool(flags & os.O_APPEND))
            elif arguments[1] is None:  # The descriptor of a folder can be written through.
                self._prepare_folder(path)
        elif event in ("shutil.rmtree", "os.truncate"):
            self._prepare_write(path, destroys=True)
        elif event in ("os.remove", "os.rename"):
            for one in arguments[: 2 if event == "os.rename" else 1]:
                self._prepare_write(one, follows_link=False, destroys=True)
        elif event in ("os.mkdir", "os.rmdir"):
            self._prepare_write(path, follows_link=False)
            self._prepare_folder(path)
        elif event in ("os.link", "os.symlink"):
            self._prepare_write(arguments[1], follows_link=False)
            if event == "os.link":
                self._prepare_write(path)
        elif event == "os.chdir":
            self._prepare_folder(path)
        elif event in _ATTRIBUTE_EVENTS:
            self._prepare_write(path)
        else:
            self.protect_neighbours(repr(arguments[:3]).replace(self.top, ".."))
            if event == "subprocess.Popen" and arguments[2] is not None:
                self._prepare_folder(arguments[2])

    def _prepare_folder(self, path) -> None:
        if not isinstance(path, int) and os.path.isdir(path) and not is_within(realpath(path), self.top):
            self._prepare_write(path)

    def _prepare_write(self, path, follows_link: bool = True, destroys: bool = False, appends: bool = False) -> None:
        """Keeps a write within the overlay. `follows_link` is about the path's last name."""
        if isinstance(path, int):
            return
        path = Path(os.fsdecode(path)).absolute()
        real = self._resolve(path) if follows_link else os.path.join(self._resolve(path.parent), path.name)
        if is_within(real, self.top):
            self._note_write(real)
        else:
            self._guard_real_file(real, destroys, appends)

    def _guard_real_file(self, path: str, destroys: bool, appends: bool) -> None:
        """By its absolute path, code may create a file and append to one. In a hunt it may not destroy any."""
        roots = [root for root in self._protected if is_within(path, root)]
        if not roots or not (self._watch.is_watched(path) or path in self._appended):
            return
        if _LIBRARY_FOLDER.search(path, max(map(len, roots))):
            return
        if not os.path.exists(path) or os.path.getsize(path) == 0 or not self._is_strict:
            if not os.path.isdir(path):
                self._watch.ignored.add(path)
        elif destroys:
            self._refused = Abort("userFile", f"the code was about to overwrite or remove your real file {path}")
            raise self._refused
        elif appends:
            self._appended.add(path)
            self._watch.ignored.add(path)
        elif os.path.isfile(path):
            self._watch.ignored.discard(path)
            self._watch.add(path)

    def _note_write(self, path: str) -> None:
        """Hears of a write within the overlay."""

    def _note_replaced(self, link: str, folders: "list[str]") -> None:
        """Hears that a link has become a file, or these folders."""

    def _resolve(self, path: Path, watches: bool = True) -> str:
        """The real path, after each link on the way that leads out of the overlay has been replaced."""
        real = "/"
        for name in path.parts:
            real = os.path.normpath(os.path.join(real, name))
            if not os.path.islink(real):
                continue
            target = realpath(real)
            is_device = os.path.exists(target) and not (os.path.isdir(target) or os.path.isfile(target))
            following = Path(os.path.dirname(real), os.readlink(real))
            if not is_within(real, self.top) or is_within(target, self.top) or is_device:
                real = target
            elif is_within(os.path.normpath(following), self.top):
                real = self._resolve(following, watches)
            else:
                self._replace_link(real, target, watches)
        return real

    def _replace_link(self, link: str, target: str, watches: bool) -> None:
        """Replaces a link by a copy of its file, or by folders of links. A broken link is only removed."""
        self._local.is_preparing, folders = True, []
        try:
            os.remove(link)
            if os.path.isdir(target):
                folders = self._mirror(target, link, os.symlink)
                if watches:
                    self._watch.add(target)
            elif os.path.isfile(target):
                shutil.copy2(target, link)
        finally:
            self._local.is_preparing = False
        self._note_replaced(link, folders)

    def _mirror(self, source: str, copy: str, add_entry: "Callable[[str, str], None]") -> "list[str]":
        """Makes a folder with its subfolders, since `os.walk` and `rglob` would pass over links. Gives those folders."""
        pairs, folders, count = [(source, copy)], [], 0
        for real, made in pairs:
            if os.path.islink(real) and not re.match(r"/|\.\.", os.readlink(real)):
                os.symlink(os.readlink(real), made)
            elif os.path.islink(real) or not os.path.isdir(real) or count > LINKS_MAX:
                add_entry(real, made)
            elif real != source and self._is_skipped(real):
                os.symlink(real, made)
            else:
                os.mkdir(made)
                folders.append(made)
                pairs += [(os.path.join(real, name), f"{made}/{name}") for name in sorted(os.listdir(real))]
            count += 1
        return folders

    def _is_skipped(self, folder: str) -> bool:
        if folder == self.top or os.path.basename(folder) in SKIPPED_NAMES or not os.access(folder, os.R_OK):
            return True
        return is_tool_folder(folder, set(os.listdir(folder)))
