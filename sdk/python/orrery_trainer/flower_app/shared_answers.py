"""The answers of clients that the processes of one hunt share: one file each, in a folder that ends with the hunt."""
import contextlib
import json
import os
import shutil
from pathlib import Path

from .project import Project
from .reuse import Answer
from .server import digest

BYTES_MAX = 2**30
FREE_BYTES_MIN = 2 * 2**30
BLOCK_BYTES = 4096


class SharedAnswers:
    """Does nothing outside a hunt. An answer that cannot be written or read is computed again."""

    def __init__(self, project: Project, identity: list):
        folder = os.environ.pop("ORRERY_SHARED_ANSWERS", None)
        self._workspace = project.workspace
        self._folder = folder and Path(self._workspace.share(folder))
        self._code = folder and digest(identity, self._workspace.read(project.sources()))
        self._claims: dict[str, bool] = {}

    def _locate(self, question: str) -> Path:
        return self._folder / digest(self._code, question)

    def find(self, *questions: str) -> "Answer | None":
        for question in questions if self._folder else ():
            with contextlib.suppress(OSError), self._locate(question).open("rb") as file:
                head, sizes = json.loads(file.readline())
                return head, [file.read(size) for size in sizes]
        return None

    def keep(self, question: str, answer: Answer) -> None:
        # A process that skipped the call would lack those files.
        if not self._folder or self._workspace.has_lasting_files or self._locate(question).exists():
            return
        head, parts = answer
        data = b"".join([json.dumps([head, list(map(len, parts))]).encode(), b"\n", *parts])
        with contextlib.suppress(OSError), open(self._folder / "blocks", "ab") as blocks:  # A byte for each block in use.
            if blocks.tell() * BLOCK_BYTES + len(data) > BYTES_MAX or shutil.disk_usage(self._folder).free < FREE_BYTES_MIN:
                return
            blocks.write(bytes(len(data) // BLOCK_BYTES + 1))
            partial = self._folder / Path(self._workspace.top).name
            partial.write_bytes(data)
            partial.replace(self._locate(question))

    def claim(self, task: str) -> bool:
        """Whether this process is the first of its hunt to ask for a task."""
        if self._folder and task not in self._claims:
            try:
                self._locate(task).touch(exist_ok=False)
            except OSError as error:
                self._claims[task] = not isinstance(error, FileExistsError)
        return self._claims.setdefault(task, True)
