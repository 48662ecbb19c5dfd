"""Gives an app what a process of its own would: fresh project modules, generators, environment and files."""
import functools
import hashlib
import os
import random
import sys
from importlib import machinery
from typing import Callable

import numpy as np

from ..aborts import require_room
from ..seeding import seed_all, seed_torch_on_import
from ..import_hooks import after_import
from .problems import abort_on_trouble
from .scheduler import Scheduler
from .workspace import Workspace

_imported: set[str] = set()
# Project modules that cannot run twice in one interpreter, and so are not removed between processes.
shared_modules: dict = {}


class _ProjectLoader(machinery.SourceFileLoader):
    """Notes the project's modules, and compiles each once."""

    @functools.cache
    def get_code(self, name: str):
        return self.source_to_code(self.get_data(self.path), self.path)

    def exec_module(self, module) -> None:
        name = module.__name__
        _KnownModules.specs[name, tuple(sys.path)] = module.__spec__
        while name:  # A package without __init__.py has no loader, but refers to its modules.
            _imported.add(name)
            name = name.rpartition(".")[0]

        if self.path in shared_modules:
            vars(module).update(shared_modules[self.path])
        else:
            super().exec_module(module)


class _KnownModules:
    """Finds a project module again without a search of the disk."""

    specs: dict = {}

    @classmethod
    def find_spec(cls, name: str, *_) -> "machinery.ModuleSpec | None":
        return cls.specs.get((name, tuple(sys.path)))


def import_from(root: str) -> None:
    """Puts a project on the module path, as Flower does."""
    def make_finder(path: str) -> machinery.FileFinder:
        if not f"{os.path.abspath(path)}/".startswith(f"{root}/") or not os.path.isdir(path):
            raise ImportError(path)
        compiled = (machinery.ExtensionFileLoader, machinery.EXTENSION_SUFFIXES)
        return machinery.FileFinder(path, compiled, (_ProjectLoader, [".py"]))

    sys.meta_path.insert(0, _KnownModules)
    sys.path_hooks.insert(0, make_finder)
    sys.path[:] = [root, *(path for path in sys.path if path != os.getcwd()), f"{root}/src"]
    seed_torch_on_import(lambda: VirtualProcess.active.number if VirtualProcess.active else 0)
    after_import("tensorflow", lambda _: _seed_tensorflow())


def _seed_tensorflow() -> None:
    """The state of TensorFlow's generators cannot be saved, so a process gets another seed whenever it is resumed."""
    tensorflow, process = sys.modules.get("tensorflow"), VirtualProcess.active
    if hasattr(tensorflow, "random") and process is not None:
        tensorflow.random.set_seed(process.number + process.resumptions)


def _swap_environment(wanted: "dict[bytes, bytes]") -> "dict[bytes, bytes]":
    """Sets all environment variables, and gives the former ones."""
    former = dict(os.environb._data)  # The public mapping is too slow to copy for every message.
    if former != wanted:
        for name in former.keys() - wanted.keys():
            del os.environb[name]
        os.environb.update(wanted.items() - former.items())
    return former


class VirtualProcess(Scheduler):
    """One is active at a time. Besides it, those of the server and of client scripts may be open."""

    active: "VirtualProcess | None" = None

    def __init__(self, workspace: Workspace, name: str, seed: str, now_us: int, main: Callable[[], object]):
        super().__init__(name, seed, now_us, main)
        self.number = int.from_bytes(hashlib.sha256(seed.encode()).digest()[:4], "little")
        self.resumptions = 0
        self.has_seen_ids = False  # Set by reuse.py.
        self.library_clocks: set[tuple[str, int]] = set()  # The lines at which libraries have read the clock.
        self.modules: dict = {}
        self.result_holders: list = []  # Filled by results.py.
        self.earlier_rounds = 0  # Those of a script's earlier simulations.
        self.round_offsets: dict[int, int] = {}  # That number when each holder was made, by its id.
        self.starters: dict[str, Callable] = {}  # Filled by scripts/execution.py.
        self.swaps: list[Callable[[], None]] = []  # Each exchanges a state of the interpreter with this process's.
        self._workspace, self._folder = workspace, workspace.root
        self._set_aside: list[str] = []
        self._generators: list[tuple] = []
        self._path = self._outer_path = None
        self.environment = self._outer_environment = None

    def activate(self) -> None:
        if VirtualProcess.active is self:
            return
        if VirtualProcess.active is not None:
            VirtualProcess.active._suspend()
        VirtualProcess.active = self

        self._workspace.put_back(self._set_aside, id(self))
        os.chdir(self._folder)
        sys.modules.update(self.modules)
        self._outer_path, sys.path = sys.path, self._path or list(sys.path)
        self._outer_environment = _swap_environment(self.environment or os.environb._data)
        for swap in self.swaps:
            swap()
        seed_all(self.number)
        for restore, state in self._generators:
            restore(state)

    def run(self, horizon_us: float, limit_s: float) -> None:
        self.resumptions += 1
        _seed_tensorflow()
        super().run(horizon_us, limit_s)
        abort_on_trouble(self.error)
        abort_on_trouble(self.thread_error)
        require_room(os.path.dirname(self._workspace.top))

    def _suspend(self) -> None:
        self._generators = [(random.setstate, random.getstate()), (np.random.set_state, np.random.get_state())]
        if torch := sys.modules.get("torch"):
            self._generators.append((torch.set_rng_state, torch.get_rng_state()))
        self._folder = os.getcwd()
        self._leave()
        self._set_aside = self._workspace.set_aside(id(self))

    def _leave(self) -> None:
        for swap in reversed(self.swaps):
            swap()
        self.modules = {name: sys.modules.pop(name) for name in _imported if name in sys.modules}
        # A library that extends the path does so only once, so its entries stay.
        added = [path for path in sys.path if path not in self._outer_path and "-packages" in str(path)]
        self._path, sys.path = sys.path, self._outer_path + added
        self.environment = _swap_environment(self._outer_environment)
        os.chdir(self._workspace.root)
        VirtualProcess.active = None

    def end(self) -> "dict[str, bytes | None]":
        """Ends the process, and takes the files that it has written."""
        if self.is_closed:
            return {}
        self.activate()
        self.close()
        self._leave()

        paths = self._workspace.changes()
        files = self._workspace.read(paths)
        self._workspace.revert(paths)
        return files
