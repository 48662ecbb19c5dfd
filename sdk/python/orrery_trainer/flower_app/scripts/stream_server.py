"""`start_server` on the simulated link, as on Flower's bidirectional gRPC streams."""
import hashlib
import threading

from flwr import common
from flwr.app import Message, RecordDict
from flwr.server import ClientManager, History
from flwr.server.compat.grid_client_proxy import GridClientProxy
from flwr.server.server import init_defaults, run_fl

from ..grid import TTL_US_MAX, VirtualGrid
from ..project import RUN_ID
from ..scheduler import local
from .wire import serialize, transmit

try:
    from flwr.compat.server.grpc_bidi.grpc_bridge import GrpcBridgeClosed
except ImportError:  # Earlier releases.
    from flwr.server.superlink.fleet.grpc_bidi.grpc_bridge import GrpcBridgeClosed


def make_server(options: dict) -> tuple:
    """Flower's Server and its config, from the arguments of a start function."""
    return init_defaults(**{name: options.get(name) for name in ("server", "config", "strategy", "client_manager")})


class _StreamProxy(GridClientProxy):
    """A stream knows no error replies: whatever fails, closes it. Values pass Flower's checks and rounding."""

    def __init__(self, node: int, grid: VirtualGrid):
        super().__init__(node, grid, RUN_ID)
        self.cid = hashlib.sha256(self.cid.encode()).hexdigest()[:32]

    def get_properties(self, ins: common.GetPropertiesIns, timeout: "float | None", group_id: "int | None") -> common.GetPropertiesRes:
        serialize(ins)
        return transmit(super().get_properties(ins, timeout, group_id))

    def get_parameters(self, ins: common.GetParametersIns, timeout: "float | None", group_id: "int | None") -> common.GetParametersRes:
        serialize(ins)
        return transmit(super().get_parameters(ins, timeout, group_id))

    def fit(self, ins: common.FitIns, timeout: "float | None", group_id: "int | None") -> common.FitRes:
        serialize(ins)
        return transmit(super().fit(ins, timeout, group_id))

    def evaluate(self, ins: common.EvaluateIns, timeout: "float | None", group_id: "int | None") -> common.EvaluateRes:
        serialize(ins)
        return transmit(super().evaluate(ins, timeout, group_id))

    def _send_receive_recorddict(self, content: RecordDict, kind: str, timeout: "float | None", group: object) -> RecordDict:
        message = Message(content, self.node_id, kind, group_id=str(group or ""), ttl=timeout or TTL_US_MAX / 1e6)
        (reply,) = self.grid.send_and_receive([message])
        if reply.has_error():
            raise GrpcBridgeClosed()
        return reply.content


class _Connections:
    """Tells a client manager at once of each client that connects or disconnects."""

    def __init__(self, grid: VirtualGrid, manager: ClientManager):
        self._grid, self._manager = grid, manager
        self._proxies: dict[int, _StreamProxy] = {}
        self.is_open = True

    def update(self) -> None:
        for node in sorted(self._proxies.keys() - self._grid.nodes):
            self._manager.unregister(self._proxies.pop(node))
        for node in self._grid.nodes:
            if node not in self._proxies:
                self._proxies[node] = _StreamProxy(node, self._grid)
                self._manager.register(self._proxies[node])

    def watch(self) -> None:
        local.thread.watches_nodes = True
        while self.is_open:
            self.update()
            local.thread.wait(lambda: not self.is_open or self._proxies.keys() != set(self._grid.nodes))


def start_server(grid: VirtualGrid, **options: object) -> History:
    """Stands for `flwr.server.start_server`."""
    grid.reports = "everything"  # A stream closes when its client fails, in every release.
    server, config = make_server(options)
    connections = _Connections(grid, server.client_manager())
    connections.update()
    local.thread.scheduler.start(threading.Thread(target=connections.watch, daemon=True))
    try:
        return run_fl(server=server, config=config)
    finally:
        connections.is_open = False
