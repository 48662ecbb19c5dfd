"""Reads the course of a training from what crosses the Grid, in either of Flower's APIs.

Of each model only a fixed sample of its weights is kept, with a checksum, so a large model costs the rules little.
"""
import functools
import inspect
from dataclasses import dataclass, field
from typing import Mapping, NamedTuple

import numpy as np
from flwr.app import Message, RecordDict

from .problems import is_flower, is_library, portable
from .records import metrics_of, numbers_in
from .scheduler import local

SAMPLED_WEIGHTS = 1024
MESSAGES_MAX = 50_000
ROUNDING_ERROR = 4  # In units of the arrays' precision.
# The client manager of `flwr.server` learns of a new node only when its thread next polls.
JOIN_DELAY_US = 6_000_000

Layout = tuple[tuple[str, tuple[int, ...]], ...]


class Model(NamedTuple):
    """A sample of the floating-point arrays of a record. `epsilon` is their relative precision."""

    layout: Layout
    values: np.ndarray
    epsilon: float
    checksum: int  # Of all weights, since the sample may miss a sparse update.
    whole: "Model | None" = None  # All arrays, if only their first half is taken for the model.

    def equals(self, other: "Model | None") -> bool:
        return other is not None and self.checksum == other.checksum and np.array_equal(self.values, other.values)

    def list_keys(self) -> np.ndarray:
        """The array of each sampled weight."""
        return np.repeat([key for key, _ in self.layout], list(map(len, _choose_places(self.layout))))

    def name_weight(self, index: int) -> str:
        places = [(key, place) for (key, _), chosen in zip(self.layout, _choose_places(self.layout)) for place in chosen]
        return f"weight {places[index][1]} of array {places[index][0]!r}"


class Reply(NamedTuple):
    node: int
    values: np.ndarray
    metrics: "dict[str, float | None]"
    is_unchanged: bool


@dataclass
class Batch:
    """The messages that an app pushed before it pulled again."""

    round: int
    online: frozenset
    is_settled: bool  # Whether no node joined while the app was choosing nodes.
    step: "Step | None" = None
    asked: "list[int]" = field(default_factory=list)
    answers: int = 0
    replies: "list[Reply]" = field(default_factory=list)  # The answers that have the form of the model.


@dataclass
class Step:
    """All batches that carried one model, and the model that followed it."""

    model: Model
    method: str
    is_training: bool
    before: "Step | None"
    batches: "list[Batch]" = field(default_factory=list)
    following: "Model | None" = None
    is_shared: bool = True  # Whether all nodes got the same model.
    late_replies: "list[Reply]" = field(default_factory=list)  # To the messages of earlier steps.

    @property
    def replies(self) -> "list[Reply]":
        return [reply for batch in self.batches for reply in batch.replies]

    @property
    def has_moved(self) -> bool:
        """Whether another model of the same form has followed. Other checks report weights that are not finite."""
        if not self.is_shared or self.following is None or self.following.layout != self.model.layout:
            return False
        parts = [self.model, self.following, *self.replies]
        return not self.model.equals(self.following) and all(np.isfinite(part.values).all() for part in parts)


def choose_places(size: int, count: int) -> np.ndarray:
    """So many places of an array. Steps of a large prime visit no place twice, and keep to no column."""
    return np.sort(np.arange(count) * (2**31 - 1) % size)


@functools.lru_cache(maxsize=16)
def _choose_places(layout: Layout) -> "list[np.ndarray]":
    sizes = [int(np.prod(shape)) for _, shape in layout]
    counts = [min(size, max(4, SAMPLED_WEIGHTS * size // sum(sizes))) for size in sizes]
    return list(map(choose_places, sizes, counts))


def read_floats(arrays: "Mapping[str, bytes]") -> "dict[str, np.ndarray]":
    """Views of those serialized arrays that hold floating-point numbers."""
    views = {key: numbers_in(data) for key, data in arrays.items()}
    return {key: view for key, view in views.items() if view is not None and view.dtype.kind == "f" and view.size}


def sample_model(arrays: "Mapping[str, bytes]", like: "Model | None") -> "Model | None":
    """Samples serialized arrays; with `like`, only if they have the shapes of that model."""
    floats = read_floats(arrays)
    layout = like.layout if like else tuple((key, view.shape) for key, view in floats.items())
    model = _sample_layout(floats, layout)
    if model is None:
        return None
    if like is not None:
        return model._replace(whole=like.whole and _sample_layout(floats, like.whole.layout))

    shapes, half = [shape for _, shape in layout], len(layout) // 2
    if shapes[:half] == shapes[half:]:  # Control variates often follow the weights.
        return _sample_layout(floats, layout[:half])._replace(whole=model)
    return model


def _sample_layout(floats: "dict[str, np.ndarray]", layout: Layout) -> "Model | None":
    shapes = [shape for _, shape in layout]
    has_keys = all(key in floats for key, _ in layout)
    views = [floats[key] for key, _ in layout] if has_keys else list(floats.values())[: len(layout)]
    if not views or [view.shape for view in views] != shapes:
        return None
    values = np.concatenate([view.flat[places] for view, places in zip(views, _choose_places(layout))], dtype=float)
    epsilon = max(float(np.finfo(kind).eps) for kind in {np.float32, *(view.dtype for view in views)})
    words = (np.ascontiguousarray(view, np.float32).view(np.uint32) for view in views)
    return Model(layout, values, epsilon, sum(int(part.sum(dtype=np.uint32)) for part in words))


def _find_model(content: RecordDict, counters: "list[str]", like: "Model | None" = None) -> "Model | None":
    records = sorted(content.array_records.items(), key=lambda item: item[0] not in ("arrays", "model", "weights"))
    models = (sample_model({key: one.data for key, one in record.items() if key not in counters}, like) for _, record in records)
    return next(filter(None, models), None)


def _changes_only_second_half(model: Model, other: Model) -> bool:
    """Whether the first half is frozen in `other`, which holds weights or updates. A mean of equal values is rounded."""
    def is_kept(old: Model, new: Model) -> bool:
        return not new.values.any() or np.allclose(new.values, old.values, rtol=ROUNDING_ERROR * old.epsilon, atol=0)

    if model.whole is None or other.whole is None or model.layout != other.layout:
        return False
    return is_kept(model, other) and not is_kept(model.whole, other.whole)


def _find_method(strategy: object) -> object:
    return getattr(type(strategy), "aggregate_train", None) or getattr(type(strategy), "aggregate_fit", None)


def find_strategy() -> object:
    """The strategy that the ServerApp is running, or None."""
    for frame, _ in reversed(local.thread.scheduler.main.frames()):
        owner = frame.f_locals.get("self", frame.f_locals.get("context"))
        for holder in (owner, getattr(owner, "strategy", None)):
            if inspect.isfunction(_find_method(holder)):
                return holder
    return None


def _name_method() -> str:
    """The strategy's method that will aggregate, or else the app's own main function."""
    if method := _find_method(find_strategy()):
        code = inspect.unwrap(method).__code__
        return f"{method.__qualname__.rpartition('>.')[2]} at {portable(code.co_filename)}:{code.co_firstlineno}"

    frames = [frame for frame, _ in local.thread.scheduler.main.frames()]
    own = (one for one in frames if not is_library(one.f_code.co_filename) and not is_flower(one.f_code.co_filename))
    return next((f"{one.f_code.co_name} at {portable(one.f_code.co_filename)}:{one.f_lineno}" for one in own), "the ServerApp")


class Traffic:
    """The batches of a ServerApp but for its evaluations, and the steps of its model. Replays change what it gets."""

    def __init__(self) -> None:
        self.batches: list[Batch] = []
        self.steps: list[Step] = []
        self.is_cut = False
        self.counters: list[str] = []  # Arrays of integers that a mean turns into floats, and that are no part of a step.
        self.has_unsampled_move = False  # Whether the server has changed only arrays that the steps leave out.
        self.failed_samples: list[str] = []  # In words, for each round that found too few nodes to train.
        self.secure_rounds: list[str] = []  # In words, for each round that began secure aggregation.
        self.has_unmasked = False
        self._samples_whole = False
        self._batch_of: dict[str, Batch] = {}
        self._online: frozenset = frozenset()
        self._joined_us = self._pulled_us = 0
        self._has_pulled = True

    def note_nodes(self, nodes: "list[int]", now_us: int) -> None:
        if not self._online.issuperset(nodes):
            self._joined_us = now_us
        self._online = frozenset(nodes)

    def note_push(self, fields: dict, content: RecordDict) -> None:
        self.is_cut |= len(self._batch_of) >= MESSAGES_MAX
        if self.is_cut or fields["type"].startswith(("evaluate", "get_", "reconnect")):
            return

        model = _find_model(content, self.counters)
        if model is not None and self._samples_whole:
            model = model.whole or model
        self._note_unsampled_move(model)
        if self._has_pulled:
            self._open_batch(fields, model, JOIN_DELAY_US if len(local.thread.scheduler.threads) > 1 else 0)
        batch = self._batch_of[fields["id"]] = self.batches[-1]
        batch.asked.append(fields["node"])
        if batch.step is not None and not batch.step.model.equals(model):
            batch.step.is_shared = False
            if batch.step.before is not None:
                batch.step.before.following = None

    def _note_unsampled_move(self, model: "Model | None") -> None:
        if model is not None and self.steps:
            self.has_unsampled_move |= _changes_only_second_half(self.steps[0].model, model)

    def _choose_sample(self, reply: Model) -> Model:
        """The first reply shows whether the second half of the arrays is what clients train."""
        first = self.steps[0]
        if len(self.steps) > 1 or first.replies or not _changes_only_second_half(first.model, reply):
            return reply
        self._samples_whole, first.model = True, first.model.whole
        return reply.whole

    def _open_batch(self, fields: dict, model: "Model | None", join_delay_us: int) -> None:
        last = self.steps[-1] if self.steps else None
        if model is not None and not (last and last.model.equals(model)):
            self.steps.append(Step(model, _name_method(), fields["type"].startswith("train"), last))
            if last is not None:
                last.following = model

        is_settled = self._joined_us + join_delay_us <= self._pulled_us
        batch = Batch(fields.get("round", len(self.batches) + 1), self._online, is_settled, model and self.steps[-1])
        self.batches.append(batch)
        if batch.step is not None:
            batch.step.batches.append(batch)
        self._has_pulled = False

    def note_pull(self, replies: "list[Message]", now_us: int) -> None:
        self._has_pulled, self._pulled_us = True, now_us
        for reply in replies:
            batch = self._batch_of.get(reply.metadata.reply_to_message_id)
            if batch is None or not reply.has_content():
                continue
            batch.answers += 1
            model = batch.step and _find_model(reply.content, self.counters, batch.step.model)
            if model is None:
                continue
            model = self._choose_sample(model)
            step, sent = self.steps[-1], batch.step.model
            if model.layout == step.model.layout:
                replies_of_step = batch.replies if batch.step is step else step.late_replies
                node, metrics = reply.metadata.src_node_id, metrics_of(reply.content)
                replies_of_step.append(Reply(node, model.values, metrics, model.equals(sent)))
                step.model = step.model._replace(epsilon=max(model.epsilon, step.model.epsilon))

    def note_result(self, arrays: "Mapping[str, bytes]") -> None:
        """Ends the last step, unless the app has returned the best of its earlier models."""
        model = sample_model(arrays, self.steps[-1].model) if self.steps and not self.is_cut else None
        self._note_unsampled_move(model)
        if model is not None and not any(step.model.equals(model) for step in self.steps[:-1]):
            self.steps[-1].following = model

    def arrange(self, replies: list) -> list:
        """The order in which the app gets the replies that it has waited for together."""
        return replies
