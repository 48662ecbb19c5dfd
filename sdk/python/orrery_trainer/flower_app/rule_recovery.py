"""The rules `rejoin` and `recovery`, which judge the last rounds of a run."""
import itertools
import math

import numpy as np

from .traffic import Batch, Step

CHANCE_MAX = 1e-7  # That random sampling passes over a node for so long.
DIRECTIONS = 8  # Of the random projection.
# The distance within which a model counts as converged, as shares of the way from the first model to the last.
RADIUS_MIN, RADIUS_MAX = 0.01, 0.15
# A model is still if it moves by less than this share of its distance from where it converged without faults.
STILL_SHARE = 0.2


def _list_rounds(batches: "list[Batch]") -> "list[tuple[Batch, set]]":
    """The first batch of each round, and all nodes that it asked. Retries and stages belong to their round."""
    groups = [list(group) for _, group in itertools.groupby(batches, lambda batch: batch.round)]
    return [(group[0], {node for batch in group for node in batch.asked}) for group in groups]


def _find_unasked(rounds: "list[tuple[Batch, set]]") -> "list[int]":
    return sorted(frozenset.intersection(*(batch.online - asked for batch, asked in rounds)))


def learn_rejoin(batches: "list[Batch]") -> "dict | None":
    """Within how many rounds an online node is asked. A longer training may let it sit out for longer."""
    rounds = _list_rounds(batches)
    if len(rounds) < 3:
        return None
    asked, nodes = min(len(asked) for _, asked in rounds), len(rounds[-1][0].online)
    if asked >= nodes:
        return {"within": max(min(3, len(rounds) - 1), len(rounds) // 3), "asked": asked}
    within = math.ceil(math.log(CHANCE_MAX) / math.log(1 - asked / nodes))
    windows = (rounds[start : start + within // 2 + 1] for start in range(len(rounds) - within // 2))
    return {"within": within} if within < len(rounds) and not any(map(_find_unasked, windows)) else None


def check_rejoin(law: dict, batches: "list[Batch]") -> "list[int]":
    """The nodes that were online in the last rounds, and were not asked although there was room for them."""
    rounds = _list_rounds(batches)[-law["within"] :]
    if len(rounds) < law["within"]:
        return []
    if "asked" in law:
        # Flower's strategies fix the size of a sample before they wait for nodes.
        if not all(batch.is_settled and len(asked & batch.online) < law["asked"] for batch, asked in rounds):
            return []
    # Unnumbered retries look like rounds that ask only the nodes that failed.
    first, step = rounds[0][0], rounds[0][0].step
    served = {reply.node for reply in step.replies} if step and step.batches[0] is not first else set()
    return [node for node in _find_unasked(rounds) if node not in served]


def locate(values: np.ndarray) -> np.ndarray:
    """A few numbers that keep the distances between models roughly (a random projection)."""
    if values.size <= DIRECTIONS:
        return values
    signs = 2 * np.random.RandomState(0).randint(2, size=(DIRECTIONS, values.size)) - 1
    return signs @ values / math.sqrt(DIRECTIONS)


def _measure_spread(step: Step) -> float:
    return float(np.std([reply.values for reply in step.replies], axis=0).mean())


def learn_rest(steps: "list[Step]") -> "dict | None":
    """Where the model comes to rest, and in how many rounds it covers three quarters of its way there."""
    has_layers = sum(len(shape) > 1 for _, shape in steps[0].model.layout) > 1  # Such a model has many optima.
    if len(steps) < 6 or has_layers or len({step.model.layout for step in steps}) > 1:
        return None
    path = np.array([locate(model.values) for model in (steps[0].model, *(step.following for step in steps))])
    gaps = np.linalg.norm(path - path[-1], axis=1)
    radius = max(RADIUS_MIN * gaps[0], 4 * gaps[-3:].max())
    if not 0 < radius <= RADIUS_MAX * gaps[0]:
        return None
    within = max(3, 1 + int(np.flatnonzero(gaps > gaps[0] / 4)[-1]))
    at = np.round(path[-1], 2 - math.floor(math.log10(radius))) + 0.0  # The sum turns -0.0 into 0.0.
    return {"at": at.tolist(), "radius": float(f"{radius:.2g}"), "within": within} if 2 * within <= len(steps) else None


def has_fading_updates(steps: "list[Step]") -> bool:
    """Whether replies grow alike. Under a falling learning rate they do, and a model rests wherever it then is."""
    return _measure_spread(steps[-1]) <= _measure_spread(steps[0]) / 2


def _has_all_replies(batch: Batch, usual: int) -> bool:
    return len(batch.replies) == len(batch.asked) >= usual


def check_frozen(step: Step, usual: int) -> "str | None":
    """Whether the last model of a run has stayed the same through rounds in which all nodes replied."""
    ended = step.batches if step.following else step.batches[:-1]
    whole = list(itertools.takewhile(lambda batch: _has_all_replies(batch, usual), reversed(ended)))
    if len(whole) < 2 or not step.is_shared or not step.model.equals(step.following or step.model):
        return None
    mean = np.mean([reply.values for reply in whole[0].replies], axis=0)
    if np.allclose(mean, step.model.values, rtol=1e-3) or _is_at_rest(step):
        return None
    index = int(np.abs(mean - step.model.values).argmax())
    return (
        f"{step.model.name_weight(index)} is still {step.model.values[index]:.6g}, expected to follow replies of "
        f"{mean[index]:.6g}\nthe model has not changed in {len(whole)} rounds in which all nodes replied"
    )


def _is_at_rest(step: Step) -> bool:
    before = step.before
    return bool(before and before.has_moved and np.allclose(before.model.values, step.model.values, rtol=1e-4))


def check_rest(law: dict, steps: "list[Step]", usual: int) -> "str | None":
    """Whether the model stays away from its place of rest, and comes no closer, while all nodes reply."""
    batches = [batch for step in steps if step.is_shared for batch in step.batches][-law["within"] - 2 :]
    if len(batches) < law["within"] + 2 or not all(_has_all_replies(batch, usual) for batch in batches):
        return None
    places = [locate(batch.step.model.values) for batch in batches]
    if any(place.size != len(law["at"]) for place in places):
        return None
    gaps = np.linalg.norm(np.array(places) - law["at"], axis=1)
    # With momentum a sound model swings, so it must be nearly still, or leave without slowing.
    moves = np.linalg.norm(np.diff(places, axis=0), axis=1)
    is_still = max(np.linalg.norm(places[-1] - places[0]), moves.max()) < STILL_SHARE * gaps[-1]
    is_leaving = (np.diff(gaps) > 0).all() and moves[-1] >= 0.99 * moves.max()
    if not (gaps.min() > law["radius"] and (is_still or is_leaving)):
        return None
    return (
        f"the model is {gaps[-1]:.3g} from where it rests without faults, expected at most {law['radius']:g}\n"
        f"it was {gaps[0]:.3g} away in round {batches[0].round}, and all nodes have replied since then"
    )
