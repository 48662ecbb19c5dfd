"""Moves a trainer into an overlay of its folders while it is hunted, so that its checkpoints replace none of the user's."""
import contextlib
import hashlib
import os
import shutil
import sys
from pathlib import Path

from .file_watch import is_within
from .overlay import SMALL_BYTES_MAX, SMALL_FILES_MAX, Overlay, realpath

NEIGHBOUR_LEVELS = 2


class TrainerCopy(Overlay):
    """The real path P is `top` + P here."""

    def __init__(self):
        self._code_folder = realpath(os.environ.get("ORRERY_TRAINER_FOLDER", "."))
        sources = sorted({self._code_folder, os.getcwd()})
        super().__init__("orrery-trainer-", sources)
        self._bytes = self._files = 0
        self._code: list[str] = []
        self.has_written = False

        for source in sources:
            if not os.path.lexists(self.top + source):
                os.makedirs(os.path.dirname(self.top + source), exist_ok=True)
                self._mirror(source, self.top + source, self._copy_or_link)
        for source in sources:
            self._link_neighbours(Path(source))
        self.protect_neighbours("\n".join(self._code))
        if copies := os.environ.get("ORRERY_TRAINER_COPIES"):
            self._share(realpath(copies))
        self.install()
        self._enter()

    def _share(self, copies: str) -> None:
        """All processes of one site use the copy that the first has made, since files survive a kill."""
        shared = os.path.join(copies, hashlib.sha256(os.getcwdb()).hexdigest()[:16])
        try:
            os.rename(self.top, shared)
        except OSError:
            if not os.path.isdir(shared):
                return
        for links in self._neighbours.values():
            links[:] = [shared / link.relative_to(self.top) for link in links]
        self.top = shared
        self.close()

    def _note_write(self, path: str) -> None:
        self.has_written = True

    def _copy_or_link(self, real: str, copy: str) -> None:
        with contextlib.suppress(FileNotFoundError):  # A hunt writes into the folder meanwhile.
            size = os.path.getsize(real)
            is_code = real.endswith((".py", ".toml"))
            fits = self._bytes + size <= SMALL_BYTES_MAX and self._files < SMALL_FILES_MAX
            if os.path.isfile(real) and os.access(real, os.R_OK) and (fits or is_code):
                self._bytes, self._files = self._bytes + size, self._files + 1
                shutil.copy2(real, copy)
                if is_code:
                    self._code.append(Path(copy).read_text(errors="replace"))
            else:
                os.symlink(real, copy)
                self._watch.add(realpath(real))

    def _link_neighbours(self, source: Path) -> None:
        for level, folder in enumerate(source.parents):
            for name in os.listdir(folder) if os.access(folder, os.R_OK) else []:
                link = Path(f"{self.top}{folder}", name)
                if not os.path.lexists(link):
                    link.symlink_to(folder / name)
                    if level < NEIGHBOUR_LEVELS:
                        self._neighbours.setdefault(name, []).append(link)

    def _enter(self) -> None:
        """Moves all that a trainer derives its paths from."""
        sys.path[:] = map(self.move, sys.path)
        for module in list(sys.modules.values()):
            members = getattr(module, "__dict__", {})
            if "__file__" in members:
                members["__file__"] = self.move(members["__file__"])
            if isinstance(members.get("__path__"), list):
                members["__path__"][:] = map(self.move, members["__path__"])

        os.chdir(self.top + os.getcwd())
        os.environ.update(PWD=os.getcwd(), ORRERY_TRAINER_FOLDER=self.top + self._code_folder)

    def move(self, path: object) -> object:
        """The place in the overlay of a path of the trainer's code. Any other value stays."""
        if not isinstance(path, str) or not os.path.isabs(path) or "-packages" in path or is_within(path, self.top):
            return path
        if any(is_within(path, os.path.dirname(library)) for library in (__file__, os.__file__)):
            return path
        real = os.path.join(realpath(os.path.dirname(path)), os.path.basename(path))
        return self.top + real if is_within(real, self._code_folder) else path
