"""Finds a user's Flower code, and stops it where it would start Flower's own runtime."""
import contextlib
import functools
import importlib
import logging
import os
import runpy
import sys
from pathlib import Path

import flwr.client
import flwr.server
from flwr.common.config import flatten_dict

from .toml_file import load_toml

FOLDER = Path(os.environ.get("ORRERY_TRAINER_FOLDER", ".")).resolve()
RUN_ID = 1
SERVER_NODE_ID = 1
WHOLE_APP = "To simulate the whole app as Flower runs it: orrery run FOLDER"


class Started(BaseException):
    """The arguments with which code has tried to start Flower. No `except Exception` of the user's catches it."""

    def __init__(self, arguments):
        super().__init__()
        self.arguments = arguments


def unsupported(reason: str) -> ValueError:
    """The error for code that Flower runs, and a training of Orrery's cannot."""
    return ValueError(f"{reason}. {WHOLE_APP}")


def enter_project():
    sys.path.insert(0, str(FOLDER))
    with contextlib.suppress(ImportError):  # Earlier releases make messages without an identity.
        from flwr.supercore.task_identity import TaskIdentity

        TaskIdentity.task_id, TaskIdentity.run_id, TaskIdentity.node_id = 1, RUN_ID, SERVER_NODE_ID


def node_id(partition):
    return SERVER_NODE_ID + 1 + partition


def partition_of(worker):
    return int(worker.rpartition("-")[2])


def read_toml(path):
    try:
        return load_toml(path) if path.is_file() else {}
    except ValueError as error:
        raise ValueError(f"{path.name} is not TOML: {error}") from None


def read_project():
    """The run configuration in pyproject.toml, and the reference of its ServerApp or None."""
    app = read_toml(FOLDER / "pyproject.toml").get("tool", {}).get("flwr", {}).get("app", {})
    return flatten_dict(app.get("config")), app.get("components", {}).get("serverapp")


def files_of(reference):
    """The project's files for a reference, found without an import: its module, or its whole package."""
    top = FOLDER / reference.partition(":")[0].partition(".")[0]
    paths = [FOLDER / reference] if reference.endswith(".py") else [top.with_suffix(".py"), *top.rglob("*.py")]
    return [os.path.relpath(path, FOLDER) for path in paths if path.is_file()]


@contextlib.contextmanager
def _replaced(module, **values):
    """Unlike `mock.patch`, it reads no lazy export. For `start_client`, Flower would import SQLAlchemy and FastAPI."""
    members = vars(module)
    before = {name: members[name] for name in values if name in members}
    members.update(values)
    try:
        yield
    finally:
        for name in values:
            del members[name]
        members.update(before)


def load(reference):
    """The object at MODULE:NAME, or `Started` for a script that calls start_client or start_server."""
    def start(**arguments):
        raise Started(arguments)

    try:
        with _replaced(flwr.client, start_client=start, start_numpy_client=start), _replaced(flwr.server, start_server=start):
            if not reference.endswith(".py"):
                module, _, name = reference.partition(":")
                return functools.reduce(getattr, name.split("."), importlib.import_module(module))
            sys.path.insert(0, str((FOLDER / reference).parent))
            runpy.run_path(str(FOLDER / reference), run_name="__main__")
    except Started as started:
        return started
    module = reference[:-3].replace("/", ".")
    raise ValueError(f"{reference} calls neither start_client nor start_server: name an object, as in flower:{module}:app")


@contextlib.contextmanager
def quietly():
    """Flower logs each round that is only planned."""
    logging.disable(logging.INFO)
    try:
        yield
    finally:
        logging.disable(logging.NOTSET)
