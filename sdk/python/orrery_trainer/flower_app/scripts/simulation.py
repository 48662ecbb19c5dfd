"""`start_simulation` and `run_simulation`, as on Ray.

All clients stay registered, and one that is down fails its calls. Each call gets a pickled copy of the client's code with
what that refers to. Server and clients share a folder: a call sees the server's files, and its reply brings its own.
"""
import hashlib
import importlib
import io
import os
import pickle
import sys
import types
from collections import ChainMap
from pathlib import Path
from typing import Callable, Iterable, NamedTuple

from flwr.app import Context, Message, RecordDict
from flwr.clientapp import ClientApp
from flwr.server import History
from flwr.server.compat.grid_client_proxy import GridClientProxy
from flwr.server.server import run_fl

from ..grid import VirtualGrid
from ..problems import Problem, portable
from ..project import LINK_NODE_ID, RUN_ID
from ..records import decode
from ..scheduler import local
from ..workspace import Workspace
from .execution import isolate_globals
from .stream_server import make_server

Files = dict[str, "bytes | None"]
_APPENDED = "/"  # Begins the path of a file of which only the new end is given.


def import_pickler() -> types.ModuleType:
    """The module that pickles functions for Ray."""
    for package in ("cloudpickle", "ray.cloudpickle"):
        try:
            importlib.import_module(package)
            return sys.modules[f"{package}.cloudpickle"]
        except ImportError:
            continue
    raise Problem("setup", 'a simulation needs cloudpickle. Run pip install cloudpickle, or "flwr[simulation]"')


def _forget_classes() -> None:
    """Otherwise a class of `__main__` would be unpickled as the very class that was pickled."""
    pickler = import_pickler()
    pickler._DYNAMIC_CLASS_TRACKER_BY_CLASS.clear()
    pickler._DYNAMIC_CLASS_TRACKER_BY_ID.clear()


def _restore_code(build: Callable, arguments: tuple, path: str) -> types.CodeType:
    return build(*arguments).replace(co_filename=path)


def _pickle_with_paths(app: ClientApp) -> bytes:
    """cloudpickle drops the file names of a script's functions. Tracebacks need them, and they tell an app from a library."""
    base = import_pickler().Pickler

    def reduce_code(code: types.CodeType) -> tuple:
        return _restore_code, (*base.dispatch_table[types.CodeType](code), code.co_filename)

    class Pickler(base):
        dispatch_table = ChainMap({types.CodeType: reduce_code}, base.dispatch_table)

    pickled = io.BytesIO()
    Pickler(pickled).dump(app)
    return pickled.getvalue()


class Snapshot(NamedTuple):
    """What the clients get from the server's process. It may hold whole data sets, so it stays in the host."""

    app: bytes
    files: Files
    setting: dict
    digest: str

    def call(self, message: Message, context: Context) -> Message:
        """Runs the ClientApp in the active process."""
        isolate_globals(list(self.setting["arguments"]))
        os.chdir(self.setting["folder"])
        os.environ.update(self.setting["variables"])
        sys.path[:] = self.setting["path"]
        context.node_config["num-partitions"] = self.setting["count"]
        if self.setting["has_text_config"]:
            context.node_config.update({key: str(value) for key, value in context.node_config.items()})
        _forget_classes()
        return pickle.loads(self.app)(message=message, context=context)

    def find_writes(self, files: Files, append_offsets: dict) -> Files:
        """What a call has changed, given the files that it has left."""
        writes: Files = {path.rstrip("/"): None for path in sorted(self.files.keys() - files.keys(), reverse=True)}
        for path, data in files.items():
            if path in self.files and self.files[path] == data:
                continue
            start = append_offsets.get(path)
            writes.update({path: data} if start is None or data is None else {_APPENDED + path: data[start:]})
        return writes


class SimulationGrid(VirtualGrid):
    """`members` are the ids of all nodes, by partition. Before Flower 1.10, a proxy's `cid` was its partition."""

    def __init__(self, workspace: Workspace, members: list[int], has_numbered_cids: bool):
        super().__init__()
        self.reports = "everything"  # A simulation has no SuperLink that could stay silent.
        self._workspace, self._members, self._has_numbered_cids = workspace, members, has_numbered_cids
        self._app: "ClientApp | None" = None
        self._setting = {"serial": 0}
        self._round = 0
        self._last = Snapshot(b"", {}, {}, "")

    def set_nodes(self, nodes: list[int], threads: list) -> None:
        """A simulation does not notice which nodes are up."""

    def push_messages(self, messages: Iterable[Message]) -> list[str]:
        """The rounds of a later simulation are counted on from those before it."""
        start, ids = len(self.pushed), super().push_messages(messages)
        for fields, _ in self.pushed[start:]:
            if "round" in fields:
                self._round = fields["round"] = fields["round"] + local.thread.scheduler.earlier_rounds
        return ids

    def start_simulation(self, *, client_fn: Callable, **options: object) -> History:
        if options.get("clients_ids") is not None or "num_clients" not in options:
            raise Problem("setup", "start_simulation takes no clients_ids since Flower 1.10. Pass only num_clients")
        server, config = make_server(options)
        self._begin(ClientApp(client_fn=client_fn), options["num_clients"], has_text_config=True)
        for partition, node in enumerate(self.nodes):
            proxy = GridClientProxy(node, self, RUN_ID)
            proxy.partition_id, proxy.cid = partition, str(partition if self._has_numbered_cids else node)
            server.client_manager().register(proxy)
        return run_fl(server=server, config=config)

    def run_simulation(self, server_app: Callable, client_app: ClientApp, num_supernodes: int, *_, **__) -> None:
        self._begin(client_app, num_supernodes, has_text_config=False)
        server_app(self, Context(RUN_ID, LINK_NODE_ID, {}, RecordDict(), {}))

    def _begin(self, app: ClientApp, count: int, has_text_config: bool) -> None:
        require_nodes(count, len(self._members))
        if self.traffic and self._app:  # The rules judge one training, and another may differ in everything.
            self.traffic.is_cut = True
        self._app, local.thread.scheduler.earlier_rounds = app, self._round
        self._setting = {"serial": self._setting["serial"] + 1, "count": int(count), "has_text_config": has_text_config}
        super().set_nodes(self._members[:count], [])

    def take_snapshot(self) -> Snapshot:
        """The server's process must be active. What has not changed shares its memory with the last snapshot."""
        pickler, numbers = import_pickler(), {}
        pickler._get_or_create_tracker_id = lambda kind: numbers.setdefault(kind, str(len(numbers)))  # Random otherwise.
        try:
            app = _pickle_with_paths(self._app)
        except Exception as error:
            cause = f"the client's function cannot be pickled, as Ray needs it to be: {portable(str(error))}"
            raise Problem("setup", f"{cause}. Create that object inside the function")

        last, files = self._last, {}
        for path, data in self._workspace.read(self._workspace.changes()).items():
            # Logs hold times, and would make all calls differ.
            if not path.endswith(".log") and "tfevents" not in path:
                files[path] = last.files.get(path) if last.files.get(path) == data else data
        process = {"arguments": sys.argv[:], "folder": os.getcwd(), "variables": dict(os.environ), "path": sys.path[:]}
        setting = {**self._setting, **process}
        if (app, files, setting) != last[:3]:
            top = self._workspace.top.encode()  # It differs between the processes of a hunt.
            hashes = [hashlib.sha256(data or b"").digest() for data in (app.replace(top, b""), *files.values())]
            digest = hashlib.sha256(repr((hashes, list(files), setting)).encode().replace(top, b"")).hexdigest()
            self._last = Snapshot(last.app if app == last.app else app, files, setting, digest)
        return self._last

    def receive(self, reply: dict) -> None:
        super().receive(reply)
        for path, data in decode(reply["data"])[1].items():
            target = Path(self._workspace.root, path.removeprefix(_APPENDED))
            assert ".." not in target.parts and target.is_relative_to(self._workspace.root), path
            (target if path.endswith("/") else target.parent).mkdir(parents=True, exist_ok=True)
            if path.startswith(_APPENDED):
                with target.open("a+b") as file:
                    # Clients of one round each find a table missing, and each write its header.
                    file.seek(0)
                    file.write(data.removeprefix(file.readline()) if data.count(b"\n") > 1 else data)
            elif not path.endswith("/"):
                self._workspace.write({path: data})


def require_nodes(wanted: int, present: int) -> None:
    """Refuses a simulation of more clients than the scenario has."""
    if wanted > present:
        remedy = f"Add --set nodes.supernode={wanted}, or give the script another number"
        raise Problem("setup", f"the script simulates {wanted} clients, and the scenario has {present}. {remedy}")
