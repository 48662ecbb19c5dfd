"""The probe `arrays`: is each array, however small, what the strategy's class promises?

Many sound methods derive from FedAvg and compute something else, so another function only gets a warning. A breach is an
array that is left out of the aggregation of the others, weights that belong to other replies, or a model out of scale.
"""
from typing import Callable, NamedTuple

import numpy as np

from ..rule_aggregation import JUDGING_ERROR, SUBSET, list_aggregates
from .memory import find_memory
from .promises import Aggregate, make_aggregate
from .rounds import MEAN, MEDIAN, MISTAKE_ERROR, Round, Training, fit_factor
from .verdict import Verdict, breach, inapplicable, name_arrays

# Control variates are as large as the model, and rightly have their own arithmetic.
SMALL_SHARE = 1 / 3
# A model may shrink by this share in each round, through weight decay on the server.
DECAY_MAX = 0.02


class Clients(NamedTuple):
    """What the clients' probes can tell. `read` says whether clients use some arrays, or None if that is unknown."""

    keep_state: bool
    send_weights: bool  # And not updates or gradients.
    read: "Callable[[list[str]], bool | None]"


class _Mistake(NamedTuple):
    words: str
    # Whether the array may be one that the server has no use for. Otherwise only clients with a state can do without it.
    may_be_unused: bool = False


def _fits(rounds: "list[Round]", compute: "Callable[[Round], np.ndarray | float]", error: int = JUDGING_ERROR) -> bool:
    return all(one.ends_at(compute(one), error) for one in rounds)


def _is_trained(rounds: "list[Round]") -> bool:
    """The replies of a frozen array repeat the model, or are zero if they are updates."""
    return any(one.rows.any() and (np.abs(one.rows - one.before) > JUDGING_ERROR * one.rounding).any() for one in rounds)


def _find_omission(rounds: "list[Round]") -> "_Mistake | None":
    """How an array is not aggregated at all."""
    if _fits(rounds, lambda one: one.before, 1):
        return _Mistake("never changes, although the clients train it", may_be_unused=True)
    if not any(one.after.any() for one in rounds):
        return _Mistake("is always zero, although the clients train it", may_be_unused=True)
    is_copy = all(any(one.ends_at(row, 1) for row in one.rows) for one in rounds)
    statistics = (np.median, np.min, np.max)
    if is_copy and not any(_fits(rounds, lambda one: statistic(one.rows, axis=0)) for statistic in statistics):
        return _Mistake("is always that of a single reply")
    return None


def _find_slip(rounds: "list[Round]", usual: Aggregate, means: "list[str]") -> "_Mistake | None":
    """How an array is aggregated almost as the others are."""
    if usual.name in means:
        for mean in means:
            if _fits(rounds, lambda one: one.aggregate(mean), MISTAKE_ERROR):
                return _Mistake(f"is the {mean}")
    for cut in (np.trunc, np.round):
        if _fits(rounds, lambda one: cut(usual.compute(one)), MISTAKE_ERROR):
            return _Mistake("is cut to whole numbers")
    if len(rounds) > 1 or rounds[0].after.size > 1:
        for mean in means:
            factor = fit_factor(rounds, [0.0] * len(rounds), [one.aggregate(mean) for one in rounds])
            if factor is not None:
                return _Mistake(f"is {factor:.4g} × the {mean}", may_be_unused=True)
    memory = find_memory(rounds, means)
    return memory and _Mistake(f"has a memory: {memory.words}", may_be_unused=True)


def _find_usual(training: Training, keys: "list[str]", promise: "Aggregate | None") -> "tuple[Aggregate | None, list[str]]":
    """The aggregate of the most weights, and the arrays that are not that aggregate."""
    candidates = [*([promise] if promise else []), *map(make_aggregate, [*training.list_means(), MEDIAN])]
    selected = {key: training.select([key]) for key in keys}
    usual, odd = None, keys
    for candidate in candidates:
        others = [key for key in keys if not _fits(selected[key], candidate.compute)]
        if training.count_weights(others) < training.count_weights(odd):
            usual, odd = candidate, others
        if not odd:
            break
    return usual, odd


def _list_mistakes(training: Training, keys: "list[str]", usual: "Aggregate | None", odd: "list[str]") -> "dict[str, _Mistake]":
    may_slip = usual is not None and training.count_weights(odd) < SMALL_SHARE * training.count_weights(keys)
    mistakes = {}
    for key in odd:
        rounds = training.select([key])
        mistake = _find_omission(rounds) or (may_slip and _find_slip(rounds, usual, training.list_means()))
        if mistake:
            mistakes[key] = mistake
    # A strategy may select one reply, or keep its model. It then treats all arrays alike.
    return mistakes if len(mistakes) < len(keys) else {}


def _judge_mistakes(training: Training, mistakes: "dict[str, _Mistake]", usual: "Aggregate | None", clients: Clients) -> Verdict:
    certain = [key for key, mistake in mistakes.items() if not (clients.keep_state or mistake.may_be_unused)]
    keys = certain or list(mistakes)
    are_read = bool(certain) or clients.read(keys)
    if are_read is False:
        return Verdict(f"clients do not read the {name_arrays(keys)}, which the server treats otherwise than the rest")

    others = f"are the {usual.name}" if usual else "are aggregated"
    alike = f"; see also the {name_arrays(keys[1:])}" if len(keys) > 1 else ""
    words = f"{name_arrays(keys[:1])} {mistakes[keys[0]].words}, while other arrays {others}{alike}"
    if are_read is None:
        return Verdict("not all arrays are aggregated alike", (f"the {words}. That is right only if clients keep their own.",))
    if usual is None:
        return breach(training.rounds[0].number, words)
    number, difference = training.show_difference(keys[:1], usual.compute)
    return breach(number, f"{words}\n{difference}")


def _has_misplaced_weights(one: Round, mean: str) -> bool:
    """Whether a round ends at a mean that has the right weights in another order."""
    center = one.rows.mean(axis=0)
    shares = np.linalg.lstsq((one.rows - center).T, one.after - center, rcond=1e-6)[0]
    weights = np.sort(one.weigh(mean))[shares.argsort().argsort()]
    # Of two replies, the weights in the other order are also their inverses, which a method may intend.
    return len(one.rows) > 2 and one.ends_at(weights @ one.rows / weights.sum(), MISTAKE_ERROR)


def _find_wrong_scale(rounds: "list[Round]", mean: str) -> "str | None":
    """How replies that are weights enter a model with factors that do not add up to 1."""
    befores, zeros = [one.before for one in rounds], [0.0] * len(rounds)
    means = np.array([one.aggregate(mean) for one in rounds])
    if len(rounds) < 2 or fit_factor(rounds, befores, list(means - befores)) is not None:
        return None
    totals = np.array([[one.weigh(mean).sum()] for one in rounds])
    counts = np.array([[len(one.rows)] for one in rounds])
    # The sum of the replies, divided rightly, not at all, by their number, or by a total that is never reset.
    for scales in (totals / totals, totals, totals / counts, totals / np.cumsum(totals, axis=0)):
        factor = fit_factor(rounds, zeros, list(scales * means))
        if factor is not None and factor > 0:
            furthest = max((factor * scales).flat, key=lambda scale: abs(scale - 1))
            is_decay = 1 - DECAY_MAX <= furthest <= 1.0001
            return None if is_decay else f"the next model is {furthest:.4g} × the {mean}: the sum is divided by a wrong total"
    if all(one.ends_at(aggregate + one.before / total, MISTAKE_ERROR) for one, aggregate, total in zip(rounds, means, totals)):
        return f"the sum for the {mean} starts from the last model, and not from zero"
    factor = fit_factor(rounds, befores, list(means))
    if factor is not None and factor > 0:
        return f"the model grows by {factor:.4g} × the {mean}, although the replies are weights and not updates"
    return None


def _find_wrong_mean(training: Training, keys: "list[str]", clients: Clients) -> "tuple[str, str] | None":
    """The mean that was meant, and what is wrong with it."""
    rounds = training.select(keys)
    for mean in training.list_means():
        if mean != MEAN and all(_has_misplaced_weights(one, mean) for one in rounds):
            return mean, f"the {mean} gives replies the weights of other replies"
        if clients.send_weights and (words := _find_wrong_scale(rounds, mean)):
            return mean, words
    return None


def _is_selection(one: Round, promise: Aggregate) -> bool:
    """Whether a round keeps its model, or takes the mean of some of its replies."""
    if one.ends_at(one.before) or one.ends_at(promise.compute(one)):
        return True
    return any(one.ends_at(model) for model in list_aggregates(SUBSET, one.replies))


def _judge_model(training: Training, keys: "list[str]", promise: "Aggregate | None", clients: Clients) -> Verdict:
    """Judges a model of which no array is a known aggregate."""
    if wrong := _find_wrong_mean(training, keys, clients):
        number, difference = training.show_difference(keys, make_aggregate(wrong[0]).compute)
        return breach(number, f"{wrong[1]}\n{difference}")
    words = "no array is left out of the aggregation"
    if promise is None or all(_is_selection(one, promise) for one in training.select(keys)):
        return Verdict(words)
    return Verdict(words, (_describe_departure(training, keys, promise, "the next model is something else"),))


def _describe_departure(training: Training, keys: "list[str]", promise: Aggregate, instead: str) -> str:
    number, difference = training.show_difference(keys, promise.compute)
    promised = f"the strategy derives from {promise.owner}, which promises the {promise.name}"
    return f"{promised}, but {instead}. After round {number}, {difference}."


def probe_arrays(training: "Training | None", promise: "Aggregate | None", clients: Clients) -> Verdict:
    """Judges each array on its own, and then the model as a whole."""
    keys = [key for key in training.columns if _is_trained(training.select([key]))] if training else []
    if not keys:
        return inapplicable("no shared model is seen to follow from replies")

    usual, odd = _find_usual(training, keys, promise)
    if mistakes := _list_mistakes(training, keys, usual, odd):
        return _judge_mistakes(training, mistakes, usual, clients)
    if usual is None:
        return _judge_model(training, keys, promise, clients)
    if odd:
        number, difference = training.show_difference(odd, usual.compute)
        warning = f"some arrays are the {usual.name}, but not the {name_arrays(odd)}. After round {number}, {difference}."
        return Verdict("not all arrays are aggregated alike", (warning,))

    words = f"each array is the {usual.name}"
    if promise is None:
        return Verdict(words)
    if usual is promise:
        return Verdict(f"{words}, as {promise.owner} promises")
    return Verdict(words, (_describe_departure(training, keys, promise, f"the next model is the {usual.name}"),))
