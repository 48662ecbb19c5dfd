"""The rule `aggregation`: the next model is the same function of this round's replies as without faults.

A *law* is `next = keep × model + rate × aggregate + momentum × last step`. `of` lists every aggregate that fitted,
since equal partitions cannot tell a weighted mean from a plain one. A round may follow any of them, or keep its model.
"""
import itertools
from typing import Iterator

import numpy as np

from .traffic import Reply, Step

# In units of the arrays' precision. A law must fit closely to be learned, and clearly fail to be broken.
LEARNING_ERROR, JUDGING_ERROR = 16, 256
SUBSET_REPLIES_MAX = 10  # Of more replies, only selections of a single one are tried.
RETRIES_MAX = 8  # How many of the last batches of one model are tried as the first whose replies count.
WEIGHTED, SUBSET, TRIMMED, COMBINATION = "mean weighted by ", "mean of a selection", "trimmed mean", "linear combination"


def stack(replies: "list[Reply]") -> np.ndarray:
    """A row for each reply."""
    return np.array([reply.values for reply in replies])


def project(target: np.ndarray, rows: np.ndarray) -> "tuple[np.ndarray, np.ndarray]":
    """The linear combination of the rows that is closest to the target, and its coefficients."""
    coefficients = np.linalg.lstsq(rows.T, target, rcond=1e-7)[0]
    return coefficients @ rows, coefficients


def measure_rounding(step: Step) -> np.ndarray:
    """The error that one rounding may cause in each weight."""
    sizes = np.abs([step.model.values, step.following.values, *stack(step.replies)]).max(axis=0)
    return step.model.epsilon * (sizes + sizes.mean())


def is_next_model(step: Step, models: "Iterator[np.ndarray] | list", error: int = JUDGING_ERROR) -> bool:
    """Whether one of the models is the step's next one, but for rounding."""
    tolerance = error * measure_rounding(step)
    return any((np.abs(model - step.following.values) <= tolerance).all() for model in models)


def _list_means(replies: "list[Reply]") -> "list[str]":
    keys = sorted(replies[0].metrics, key=lambda key: "examples" not in key)
    return [*(WEIGHTED + key for key in keys), "mean"]


def list_aggregates(name: str, replies: "list[Reply]") -> Iterator[np.ndarray]:
    """The values that an aggregate may have."""
    rows, count = stack(replies), len(replies)
    if name.startswith(WEIGHTED):
        weights = [reply.metrics.get(name.removeprefix(WEIGHTED)) or 0 for reply in replies]
        yield np.average(rows, axis=0, weights=weights if sum(weights) else None)
    elif name == TRIMMED:  # The median is the last.
        yield from (np.sort(rows, axis=0)[cut : count - cut].mean(axis=0) for cut in range(1, (count + 1) // 2))
    elif name == SUBSET:
        for size in range(1, count if count <= SUBSET_REPLIES_MAX else 2):
            for chosen in itertools.combinations(replies, size):
                yield stack(chosen).mean(axis=0)
                yield from list_aggregates(_list_means(replies)[0], chosen)
    else:
        yield rows.sum(axis=0) if name == "sum" else rows.mean(axis=0)


def _last_move(step: Step) -> np.ndarray:
    return step.model.values - (step.before if step.before and step.before.has_moved else step).model.values


def _predict(law: dict, name: str, step: Step, replies: "list[Reply]") -> Iterator[np.ndarray]:
    model, keep = step.model.values, law.get("keep", 0)
    if not replies:
        yield model
        yield model + law.get("momentum", 0) * _last_move(step)
    elif name == COMBINATION:
        yield model + project(step.following.values - model, stack(replies) - (1 - keep) * model)[0]
    else:
        rate = law.get("rate", 1) / (law.get("summed", 1) if name == "sum" else 1)
        rest = keep * model + law.get("momentum", 0) * _last_move(step)
        yield from (rest + rate * aggregate for aggregate in list_aggregates(name, replies))


def _holds(law: dict, name: str, steps: "list[Step]") -> bool:
    return all(is_next_model(step, _predict(law, name, step, step.replies), LEARNING_ERROR) for step in steps)


def _list_coefficients(steps: "list[Step]", means: "list[str]") -> Iterator[dict]:
    """Candidates for `keep`, `rate` and `momentum`, the simplest first.

    Rounding makes sure that a fitted number is a setting of the app, and no accident.
    """
    yield from ({}, {"keep": 1}, {"keep": 1, "rate": -1})
    models = np.concatenate([step.model.values for step in steps])
    moves = np.concatenate([step.following.values for step in steps]) - models
    last_moves = np.concatenate([_last_move(step) for step in steps])
    for terms, name, are_updates in itertools.product(range(1, min(3, len(steps) + 1)), means, (False, True)):
        aggregates = np.concatenate([next(list_aggregates(name, step.replies)) for step in steps])
        rows = np.array([aggregates if are_updates else aggregates - models, last_moves][:terms])
        rate, *momentum = (float(f"{value:.3g}") for value in project(moves, rows)[1])
        if all(0 < value < 1 for value in momentum):
            yield {"keep": 1 if are_updates else round(1 - rate, 9), "rate": rate, **dict(zip(["momentum"], momentum))}


def _may_be_sum(law: dict, count: int) -> bool:
    """With a fixed number of replies, a sum is a mean at another rate. The app's own rate is the rounder number."""
    def count_digits(value: float) -> int:
        return len(f"{abs(value):.6e}".partition("e")[0].rstrip("0"))

    rate = law.get("rate", 1)
    return law.get("keep") == 1 and abs(rate) != 1 and count_digits(rate / count) <= count_digits(rate)


def _is_combination(law: dict, steps: "list[Step]") -> bool:
    """Whether each move is a linear combination of its replies.

    In few dimensions every vector is one, so the fit counts only if the replies of some step miss the move before it.
    """
    def excludes_last_move(step: Step) -> bool:
        move, rows = _last_move(step), stack(step.replies) - (1 - law["keep"]) * step.model.values
        return bool((np.abs(move - project(move, rows)[0]) > JUDGING_ERROR * measure_rounding(step)).any())

    return _holds(law, COMBINATION, steps) and any(map(excludes_last_move, steps))


def _sends_changes(name: str, steps: "list[Step]") -> bool:
    """Whether the server sends the change of its model, which is rightly zero after a round without replies."""
    steps = steps[: max(2, len(steps) - 1)]  # The last may end with the whole model, which the app returns.
    if len(steps) < 2 or len({step.model.layout for step in steps}) > 1:
        return False
    changes = np.diff([next(list_aggregates(name, step.replies)) for step in steps], axis=0)
    return all(is_next_model(step, [change]) for step, change in zip(steps[1:], changes))


def learn_law(steps: "list[Step]") -> "dict | None":
    """The law of steps that have moved and have replies. Its `of` is empty if no known function fits."""
    count, means = len(steps[0].replies), _list_means(steps[0].replies)
    if any(step.late_replies for step in steps) or any(_sends_changes(name, steps) for name in means):
        return None
    for law in _list_coefficients(steps, means):
        names = [name for name in (*means, TRIMMED, SUBSET) if _holds(law, name, steps)]
        if "mean" in names and _may_be_sum(law, count):
            return {"of": [*names, "sum"], **law, "summed": count}
        if names:
            return {"of": names, **law}
    combinations = ({"of": [COMBINATION], "keep": keep} for keep in (0, 1))
    return next((law for law in combinations if _is_combination(law, steps)), {"of": []})


def _count_once(replies: "list[Reply]") -> "list[list[Reply]]":
    """The last reply of each node, and the first."""
    return [list({reply.node: reply for reply in ordered}.values()) for ordered in (replies, replies[::-1])]


def _list_reply_sets(step: Step) -> "Iterator[list[Reply]]":
    """An app that sends a model again may keep or drop the earlier replies, but counts each node once."""
    for count in [*range(1, min(RETRIES_MAX, len(step.batches))), len(step.batches)]:
        replies = [reply for batch in step.batches[-count:] for reply in batch.replies]
        yield from _count_once(replies)


def show_difference(step: Step, expected: np.ndarray) -> "tuple[int, str]":
    """The sampled weight that is furthest from its expected value, and both numbers in words."""
    actual = step.following.values
    index = int(np.abs(actual - expected).argmax())
    return index, f"{step.model.name_weight(index)} is {actual[index]:.6g}, expected {expected[index]:.6g}"


def check_law(law: dict, step: Step, first: Step) -> "str | None":
    """How a step that has moved breaks the law."""
    if not law["of"]:
        is_reset = first.model.equals(step.following) or not step.following.values.any()
        is_lost = is_reset and step.batches[-1].answers == 0
        return f"{show_difference(step, step.model.values)[1]}: a round without replies reset the model" if is_lost else None
    if "momentum" in law and (step.before is None or len(step.batches) > 1):
        return None  # A skipped round may keep, damp or clear the momentum.
    earlier = step.before
    while earlier and earlier is not first and step.replies:
        if earlier.model.equals(step.following):
            return None  # The app has rejected the result, and returned to a better model.
        earlier = earlier.before

    # How many replies a robust rule leaves out depends on their number. The median of two was learned as their mean.
    is_robust = law["of"][0] in (TRIMMED, SUBSET) and step.replies
    names = [*law["of"], *(_list_means(step.replies) if is_robust else []), TRIMMED]

    def fits(sets: "list[list[Reply]]") -> bool:
        return is_next_model(step, (model for replies in sets for name in names for model in _predict(law, name, step, replies)))

    sets, mixed = list(_list_reply_sets(step)), [*step.late_replies, *step.replies]
    # An app that gives late replies less weight knows of them. Only taking them for fresh ones is a mistake.
    if fits(sets) or (step.late_replies and not fits([mixed, *_count_once(mixed)])):
        return None

    replies = sets[0]
    index, words = show_difference(step, next(model for name in names for model in _predict(law, name, step, replies)))
    if not replies:
        return f"{words}, as no reply came in this round"
    key = names[0].removeprefix(WEIGHTED)
    shown = [f"{one.values[index]:.6g}" + (f" ({key} {one.metrics[key]:g})" if one.metrics.get(key) else "") for one in replies]
    late = "; the model also has replies to an earlier round" if step.late_replies else ""
    return (
        f"{words} from the {names[0]}\nthe weight was {step.model.values[index]:.6g}, and {len(replies)} of "
        f"{len(step.batches[-1].asked)} asked nodes replied: {', '.join(shown[:6])}{', …' * (len(shown) > 6)}{late}"
    )
