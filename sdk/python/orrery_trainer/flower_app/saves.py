"""The states through which a server's files pass, so that a kill can leave any of them."""
import io
import time
from pathlib import Path

from .scheduler import local
from .workspace import Workspace

# Further writes before the server next waits count as one.
SAVES_MAX = 64
# A server may resume from its newest file. So many files get distinct times, which advance by the kernel's tick.
ORDERED_FILES_MAX = 16
TICK_S = 0.011


def restore_files(workspace: Workspace, files: "dict[str, bytes | None]") -> None:
    """Writes the files that a killed server has left, the oldest first."""
    for index, (path, data) in enumerate(files.items()):
        target = Path(workspace.root, path)
        if data is not None and len(files) - index <= ORDERED_FILES_MAX:
            time.sleep(TICK_S)
        if target.parent.is_dir() and not (path.endswith("/") and target.is_dir()):
            workspace.write({path: data})


class SaveLog:
    """Compares the files before each write. A save has the changed `files`, and may name one that is `torn`."""

    def __init__(self, workspace: Workspace, files: "dict[str, bytes | None]"):
        self._workspace, self._files = workspace, files
        self._saves: list[dict] = []
        self._truncated: "str | None" = None

    def note_write(self, truncated: "str | None") -> None:
        """Hears that a write is about to begin, and which file it empties first."""
        if local.thread is not None and len(self._saves) < SAVES_MAX:
            self._compare()
            self._truncated = truncated

    def take(self) -> list[dict]:
        self._compare()
        saves, self._saves = self._saves, []
        return saves

    def _compare(self) -> None:
        files, torn = self._workspace.read(self._workspace.changes()), self._truncated
        if data := files.get(torn):
            # What fits a buffer reaches the file in one piece.
            written = len(data) // 2 if len(data) > io.DEFAULT_BUFFER_SIZE else 0
            self._files = {**self._files, torn: data[:written]}
            self._saves.append({"files": {torn: data[:written]}, "torn": torn})

        changed = {path.rstrip("/"): None for path in self._files if path not in files}
        changed.update({path: data for path, data in files.items() if self._files.get(path, False) != data})
        if changed:
            self._saves.append({"files": changed})
        self._files, self._truncated = files, None
