"""Checks that Flower is there, and serves the calls of `host.py` until the input ends."""
import contextlib
import faulthandler
import gc
import importlib
import json
import os
import sys
import traceback
from pathlib import Path

from ..aborts import Abort
from ..channel import open_channel
from ..flower_version import require_flower
from ..toml_file import load_toml
from .problems import Problem, abort_on_trouble
from .scripts.guess import guess_scripts
from .scripts.pins import find_old_pin
from .scripts.sources import read_texts


def _read_project_file(folder: str) -> dict:
    try:
        return load_toml(Path(folder, "pyproject.toml"))
    except OSError as error:
        raise Problem("setup", f"pyproject.toml cannot be read: {error.strerror}. Name the folder of a Flower project")
    except ValueError as error:
        raise Problem("setup", f"pyproject.toml is not valid TOML: {error}. Correct it there")


@contextlib.contextmanager
def _aborting_on_trouble():
    """The host's own work, such as copying the project, needs disk and memory too."""
    try:
        yield
    except (Exception, Problem) as error:
        abort_on_trouble(error)
        raise


def _start_host(folder: str, scripts: "dict | None"):
    try:
        version = require_flower()
    except ImportError as error:
        pin = find_old_pin(read_texts(Path(folder)))
        raise Problem("setup", f"{error}. {pin}" if pin else str(error))
    toml = {} if scripts else _read_project_file(folder)

    os.environ.update(FLWR_TELEMETRY_ENABLED="0", FLWR_DISABLE_UPDATE_CHECK="1", WANDB_MODE="disabled")
    os.environ.setdefault("MPLBACKEND", "Agg")  # `pyplot.show` would wait for a window to be closed.
    try:
        from . import patches

        patches.install()
        # Orrery turns bytecode off to keep its own folder clean. Libraries that were installed without any, as uv
        # installs them, would then be compiled at every start.
        sys.dont_write_bytecode = False
        importlib.import_module("flwr.compat.client.app" if scripts else "flwr")
        sys.dont_write_bytecode = True
        from .host import Host

        if scripts:
            importlib.import_module(".scripts.clients", __package__)
    except ImportError as error:
        raise Problem("setup", f"flwr {version} cannot be used: {error}. Install it again with its dependencies")

    sys.dont_write_bytecode = False
    return Host(folder, toml, scripts)


def _guess(folder: str, stated: dict, request: dict) -> dict:
    """Completes the commands of a project's scripts, and the number of clients. What the sources leave open is tried."""
    found = guess_scripts(Path(folder), read_texts(Path(folder)), stated)
    project, limit_s = _start_host(folder, found["scripts"]).project, request["limitMs"] / 1000
    project.count = request["count"] or max(found["count"], 2)
    if request["count"] is None:
        project.count = max(found["count"], project.count_clients(limit_s))
    if "clients" not in stated:
        project.choose_first_id(limit_s)
    project.workspace.close()
    return {**found, "count": project.count}


def _serve(folder: str = ".", commands: str = "null") -> None:
    scripts = json.loads(commands)
    channel, host = open_channel(), None
    channel.greet()
    while received := channel.receive(bytearray):
        request, body = received
        number = request.pop("id")
        try:
            with _aborting_on_trouble():
                if request["call"] == "guess":
                    head, parts = _guess(folder, scripts or {}, request), []
                else:
                    host = host or _start_host(folder, scripts)
                    head, parts = host.answer(request, bytes(body))
        except (Problem, Abort) as problem:
            head, parts = problem.head, []
        sys.stderr.flush()
        channel.send({**head, "id": number}, [memoryview(part) for part in parts])

    if host is not None:
        host.project.workspace.close()


if __name__ == "__main__":
    faulthandler.enable(all_threads=False)  # Prints the stack if a native library crashes.
    gc.disable()  # Until the libraries are imported.
    # `_exit` does not wait for the threads that apps have left.
    try:
        _serve(*sys.argv[1:])
    except BaseException:
        traceback.print_exc()
        os._exit(1)
    os._exit(0)
