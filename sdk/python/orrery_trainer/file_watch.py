"""Notices changes of the real files that a copy links to, which a subprocess or compiled code can still reach."""
import contextlib
import glob
import os
import stat
import time
from pathlib import PurePath

FILES_MAX = 200_000
# Comparisons may take this time, and then this share of all time.
FREE_S = 2
TIME_SHARE = 0.05

SKIPPED_NAMES = {".git", "__pycache__", "node_modules", ".mypy_cache", ".pytest_cache", ".ruff_cache", ".orrery"}
_SKIPPED_MARKS = {"pyvenv.cfg", "conda-meta", "scenario.resolved.yaml"}
_HUNTS_MARKS = {"ledger.sqlite", "recent", "latest-failure.json"}
_SEARCH_FOLDERS = {"found", "corpus"}


def is_tool_folder(path: str, names: "set[str]") -> bool:
    """Whether a folder with these entries is a Python environment or the output of Orrery."""
    return not names.isdisjoint(_HUNTS_MARKS if os.path.basename(path) == "hunts" else _SKIPPED_MARKS)


def is_within(path: str, folder: str) -> bool:
    return f"{path}/".startswith(os.path.join(folder, ""))


class FileWatch:
    """All paths are real and absolute. The `copied` folders are passed over, so the user may go on editing there."""

    def __init__(self, copied: "list[str]"):
        self._copied = copied
        self.ignored: set[str] = set()
        self._stamps: dict[str, dict] = {}  # By watched file or folder.
        self._started_s, self._spent_s = time.monotonic(), 0.0

    def add(self, root: str) -> None:
        if root not in self._stamps:
            self._stamps[root] = self._scan(root)

    def find_change(self, is_forced: bool) -> "str | None":
        """A file that is new, changed or gone since the last comparison."""
        started_s = time.monotonic()
        if not is_forced and self._spent_s > FREE_S + TIME_SHARE * (started_s - self._started_s):
            return None

        changed = set()
        for root, before in list(self._stamps.items()):
            now = self._stamps[root] = self._scan(root)
            if now != before:
                changed |= {path for path, _ in now.items() ^ before.items()}
        if changed - self.ignored:
            self.ignored |= changed & _list_outputs_of_others()
        self._spent_s += time.monotonic() - started_s
        return min(filter(self.is_watched, changed), default=None)

    def is_watched(self, path: str) -> bool:
        return self.ignored.isdisjoint([path, *map(str, PurePath(path).parents)])

    def _scan(self, root: str) -> dict:
        stamps, paths = {}, [root]
        for path in paths:
            with contextlib.suppress(FileNotFoundError, NotADirectoryError, PermissionError):
                status = os.lstat(path)
                if stat.S_ISREG(status.st_mode):
                    stamps[path] = status.st_mtime_ns, status.st_size, status.st_mode
                elif stat.S_ISDIR(status.st_mode) and path not in self.ignored and path not in self._copied:
                    paths += self._list(path)[: FILES_MAX - len(paths)]
        return stamps

    def _list(self, folder: str) -> "list[str]":
        names = set(os.listdir(folder)) - SKIPPED_NAMES - {".DS_Store"}
        is_copy = os.path.basename(folder).startswith(("orrery-flower-", "orrery-trainer-"))
        if is_copy or is_tool_folder(folder, names) or names >= _SEARCH_FOLDERS:
            self.ignored.add(folder)
            return []
        return [f"{folder}/{name}" for name in sorted(names)]


def _list_outputs_of_others() -> "set[str]":
    """The files that other programs have open for writing, such as a hunt's log or ledger. Only Linux tells."""
    paths = set()
    for link in glob.glob("/proc/[0-9]*/fd/*"):
        with contextlib.suppress(OSError):  # The file was closed meanwhile.
            if os.lstat(link).st_mode & stat.S_IWUSR and not _runs_in_copy(int(link.split("/")[2])):
                path = os.readlink(link)
                paths |= {path, f"{path}-journal"}
    return paths


def _runs_in_copy(process: int) -> bool:
    """Whether a process runs the user's code, for this job of a hunt or another."""
    folder = os.readlink(f"/proc/{process}/cwd")
    return process == os.getpid() or "/orrery-flower-" in folder or "/orrery-trainer-" in folder
