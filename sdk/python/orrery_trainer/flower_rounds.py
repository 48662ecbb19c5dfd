"""An aggregator's side: one step of a strategy, which depends only on its request."""
import collections
import contextlib
import hashlib
import warnings

from flwr.app import ConfigRecord, MetricRecord, RecordDict

from .flower_arrays import Layout
from .flower_code import node_id, partition_of, quietly, unsupported
from .flower_server import find_server, strategy_of
from .flower_state import Attributes
from .flower_strategies import MessageStrategy
from .flower_values import pack, unpack
from .seeding import seed_all
from .serving import with_attached

TRIED_ROUNDS_MAX = 50
Result = collections.namedtuple("Result", "node arrays count arrays_key metrics_key metrics configs")


def attributes_of(strategy):
    return Attributes([strategy.configs, *strategy.layers, strategy.progress])


def training_orders(strategy, plan, number, model):
    seed_all((plan["seed"] + number) % 2 ** 32)
    return strategy.orders("train", number, model)


def refuse_hidden_state(strategy, attributes, plan, model):
    """Each aggregator configures a round more than once, so a global rate that decays would decay too often."""
    def trial():
        digest = hashlib.sha256()
        with contextlib.suppress(Exception):  # A later round may need results.
            for number in range(1, min(plan["rounds"], TRIED_ROUNDS_MAX) + 1):
                digest.update(pack(training_orders(strategy, plan, number, model)))
        attributes.restore(None)
        return digest.digest()

    if trial() != trial():
        remedy = "compute it from the round and the strategy's attributes, and not from a global variable or the clock"
        raise unsupported(f"the clients' configuration of one round differs from call to call: {remedy}")


class Aggregator:
    def __init__(self):
        self._plan = self._strategy = self._attributes = None

    def step(self, plan, head, arrays):
        layout = Layout(plan, head)
        if plan["isResumed"] and "state" not in arrays:
            raise ValueError("the earlier run has no state of this strategy: take its model with training.start")
        before = layout.arrays(arrays["weights"])
        strategy = self._restored(plan, before, arrays.get("state"))
        if "state" not in arrays:
            strategy.start_from(before)
        # The strategy does not count a round that was skipped, whose orders the next one has repeated.
        number = strategy.progress.rounds = strategy.progress.rounds + 1
        # The state is from before the round's configuration, in which a strategy may note the model.
        training_orders(strategy, plan, number, strategy.model(before))
        with strategy.pooling_only_if_read(plan["sharesMetrics"]):
            after = strategy.aggregate(number, _results(head, arrays, layout, isinstance(strategy, MessageStrategy)))
        if after is None:
            warnings.warn(f"the strategy gave no model in round {number}, so the model stays as it is")
        parts = layout.parts(before if after is None else after, "the strategy")
        attached = {"state": self._attributes.save(is_whole=strategy.is_of_class)}
        try:
            with quietly():
                attached["broadcast"] = pack(training_orders(strategy, plan, number + 1, strategy.model(after or before)))
        except Exception:
            if number < plan["rounds"]:  # Only a resumed training needs orders for the round after the last.
                raise
        return with_attached({}, parts, attached)

    def _restored(self, plan, arrays, state):
        if plan != self._plan or self._strategy.is_of_class:
            self._strategy = strategy_of(find_server(plan), plan, arrays)
            self._plan, self._attributes = plan, attributes_of(self._strategy)
        self._attributes.restore(state)
        return self._strategy


def _results(head, arrays, layout, needs_one_form):
    """The Message API raises where replies differ in their keys. One worker must not end the training in that way."""
    notes = [_note(arrays.get(f"note-{place}")) for place in range(len(head["results"]))]
    forms = [note and _form(*note) for note in notes]
    usual = max(filter(None, forms), key=forms.count, default=None)
    for place, (result, note, form) in enumerate(zip(head["results"], notes, forms)):
        if form is None or (form != usual and needs_one_form):
            warnings.warn(f"the metrics of {result['worker']} are unreadable or unlike the others', so its update is left out")
            continue
        node = node_id(partition_of(result.get("worker", "0")))
        yield Result(node, layout.arrays(arrays[f"result-{place}"]), result["samples"], *note)


def _form(arrays_key, metrics_key, metrics, _configs):
    return arrays_key, metrics_key, {key: (type(value) is list and len(value), _is_text(value)) for key, value in metrics.items()}


def _is_text(value):
    return isinstance(value, (str, bytes, bool))


def _note(packed):
    """What a worker has sent beside its arrays, or None if that is not well-formed."""
    if packed is None:
        return "arrays", "metrics", {}, {}
    try:
        arrays_key, metrics_key, metrics, configs = unpack(packed)
        MetricRecord({key: value for key, value in metrics.items() if not _is_text(value)})
        records = RecordDict({key: ConfigRecord(dict(record)) for key, record in configs.items()})
        is_named = type(arrays_key) is type(metrics_key) is str and arrays_key != metrics_key
        return (arrays_key, metrics_key, dict(metrics), dict(records)) if is_named else None
    except Exception:
        return None
