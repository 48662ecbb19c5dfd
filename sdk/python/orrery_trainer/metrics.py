"""The metrics that a user's function returns, as the keys of a reply."""
import math
import re
import warnings
from collections.abc import Mapping

import numpy as np
from numpy.typing import ArrayLike

KEYS = {
    "loss": "loss", "accuracy": "accuracy", "loss_rms": "lossRms", "steps": "steps", "samples": "samples",
    "scored_tokens": "scoredTokens",
}
OWN_METRICS_MAX = 32
SUMMED_TARGETS_MAX = 100
OWN_NAME = re.compile(r"(?!__proto__$)[\w@./+-][\w@./+ -]{0,63}", re.ASCII)


def score_regression(targets: ArrayLike, predicted: ArrayLike) -> dict:
    """The metrics of a regression, for `evaluate`: the mean squared error, R², and the sums for the R² of all sites."""
    targets, predicted = np.asarray(targets, float), np.asarray(predicted, float)
    rows = len(targets)
    if len(predicted) != rows or predicted.size != targets.size:
        raise ValueError(f"the targets have the shape {targets.shape}, and the predictions {predicted.shape}")
    if rows == 0:
        return {"loss": None, "samples": 0}
    targets, predicted = targets.reshape(rows, -1), predicted.reshape(rows, -1)
    if targets.shape[1] > SUMMED_TARGETS_MAX:
        raise ValueError(f"a row has {targets.shape[1]} targets, and R² is pooled for {SUMMED_TARGETS_MAX}: return only a loss")

    error = float(np.square(predicted - targets).sum())
    spread = float(np.square(targets - targets.mean(0)).sum())
    accuracy = max(0.0, 1 - error / spread) if spread > 0 else float(error == 0)
    sums = {"rows": rows, "sums": targets.sum(0).tolist(), "squares": float(np.square(targets).sum()), "squaredError": error}
    return {"loss": error / targets.size, "accuracy": accuracy, "samples": rows, "target_sums": sums}


def reported(given, function):
    if not isinstance(given, Mapping) or "loss" not in given:
        found = f"the keys {list(given)}" if isinstance(given, Mapping) else type(given).__name__
        raise TypeError(f'{function} must return its metrics as {{"loss": ...}}, and returned {found}')
    known = {key: float(given[name]) for name, key in KEYS.items() if given.get(name) is not None}
    if not math.isfinite(known.get("samples", 0)):
        known["samples"] = -1  # JSON has no NaN. Orrery refuses this count, and names the site.
    for name, value in known.items():
        if not math.isfinite(value):
            raise ValueError(f"{function} returned the {name} {value}; if training diverged, lower the learning rate")
    if not 0 <= known.get("accuracy", 0) <= 1:
        remedy = "divide a percentage by 100, or a count by len(job.y)" if known["accuracy"] > 1 else "return 0 for a negative score"
        raise ValueError(f"{function} returned the accuracy {known['accuracy']:g}, which must be from 0 to 1: {remedy}")
    others = {name: value for name, value in given.items() if name not in KEYS}
    if isinstance(others.get("target_sums"), Mapping):
        known["targetSums"] = others.pop("target_sums")
    own = own_metrics(others, function)
    return {"loss": None, **known, **({"metrics": own} if own else {})}


def own_metrics(given, function):
    """A metric that cannot be recorded fails no call: the AUC of a site with one class is NaN."""
    names = [name for name in given if isinstance(name, str) and OWN_NAME.fullmatch(name) and _is_number(given[name])]
    own = {name: float(given[name]) for name in names[:OWN_METRICS_MAX]}
    if others := [name for name in given if name not in own]:
        rule = f"it takes {OWN_METRICS_MAX} finite numbers, named by up to 64 letters, digits, spaces or _@./+-"
        warnings.warn(f"{function} returned {others}, which Orrery does not record: {rule}")
    return own


def _is_number(value):
    try:
        return math.isfinite(value)
    except (TypeError, ValueError, RuntimeError, OverflowError):
        return False
