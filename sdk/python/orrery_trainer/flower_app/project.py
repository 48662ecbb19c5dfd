"""Interprets a project's pyproject.toml and imports its apps, as Flower does."""
import contextlib
import functools
import importlib
import math
import os
import sys
import traceback
from pathlib import Path
from urllib.error import URLError

from flwr.app import Context
from flwr.clientapp import ClientApp
from flwr.serverapp import Grid, ServerApp

from .problems import Problem, describe
from .process import VirtualProcess, import_from, shared_modules
from .workspace import Workspace

try:
    from flwr.supercore.task_identity import TaskIdentity
except ImportError:  # Earlier releases make messages without an identity.
    TaskIdentity = None

RUN_ID = 1
LINK_NODE_ID = 1
_KINDS = {"serverapp": ServerApp, "clientapp": ClientApp}


def act_as(node: int) -> None:
    """Sets the sender of new messages."""
    if TaskIdentity is not None:
        TaskIdentity.task_id, TaskIdentity.run_id, TaskIdentity.node_id = 1, RUN_ID, node


def _table(table: dict, *keys: str) -> dict:
    for key in keys:
        table = table.get(key, {})
        if not isinstance(table, dict):
            raise Problem("setup", f"{key} in pyproject.toml is not a table. Write it as [{'.'.join(keys)}]")
    return table


def _flatten(table: dict, prefix: str = "") -> dict:
    flat = {}
    for key, value in table.items():
        if isinstance(value, dict):
            flat.update(_flatten(value, f"{prefix}{key}."))
        elif isinstance(value, (bool, int, float, str)):
            flat[prefix + key] = value
        else:
            cause = f'the config value "{prefix}{key}" is a {type(value).__name__}, which Flower refuses'
            raise Problem("setup", f"{cause}. Give a number, a string or a boolean")
    return flat


def refuse_bad_setup(error: "BaseException | None") -> None:
    """A missing package or a failed download is no finding about the app, wherever it happens."""
    if isinstance(error, URLError) or hasattr(error, "is_from_hub"):
        found = describe(error)
        cause = f"a request to the real network failed at {found['place']}, through no simulated fault"
        remedy = "Check the name and the connection, or give the app local data"
        raise Problem("setup", f"{cause}: {found['message'].rstrip('.')}. {remedy}", found["traceback"])
    if isinstance(error, ModuleNotFoundError):
        found = describe(error)
        remedy = "Check the name, install the project's dependencies (pip install -e .), or set ORRERY_PYTHON"
        message = f"{found['message']}, at {found['place']}. {remedy} to a Python that has them"
        raise Problem("setup", message, found["traceback"])


class Project:
    """A Flower project whose apps can be imported."""

    def __init__(self, folder: Path, toml: dict):
        self.name = str(_table(toml, "project").get("name", folder.name))
        self._defaults = _flatten(_table(toml, "tool", "flwr", "app", "config"))
        self._components = _table(toml, "tool", "flwr", "app", "components")
        for kind in _KINDS:
            if not all(str(self._components.get(kind, "")).partition(":")):
                remedy = f'Under [tool.flwr.app.components], write {kind} = "package.module:app"'
                raise Problem("setup", f"pyproject.toml names no {kind}. {remedy}")

        self.workspace = Workspace(folder)
        self.warnings: list[str] = []
        import_from(self.workspace.root)

    def configure(self, overrides: dict) -> dict:
        """The run configuration."""
        config = dict(self._defaults)
        for key, value in _flatten(overrides).items():
            if key not in config:
                known = ", ".join(config) or "none"
                raise Problem("setup", f'[tool.flwr.app.config] has no "{key}". Add it, or use one of its keys: {known}')
            if isinstance(value, str) and ".." in value:
                self.workspace.protect_neighbours(value)
            # JSON does not tell 1.0 from 1.
            config[key] = float(value) if type(config[key]) is float and type(value) is int else value
        return config

    def load(self, kind: str) -> "ServerApp | ClientApp":
        module, _, name = self._components[kind].partition(":")
        app = importlib.import_module(module)
        with contextlib.suppress(AttributeError):
            app = functools.reduce(getattr, name.split("."), app)
        if not isinstance(app, _KINDS[kind]):
            cause = f'{module} has no {_KINDS[kind].__name__} named "{name}"'
            raise Problem("setup", f"{cause}. Correct {kind} in pyproject.toml")
        return app

    def make_grid(self) -> "Grid | None":
        """The server's Grid, if it is not that of a SuperLink."""
        return None

    def run_server(self, grid: Grid, context: Context) -> None:
        self.load("serverapp")(grid, context)

    def check_imports(self, limit_s: float) -> None:
        """Imports the apps twice. The first time loads their libraries, which no run then has to do."""
        first = process = self._import(limit_s)
        os.environb.update(first.environment)  # Libraries set their variables only at their first import.
        by_path = {getattr(module, "__file__", None): module for module in first.modules.values()}
        while first.error is None and (process := self._import(limit_s)).error:
            codes = [frame.f_code for frame, _ in traceback.walk_tb(process.error.__traceback__)]
            paths = [code.co_filename for code in codes if code.co_name == "<module>" and code.co_filename in by_path]
            if not paths:
                break
            shared_modules[paths[-1]] = vars(by_path.pop(paths[-1]))
            place = describe(process.error)["place"]
            self.warnings.append(f"{place} cannot run twice in one Python, so all nodes and runs share its module's globals")

        refuse_bad_setup(process.error)
        if process.error is not None:
            found = describe(process.error)
            cause = f"importing the app raised {found['type']} at {found['place']}: {found['message']}"
            raise Problem("setup", f"{cause}. Correct that line, or install the versions that it needs", found["traceback"])
        if "wandb" in sys.modules:
            self.warnings.append("Weights & Biases is disabled in simulated runs")

    def _import(self, limit_s: float) -> VirtualProcess:
        process = VirtualProcess(self.workspace, "import of the app", "", 0, lambda: [self.load(kind) for kind in _KINDS])
        try:
            process.activate()
            act_as(LINK_NODE_ID)
            process.run(math.inf, limit_s)
        finally:
            process.end()
        return process

    def sources(self) -> "list[str]":
        root = Path(self.workspace.root)
        return ["pyproject.toml", *sorted(str(path.relative_to(root)) for path in root.rglob("*.py"))]
