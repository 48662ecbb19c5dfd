"""Runs a script as the `__main__` of a virtual process, and hands its calls of Flower's start functions to the host."""
import functools
import inspect
import logging
import multiprocessing
import os
import queue
import runpy
import sys
import threading
import types
from typing import Callable

import flwr.client
import flwr.compat.client.app
import flwr.compat.server.app
import flwr.server

from ...import_hooks import after_import, wrap_on_import
from ..patches import call_for_app, replace
from ..problems import Problem, is_library
from ..process import VirtualProcess
from .command import parse_command
from .guess import HOW_TO_STATE

# What scripts set up in libraries, by module. Each process has its own entries.
_LIBRARY_STATE: dict[str, Callable] = {
    "hydra.core.singleton": lambda module: module.Singleton._instances,
    "matplotlib._pylab_helpers": lambda module: module.Gcf.figs,
}
# Hydra fills these once, on import.
_SHARED_SINGLETONS = ("ConfigStore", "Plugins", "SourcesRegistry", "VersionBase")


class _Globals:
    """The state of the interpreter that a script takes for its own."""

    def __init__(self, arguments: list[str]):
        self._main = types.ModuleType("__main__")
        self._values = [
            (sys, "argv", arguments), (sys, "stdout", sys.stdout), (sys, "stderr", sys.stderr),
            (logging.root, "handlers", []), (logging.root, "level", logging.WARNING),
        ]
        self._entries: dict[str, dict] = {}

    def swap(self) -> None:
        self._main, sys.modules["__main__"] = sys.modules["__main__"], self._main
        for index, (owner, name, value) in enumerate(self._values):
            self._values[index] = owner, name, getattr(owner, name)
            setattr(owner, name, value)
        logging.root.setLevel(logging.root.level)  # Loggers cache their levels.

        for name in _LIBRARY_STATE.keys() & sys.modules.keys():
            table = _LIBRARY_STATE[name](sys.modules[name])
            own = {key: table.pop(key) for key in list(table) if getattr(key, "__name__", "") not in _SHARED_SINGLETONS}
            table.update(self._entries.get(name, {}))
            self._entries[name] = own


def isolate_globals(arguments: list[str]) -> None:
    """Gives the active process its own `__main__`, `sys.argv`, logging, figures and Hydra."""
    own = _Globals(arguments)
    own.swap()
    VirtualProcess.active.swaps.append(own.swap)


def run_script(text: str, starters: dict[str, Callable]) -> None:
    """Runs a command in the active process. `starters` stand for Flower's functions of the same names."""
    try:
        command = parse_command(text)
        os.chdir(command.folder)
        if not command.is_module:
            os.stat(command.target)
    except (ValueError, OSError) as error:
        raise Problem("setup", f'"{text}" cannot be run: {error}. {HOW_TO_STATE}')

    process = VirtualProcess.active
    process.starters = starters
    process.main.real._daemonic = False  # New threads inherit this.
    isolate_globals([command.target, *command.arguments])
    os.environ.update(variable.split("=", 1) for variable in command.variables)
    added = [one.partition("=")[2] for one in command.variables if one.startswith("PYTHONPATH=")]
    folders = ["." if command.is_module else os.path.dirname(command.target), *":".join(added).split(":")]
    sys.path[:0] = map(os.path.abspath, folders)
    if command.is_module:
        runpy._run_module_as_main(command.target)  # As `python -m` does; `run_module` would swap `__main__` itself.
    else:
        main = sys.modules["__main__"]
        main.__file__ = os.path.abspath(command.target)
        with open(main.__file__, "rb") as file:
            code = compile(file.read(), main.__file__, "exec")
        exec(code, vars(main))

    # Python waits for these threads at its exit. It ends those of pools itself.
    for thread in list(process.threads):
        if not (thread is process.main or thread.real.daemon or thread.real.name.startswith("ThreadPoolExecutor")):
            thread.real.join()


def _redirect(name: str, *modules: types.ModuleType) -> None:
    original = getattr(modules[0], name)
    signature = inspect.signature(original)

    @functools.wraps(original)
    def start(*arguments: object, **named: object) -> object:
        signature.bind(*arguments, **named)
        starter = VirtualProcess.active.starters.get(name)
        if starter is None:
            raise Problem("setup", f"{os.path.basename(sys.argv[0])} calls {name}, which is not its role. {HOW_TO_STATE}")
        return starter(*arguments, **named)

    for module in modules:
        setattr(module, name, start)


def _redirect_simulations(package: types.ModuleType) -> None:
    _redirect("start_simulation", package)
    _redirect("run_simulation", package, sys.modules["flwr.simulation.run_simulation"])


def redirect_flower() -> None:
    """From now on, Flower opens no port and starts no Ray, and what may be set once in a process may be set again."""
    _redirect("start_server", flwr.compat.server.app, flwr.server)
    _redirect("start_client", flwr.compat.client.app, flwr.client)
    after_import("flwr.simulation", _redirect_simulations)
    after_import("flwr.simulation.legacy_app", lambda module: _redirect("start_simulation", module))
    wrap_on_import("ray", "init", lambda *_, **__: None)
    replace(multiprocessing, "set_start_method", lambda *_, **__: None)

    def register(original: Callable, *arguments: object, **named: object) -> None:
        original(*arguments, **{**named, "replace": True})

    wrap_on_import("omegaconf.omegaconf", "OmegaConf.register_new_resolver", register)


def run_processes_as_threads() -> None:
    """For a script that starts the server or several clients with `multiprocessing`. Libraries get real processes."""
    def is_users_call() -> bool:
        return not is_library(sys._getframe(2).f_code.co_filename)

    def start(_: Callable, process: multiprocessing.Process) -> None:
        process._thread = VirtualProcess.active.start(threading.Thread(target=process.run, daemon=process.daemon))

    def terminate(_: Callable, process: multiprocessing.Process) -> None:
        process._thread.real._daemonic, process._thread = True, None  # It ends with its virtual process.

    methods = {
        "start": start, "terminate": terminate, "kill": terminate,
        "join": lambda _, process, timeout=None: process._thread and process._thread.real.join(timeout),
        "is_alive": lambda _, process: process._thread is not None and not process._thread.is_done,
    }
    for name, method in methods.items():
        replace(multiprocessing.process.BaseProcess, name, method, is_users_call)
    replace(multiprocessing, "Queue", call_for_app(queue.Queue), is_users_call)
