"""The metrics that a user's function returns, as the keys of a reply."""
import math
import re
import warnings
from collections.abc import Mapping

KEYS = {"loss": "loss", "accuracy": "accuracy", "loss_rms": "lossRms", "steps": "steps", "samples": "samples"}
OWN_METRICS_MAX = 32
OWN_NAME = re.compile(r"(?!__proto__$)[\w@./+-][\w@./+ -]{0,63}", re.ASCII)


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
    own = own_metrics({name: value for name, value in given.items() if name not in KEYS}, function)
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
