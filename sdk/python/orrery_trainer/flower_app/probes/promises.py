"""What Flower's strategies promise about the next model, and so what their subclasses inherit."""
from typing import Callable, NamedTuple

import numpy as np

from ..rule_aggregation import TRIMMED, WEIGHTED
from .rounds import MEDIAN, Round


class Aggregate(NamedTuple):
    """A function of one round's replies. `owner` is the class of Flower that promises it, if one does."""

    name: str
    compute: Callable[[Round], np.ndarray]
    owner: str = ""


def make_aggregate(name: str, owner: str = "") -> Aggregate:
    """The median or a mean."""
    return Aggregate(name, lambda one: one.aggregate(name), owner)


def _trim(one: Round, share: float) -> np.ndarray:
    cut = int(share * len(one.rows))
    return np.sort(one.rows, axis=0)[cut : len(one.rows) - cut].mean(axis=0)


def find_promise(strategy: object) -> "Aggregate | None":
    """None for a strategy that derives from no class of Flower whose model follows from one round's replies alone."""
    def aggregates_in_flower(kind: type) -> bool:
        return kind.__module__.startswith("flwr.") and bool({"aggregate_train", "aggregate_fit"} & vars(kind).keys())

    owner = next((kind.__name__ for kind in type(strategy).__mro__ if aggregates_in_flower(kind)), "")
    if owner in ("FedAvg", "FaultTolerantFedAvg"):
        key = getattr(strategy, "weighted_by_key", "num-examples" if hasattr(strategy, "aggregate_train") else "num_examples")
        return make_aggregate(f"{WEIGHTED}{key}", owner)
    if owner == "FedMedian":
        return make_aggregate(MEDIAN, owner)
    share = getattr(strategy, "beta", None)
    if owner == "FedTrimmedAvg" and isinstance(share, float):
        return Aggregate(TRIMMED, lambda one: _trim(one, share), owner)
    return None
