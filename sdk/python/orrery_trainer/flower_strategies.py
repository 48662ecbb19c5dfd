"""Flower's two kinds of strategy behind one interface. `ListStrategy` is flwr.server's, `MessageStrategy` flwr.serverapp's."""
import contextlib
import types
from unittest.mock import patch

import flwr.server.strategy
import flwr.serverapp.strategy
import numpy as np
from flwr.app import ConfigRecord, Message, MetricRecord, RecordDict
from flwr.common import Code, FitRes, Parameters, Status, ndarrays_to_parameters, parameters_to_ndarrays
from flwr.server import SimpleClientManager
from flwr.server.client_proxy import ClientProxy

from .flower_arrays import from_record, numbered, to_record
from .flower_code import node_id, unsupported
from .flower_orders import order_of, orders_of

STRATEGIES = (flwr.server.strategy.Strategy, flwr.serverapp.strategy.Strategy)


def _unreachable(*_arguments, **_options):
    raise unsupported("the server's code calls clients itself, and a training runs only the rounds of a Strategy")


class Grid:
    """It lists nodes, and reaches none."""

    def __init__(self, workers):
        self.nodes = [node_id(partition) for partition in range(workers)]

    def get_node_ids(self):
        return list(self.nodes)

    run = property(_unreachable)
    send_and_receive = push_messages = pull_messages = create_message = _unreachable


class _Proxy(ClientProxy):
    def __init__(self, node):
        super().__init__(str(node))
        self.node_id = node

    get_properties = get_parameters = fit = evaluate = reconnect = _unreachable


def is_flowers(thing):
    return getattr(thing, "__module__", "").startswith("flwr.")


def _are_same(arrays, others):
    return len(arrays) == len(others) and all(map(np.array_equal, arrays, others))


def _require_same(sent, model):
    if not _are_same(sent, model):
        raise unsupported("the strategy sends clients other arrays than the round's model, and Orrery sends only that")


class _Strategy:
    """`started` has the arguments with which the user's code starts the strategy, and `config` those of the scenario."""

    def __init__(self, strategy, started, workers, config):
        self.own, self.started, self.grid = strategy, started, Grid(workers)
        self.layers = [strategy]  # With the strategies that it wraps.
        for layer in self.layers:
            self.layers += [inner for inner in vars(layer).values() if isinstance(inner, STRATEGIES) and inner not in self.layers]
        if boosting := self.stock_class("FedXgb"):
            raise unsupported(f"{boosting} grows trees, and a training needs arrays of a fixed shape")
        configs = {call: started.get(f"{call}_config") or ConfigRecord(config) for call in ("train", "evaluate")}
        self.configs = types.SimpleNamespace(**configs)
        self.progress = types.SimpleNamespace(rounds=0)
        self.count_key = self.setting("weighted_by_key", "num-examples")
        self.asks_some, self.is_of_class = set(), started.get("is_of_class", False)

    def setting(self, name, default=None):
        return next((getattr(layer, name) for layer in self.layers if hasattr(layer, name)), default)

    def stock_class(self, *prefixes):
        """The name of a class of Flower's with such a prefix, of which the strategy or one that it wraps is an instance."""
        kinds = (kind for layer in self.layers for kind in type(layer).__mro__ if is_flowers(kind))
        return next((kind.__name__ for kind in kinds if kind.__name__.startswith(prefixes)), None)

    def author(self, method):
        """The class that defines a method."""
        return next(kind for kind in type(self.own).__mro__ if method in vars(kind))

    def start_from(self, arrays):
        """Replaces the strategy's copies of its first weights, which this process may have drawn in another way."""
        first, model = list(self.first.values()), list(arrays.values())
        if not first or _are_same([*map(np.float32, first)], [*map(np.float32, model)]):
            return
        for layer in self.layers:
            for name, value in vars(layer).items():
                if type(value) is Parameters and _are_same(parameters_to_ndarrays(value), first):
                    setattr(layer, name, ndarrays_to_parameters(model))
                elif type(value) is list and _are_same(value, first):
                    setattr(layer, name, [array.copy() for array in model])

    @contextlib.contextmanager
    def pooling_only_if_read(self, has_metrics):
        """A function that pools metrics could fail on missing ones, and only a user's aggregation reads its result."""
        with contextlib.ExitStack() as patches:
            if not has_metrics or is_flowers(self.author(self.aggregation)):
                for layer in (layer for layer in self.layers if self.pooling in vars(layer)):
                    patches.enter_context(patch.object(layer, self.pooling, lambda *_: self.metrics_type()))
            yield

    def orders(self, call, number, model):
        by_node = dict(self._configure(call, number, model))
        if 0 < len(by_node) < len(self.grid.nodes):
            self.asks_some.add(call)
        return orders_of(by_node)


class ListStrategy(_Strategy):
    aggregation, configuration, pooling = "aggregate_fit", "configure_fit", "fit_metrics_aggregation_fn"
    metrics_type = dict

    def __init__(self, *arguments):
        super().__init__(*arguments)
        first = self.own.initialize_parameters(client_manager=self._manager())
        self.first = numbered(parameters_to_ndarrays(first)) if first else {}

    def _manager(self):
        manager = SimpleClientManager()
        for node in self.grid.nodes:
            manager.register(_Proxy(node))
        return manager

    @staticmethod
    def model(arrays):
        return ndarrays_to_parameters(list(arrays.values()))

    def _configure(self, call, number, model):
        configure = self.own.configure_fit if call == "train" else self.own.configure_evaluate
        for proxy, instruction in configure(number, model, self._manager()) or ():
            if instruction.parameters is not model:
                _require_same(parameters_to_ndarrays(instruction.parameters), parameters_to_ndarrays(model))
            config = ConfigRecord({**getattr(self.configs, call), **instruction.config})
            yield proxy.node_id, order_of(call, "arrays", {"config": config})

    def aggregate(self, number, results):
        success = Status(Code.OK, "Success")
        given = [(_Proxy(one.node), FitRes(success, self.model(one.arrays), one.count, one.metrics)) for one in results]
        parameters, _ = self.own.aggregate_fit(number, given, [])
        return numbered(parameters_to_ndarrays(parameters)) if parameters else None


class MessageStrategy(_Strategy):
    aggregation, configuration, pooling = "aggregate_train", "configure_train", "train_metrics_aggr_fn"
    metrics_type = MetricRecord
    model = staticmethod(to_record)

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.first = from_record(self.started.get("initial_arrays", {}))

    def _configure(self, call, number, model):
        configure = self.own.configure_train if call == "train" else self.own.configure_evaluate
        for message in configure(number, model, getattr(self.configs, call), self.grid):
            records, key = dict(message.content), next(iter(message.content.array_records), "arrays")
            if (sent := records.pop(key, None)) is not model:
                _require_same(sent.to_numpy_ndarrays() if sent else [], model.to_numpy_ndarrays())
            yield message.metadata.dst_node_id, order_of(message.metadata.message_type, key, records)

    def aggregate(self, number, results):
        record, _ = self.own.aggregate_train(number, [self._reply(one) for one in results])
        return None if record is None else from_record(record)

    def _reply(self, result):
        numbers = {key: value for key, value in result.metrics.items() if not isinstance(value, (str, bytes, bool))}
        metrics = MetricRecord({**numbers, self.count_key: result.count})
        content = RecordDict({**result.configs, result.arrays_key: to_record(result.arrays), result.metrics_key: metrics})
        return Message(content, reply_to=Message(RecordDict(), result.node, "train"))
