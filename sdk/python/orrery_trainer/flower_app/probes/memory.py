"""The probe `memory`: does the next model depend on the replies of earlier rounds?

Momentum and adaptive optimizers rightly remember, and let old rounds fade. The mistake is a list or a sum that is never
reset, in which the first round counts as much as the latest, or an aggregate that is one round late.
"""
from typing import Iterator, NamedTuple

import numpy as np

from .promises import Aggregate
from .rounds import MEDIAN, MISTAKE_ERROR, Round, Training, fit_factor
from .verdict import Verdict, breach, inapplicable


class _Memory(NamedTuple):
    words: str
    # With error feedback, clients send only the change of their update, and the server rightly adds all of them up.
    needs_stateless_clients: bool = False


def _is_memoryless(rounds: "list[Round]", means: "list[str]") -> bool:
    """Whether the model and a mean or sum of one round's weights or updates explain every round."""
    befores, zeros = [one.before for one in rounds], [0.0] * len(rounds)
    for name in (*means, MEDIAN):
        aggregates = [one.aggregate(name) for one in rounds]
        sums = [aggregate * len(one.rows) for aggregate, one in zip(aggregates, rounds)]
        updates = [aggregate - one.before for aggregate, one in zip(aggregates, rounds)]
        forms = (zeros, aggregates), (zeros, sums), (befores, aggregates), (befores, sums), (befores, updates)
        if any(fit_factor(rounds, *form) is not None for form in forms):
            return True
    return all(one.ends_at(one.before) for one in rounds)


def _list_accumulators(rounds: "list[Round]", mean: str) -> Iterator[tuple]:
    """For each way to never reset a sum: its words, and the rests and terms of `fit_factor`."""
    totals = np.array([[one.weigh(mean).sum()] for one in rounds])
    befores, means = np.array([one.before for one in rounds]), np.array([one.aggregate(mean) for one in rounds])
    of_replies = f"the replies of all rounds so far, in a {mean}"
    of_updates = f"the updates of all rounds so far, in a {mean}"

    def accumulate(values: np.ndarray) -> "list[np.ndarray]":
        """Over the total weight so far, over that of the round, undivided, and as a sum and a mean of the rounds' means."""
        sums, counts = np.cumsum(totals * values, axis=0), np.arange(1, len(rounds) + 1)[:, None]
        of_means = np.cumsum(values, axis=0)
        return [sums / np.cumsum(totals, axis=0), sums / totals, sums, of_means, of_means / counts]

    for terms in accumulate(means):
        yield _Memory(f"the next model is made of {of_replies}"), 0 * befores, terms
    yield _Memory(f"the model moves towards {of_replies}"), befores, accumulate(means)[0] - befores
    for terms in accumulate(means - befores):
        yield _Memory(f"the model moves by {of_updates}"), befores, terms
    for terms in accumulate(means):
        yield _Memory(f"the model moves by {of_updates}", needs_stateless_clients=True), befores, terms


def find_memory(rounds: "list[Round]", means: "list[str]") -> "_Memory | None":
    """The mistake that explains these rounds, if one does."""
    if len(rounds) < 2 or _is_memoryless(rounds, means):
        return None
    for mean in means:
        for memory, rests, terms in _list_accumulators(rounds, mean):
            if fit_factor(rounds, list(rests), list(terms)) is not None:
                return memory._replace(words=f"{memory.words}: a list or a sum is never reset")

    pooled = (np.concatenate([one.rows for one in rounds[: index + 1]]) for index in range(len(rounds)))
    if all(one.ends_at(np.median(rows, axis=0), MISTAKE_ERROR) for one, rows in zip(rounds, pooled)):
        return _Memory("the next model is the median of the replies of all rounds so far: a list is never reset")
    for mean in means if len(rounds) > 2 else ():
        if all(one.ends_at(earlier.aggregate(mean), MISTAKE_ERROR) for earlier, one in zip(rounds, rounds[1:])):
            return _Memory(f"the next model is the {mean} of the replies of the round before")
    return None


def probe_memory(training: "Training | None", promise: "Aggregate | None", keeps_state: bool) -> Verdict:
    """`keeps_state` says whether clients may remember their earlier messages."""
    if training is None or len(training.rounds) < 2:
        return inapplicable("it needs two rounds or more in which a shared model follows from replies")
    rounds, means = training.rounds, training.list_means()
    if _is_memoryless(rounds, means) or (promise and all(one.ends_at(promise.compute(one)) for one in rounds)):
        return Verdict("the next model does not depend on the replies of earlier rounds")

    memory = find_memory(rounds, means)
    if memory is None:
        return Verdict("the next model is no sum or mean of the replies of all rounds so far")
    if memory.needs_stateless_clients and keeps_state:
        return Verdict("the server adds up all updates", (f"{memory.words}. That is right only if clients send changes of updates.",))
    if promise is None:
        return breach(rounds[1].number, memory.words)
    _, difference = training.show_difference(list(training.columns), promise.compute)
    return breach(rounds[1].number, f"{memory.words}\n{difference} from the {promise.name} that {promise.owner} promises")
