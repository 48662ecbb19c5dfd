"""A site's side: Orrery's requests as Flower's messages to a ClientApp, so that its mods and its lifespan run too."""
import functools
import inspect
import math
import warnings
from pathlib import Path

import flwr.client
from flwr.app import ConfigRecord, Context, Message, RecordDict
from flwr.clientapp import ClientApp
from flwr.common import Code
from flwr.common.config import flatten_dict

from .flower_arrays import Layout, from_record, numbered, to_record
from .flower_code import RUN_ID, Started, load, node_id, partition_of, read_toml, unsupported
from .flower_orders import order_for, records_of, scheduled
from .flower_values import pack, unpack
from .job import Job
from .metrics import KEYS, reported
from .seeding import seed_all, unseed
from .serving import with_attached

CLIENTS = (flwr.client.NumPyClient, flwr.client.Client)
PREFIXES = {"train": ("", "train_", "train-"), "evaluate": ("", "eval_", "eval-", "val_", "test_")}
UNORDERED = "a NumPyClient takes arrays in order, and training.start has none: name its tensors 0000, 0001 and so on"


class Client:
    def __init__(self, reference):
        self.reference = reference

    @functools.cached_property
    def app(self):
        found = load(self.reference)
        if isinstance(found, Started):
            found = found.arguments.get("client") or found.arguments.get("client_fn")
        if isinstance(found, ClientApp):
            return found
        if isinstance(found, CLIENTS):
            return ClientApp(client_fn=lambda context: found.to_client())
        if inspect.isclass(found) and issubclass(found, CLIENTS):
            return _app_of_class(found)
        if inspect.isfunction(found) or isinstance(found, functools.partial):
            return ClientApp(client_fn=found)
        raise TypeError(f"{self.reference} is a {type(found).__name__}: expected a ClientApp, a client_fn or a NumPyClient")

    @property
    def takes_lists(self):
        """Whether it has `fit`, and not the functions of the Message API."""
        return self.app._call is not None

    def first_arrays(self, plan, head):
        if not self.takes_lists:
            return {}
        content = RecordDict({"getparametersins.config": ConfigRecord()})
        reply = self._send(content, "get_parameters", _context(plan, head, {}), 0)
        return _listed(reply["getparametersres.parameters"])

    def check(self, plan, head, _arrays):
        """A site's first request. A client that gives no arrays of its own takes the planned ones."""
        unseed()
        own = zip(plan["arrays"], self.first_arrays(plan, head).values())
        tensors = [{"name": name, "shape": array.shape} for (_, name, _), array in own]
        return {"tensors": tensors or head["tensors"]}, []

    def train(self, plan, head, arrays):
        context, layout = _context(plan, head, arrays), Layout(plan, head)
        reply = self._ask(plan, head, arrays, context)
        if reply is None:
            raise unsupported("the client has no fit or @app.train(), or the strategy asks no client to train")
        if self.takes_lists:
            trained, keys = _listed(reply["fitres.parameters"]), ("arrays", "metrics")
            count, metrics = reply["fitres.num_examples"]["num_examples"], dict(reply["fitres.metrics"])
        else:
            keys = _only(reply.array_records, "ArrayRecord"), _only(reply.metric_records, "MetricRecord")
            trained, (count, metrics) = from_record(reply[keys[0]]), _counted(reply, plan)
        parts, attached = layout.parts(trained, "the client"), {}
        layout.refuse_fractions(arrays["weights"], parts)
        # A worker that keeps something saves its update. After a restart, it does not send one from other draws.
        if context.state or head.get("live"):
            attached["kept"] = pack(context.state)
        if plan["sharesMetrics"]:
            attached["note"] = pack((*keys, metrics, {} if self.takes_lists else dict(reply.config_records)))
        return with_attached(_reported(metrics, count, "train"), parts, attached)

    def evaluate(self, plan, head, arrays):
        context = _context(plan, head, arrays)
        before = pack(context.state)
        reply = self._ask(plan, head, arrays, context)
        if pack(context.state) != before:
            warnings.warn("evaluate changed context.state: Orrery keeps only what training changes")
        if reply is None:
            return {"loss": None, "samples": 0}, []
        if self.takes_lists:
            count = reply["evaluateres.num_examples"]["num_examples"]
            metrics = {**reply["evaluateres.metrics"], **reply["evaluateres.loss"]}
        else:
            count, metrics = _counted(reply, plan)
        return _reported(metrics, count, "evaluate"), []

    def _ask(self, plan, head, arrays, context):
        """The content of the reply; None if the client is not asked or lacks the function."""
        call, number = head["call"], max(1, head.get("round", 1))
        if call == "train" and plan["aggregates"] and "broadcast" not in arrays:
            if plan["isResumed"]:
                raise ValueError("the earlier run left no configuration for this round: take its model with training.start")
            number = 1  # Any earlier rounds were skipped.
        orders = unpack(arrays["broadcast"]) if "broadcast" in arrays else scheduled(plan[call], number)
        order = order_for(orders, context.node_id, number)
        if order is None:
            return None
        if head.get("live"):
            unseed()  # Every node knows the training's seed, and could subtract noise that a client draws from it.
        takes_lists = self.takes_lists  # The import comes first, or only a process's first call would have its draws.
        if not head.get("live"):
            seed_all(Job(head, {}).seed)
        model, content = Layout(plan, head).arrays(arrays["weights"]), records_of(order)
        if takes_lists:
            return self._ask_with_lists(plan, call, model, content, context, number)
        if order["type",] == call and f"{call}.default" not in self.app._registered_funcs:
            return None
        content[order["arrays",]] = to_record(model)
        return self._send(content, order["type",], context, number)

    def _ask_with_lists(self, plan, call, model, records, context, number):
        if not plan["isOrdered"]:
            raise ValueError(UNORDERED)
        verb = "fit" if call == "train" else call
        config = ConfigRecord({key: value for record in records.config_records.values() for key, value in record.items()})
        content = RecordDict({f"{verb}ins.parameters": to_record(numbered(model.values())), f"{verb}ins.config": config})
        reply = self._send(content, call, context, number)
        return reply if reply[f"{verb}res.status"]["code"] == Code.OK.value else None

    def _send(self, content, message_type, context, number):
        reply = self.app(Message(content, context.node_id, message_type, group_id=str(number)), context)
        if not isinstance(reply, Message):
            raise TypeError(f"the ClientApp must return a Message, and returned {type(reply).__name__}")
        if reply.has_error():
            raise RuntimeError(f"the ClientApp replied with an error: {reply.error.reason}")
        return reply.content


def _app_of_class(kind):
    try:
        inspect.signature(kind).bind()
    except TypeError:
        raise TypeError(f"{kind.__name__} takes arguments: name the client_fn or ClientApp that makes it") from None
    of_node = functools.cache(lambda _node: kind().to_client())
    return ClientApp(client_fn=lambda context: of_node(context.node_id))


def _context(plan, head, arrays):
    partition = partition_of(head.get("worker", "0"))
    config = {"partition-id": partition, "num-partitions": max(plan["workers"], partition + 1)}
    if "site" in head:
        site = Path(head["site"])
        own = read_toml((site if site.is_dir() else site.parent) / "node_config.toml")
        config.update({"data-path": str(site), **flatten_dict(own)})
    state = unpack(arrays["kept"]) if "kept" in arrays else RecordDict()
    return Context(RUN_ID, node_id(partition), config, state, dict(plan["runConfig"]))


def _listed(record):
    """Flower writes an empty list as one array without data."""
    return numbered(array.numpy() for array in record.values() if array.data)


def _only(records, kind):
    if len(records) != 1:
        raise unsupported(f"the client's reply must have one {kind}, and has {list(records)}")
    return next(iter(records))


def _counted(reply, plan):
    metrics = dict(reply[_only(reply.metric_records, "MetricRecord")])
    if plan["countKey"] not in metrics:
        raise ValueError(f"the client's metrics lack the count {plan['countKey']!r}: they have {list(metrics)}")
    return metrics.pop(plan["countKey"]), metrics


def _reported(metrics, count, call):
    """Flower has no fixed names for loss and accuracy. A metric with a name of Orrery's gets "own_" before it."""
    own = dict(metrics)

    def take(endings, fits):
        names = (prefix + ending for prefix in PREFIXES[call] for ending in endings)
        return next((own.pop(name) for name in names if isinstance(own.get(name), (int, float)) and fits(own[name])), None)

    loss = take(["loss"], math.isfinite)
    accuracy = take(["accuracy", "acc"], lambda value: 0 <= value <= 1)
    renamed = {f"own_{name}" if name in KEYS else name: value for name, value in own.items()}
    return reported({**renamed, "loss": loss, "accuracy": accuracy, "samples": count}, call)
