"""The probe `settings`: does a number that the server sends for a training have any effect?

A threshold or a setting of another method rightly has none, so most settings only get a warning. A breach is a learning
rate, a proximal term or a length of training without effect.
"""
import math
import re

from ..records import metrics_of
from .client_calls import Call, ClientCalls, Outcome, read_settings
from .verdict import Verdict, breach, inapplicable

RATE, PROXIMAL, LENGTH = "learning rate", "proximal term", "length of training"
_MEANINGS = {
    ("lr",): RATE,
    ("learning", "rate"): RATE,
    ("mu",): PROXIMAL,
    ("epochs",): LENGTH,
    ("steps",): LENGTH,
}
_FILLERS = {"local", "client", "train", "num", "n", "proximal", "prox", "fedprox"}
# These tell a client where it is, and need have no effect.
_COUNTERS = {"round", "rounds", "rnd", "global", "id", "cid", "index", "time", "timestamp", "version"}


def _read_words(key: str) -> "tuple[str, ...]":
    words = re.findall(r"[a-z]+", re.sub(r"(?<=[a-z])(?=[A-Z])", " ", key.rpartition(".")[2]).lower())
    return tuple(word for word in words if word not in _FILLERS)


def _read_meaning(key: str) -> str:
    words = _read_words(key)
    return _MEANINGS.get(words, " ".join(words))


def _change(key: str, value: "int | float | str", is_raised: bool) -> "int | float | str":
    """A lower value is tried first, since it shortens a training, and brings a threshold into play."""
    if isinstance(value, str):
        return str(_change(key, int(value) if value.isdecimal() else float(value), is_raised))
    if isinstance(value, int):
        if is_raised or value == 1:
            return value + 1
        # A client that stops early may need fewer than half of its epochs.
        return 1 if _read_meaning(key) == LENGTH else value // 2
    return value * (3 if is_raised else 0.01)


def _differs(outcome: Outcome, other: Outcome, value: float) -> bool:
    """A client may report the setting among its metrics without using it."""
    metrics, others = metrics_of(outcome.content), metrics_of(other.content)
    changed = [key for key in metrics if metrics[key] != others.get(key) and metrics[key] != value]
    return bool(changed) or outcome.array_bytes != other.array_bytes or outcome.kept != other.kept


def _has_effect(calls: ClientCalls, record: str, key: str) -> "bool | None":
    def attempt(call: Call, is_raised: bool) -> "bool | None":
        content = call.content
        value = read_settings(content).get((record, key))
        if not value:
            return None
        content[record][key] = _change(key, content[record][key], is_raised)
        # A client may take a constant from the run config, from which the server has it too.
        is_constant = len(calls.sent_values[record, key]) == 1
        twins = [name for name, given in calls.config.items() if given == value and _read_meaning(name) == _read_meaning(key)]
        config = {name: _change(key, calls.config[name], is_raised) for name in twins if is_constant}
        outcome = calls.repeat(call, content, config)
        return outcome and _differs(call.outcome, outcome, value)

    return calls.has_effect("train", attempt)


def _must_have_effect(calls: ClientCalls, record: str, key: str) -> bool:
    meaning = _read_meaning(key)
    if meaning == LENGTH:  # Scripts often give their clients the same number as an argument, which no probe can change.
        return not calls.are_scripts or len(calls.sent_values[record, key]) > 1
    return meaning in (RATE, PROXIMAL)


def probe_settings(calls: ClientCalls) -> Verdict:
    """Changes one setting after another, as far as the budget allows."""
    candidates = calls.list_calls("train")
    settings = read_settings(candidates[0].content) if candidates else {}
    places = [place for place, value in settings.items() if value and math.isfinite(value)]
    places = [place for place in places if not _COUNTERS.intersection(_read_words(place[1]))]
    if not places:
        return inapplicable("no training is sent a setting that is a number")

    effective, untried, warnings = [], [], []
    places.sort(key=lambda place: not _must_have_effect(calls, *place))
    effects = {place: _has_effect(calls, *place) for place in places}
    # A server may send its first rate, such as lr0, beside the rate of the round. One of the two is enough.
    maybe_applied = {_read_meaning(key) for (_, key), has_effect in effects.items() if has_effect is not False}
    for (record, key), has_effect in effects.items():
        call = candidates[0]
        words = f"the setting {key!r} has no effect: the client of partition {call.partition} returns the same for "
        words += f"{settings[record, key]:g} and {float(_change(key, call.content[record][key], False)):g}"
        if has_effect is None:
            untried.append(key)
        elif has_effect:
            effective.append(key)
        elif _must_have_effect(calls, record, key) and _read_meaning(key) not in maybe_applied:
            hint = "is the key misspelt, or the value overwritten?"
            if _read_meaning(key) == PROXIMAL:
                hint = "the client must add the term to its loss, against a copy of the weights, and take more than one step"
            return breach(call.round, f"{words}\n{hint}")
        else:
            warnings.append(f"{words}.")

    parts = [f"{label}: {', '.join(keys)}" for label, keys in (("with an effect", effective), ("not tried", untried)) if keys]
    return Verdict("; ".join(parts) or "none has an effect", tuple(warnings))
