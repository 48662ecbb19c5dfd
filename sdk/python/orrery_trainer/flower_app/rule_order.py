"""The rule `order`: the ServerApp runs again on the same replies in another order, and must reach the same models."""
import re

import numpy as np

from .rule_aggregation import (
    JUDGING_ERROR, SUBSET, is_next_model, list_aggregates, measure_rounding, project, show_difference, stack
)
from .traffic import Reply, Step, Traffic

# An adaptive optimizer magnifies the rounding of single weights, so this share of them must differ.
DIFFERING_SHARE_MIN = 0.25
# A weight differs by more than rounding, this share of its range in the replies, and so many deviations of the noise.
SPREAD_SHARE_MIN = 1e-3
NOISE_DEVIATIONS = 8
# An array has few sampled weights. Most of them must differ, and also by this share of the round's move.
MOVE_SHARE_MIN = 0.02
# A fitted number is a setting of the app if it is this close, relatively, to one of two digits.
SETTING_ERROR = 1e-4


class Reordered(Traffic):
    """Moves the first reply to the end. Reversing would leave symmetric weights where they are."""

    def arrange(self, replies: list) -> list:
        return replies[1:] + replies[:1]


def _compare(step: Step, other: Step, margin: "float | np.ndarray") -> "tuple[np.ndarray, np.ndarray]":
    """The weights in which the replies differ, and those of them in which the next models of both orders do."""
    spread, rounding = np.ptp(stack(step.replies), axis=0), JUDGING_ERROR * measure_rounding(step)
    tolerance = rounding + SPREAD_SHARE_MIN * spread + margin
    could_differ = spread > rounding
    return could_differ, could_differ & (np.abs(step.following.values - other.following.values) > tolerance)


def _differs(step: Step, other: Step, noise: float) -> bool:
    could_differ, differs = _compare(step, other, NOISE_DEVIATIONS * noise)
    return differs.sum() > DIFFERING_SHARE_MIN * could_differ.sum()


def _selects(step: Step) -> bool:
    return bool(re.search("krum|bulyan", step.method, re.IGNORECASE))


def _describe(step: Step, other_model: np.ndarray) -> str:
    return f"{show_difference(step, other_model)[1]}, which the same {len(step.replies)} replies give if the first comes last"


def _mix(model: np.ndarray, replies_and_shares: list) -> np.ndarray:
    for reply, share in replies_and_shares:
        model = (1 - share) * model + share * reply.values
    return model


def _fit_shares(step: Step, replies: "list[Reply]") -> np.ndarray:
    """The shares with which mixing the replies in this order comes closest to the next model."""
    model = step.model.values
    parts = project(step.following.values - model, stack(replies) - model)[1]
    # A reply's part of the next model is its share of what the later replies leave.
    later_parts = parts.sum() - np.cumsum(parts)
    return parts / (1 - later_parts)


def _is_setting(value: float) -> bool:
    return abs(value - float(f"{value:.2g}")) <= SETTING_ERROR * abs(value)


def _has_shares_by_position(step: Step, replies: "list[Reply]") -> bool:
    """Whether the replies are mixed into the model with any shares that leave a part of it.

    A mean with misplaced weights and a server rate below 1 is such a mix too. Its setting is the rate, not a share.
    """
    model, shares = step.model.values, _fit_shares(step, replies)
    if model.size < len(replies) or not ((0 < shares) & (shares < 1 - SETTING_ERROR)).all():
        return False
    is_mean = _is_setting(1 - np.prod(1 - shares)) and not _is_setting(shares[0])
    return not is_mean and is_next_model(step, [_mix(model, list(zip(replies, shares)))])


def _has_usual_shares(step: Step, replies: "list[Reply]", exponent: float) -> bool:
    """Whether the shares are a round number over a power of the position, as in FedAsync."""
    firsts = np.arange(1, 200)[:, None] / 200  # A row for each.
    mixing = [(reply, firsts / position**exponent) for position, reply in enumerate(replies, 1)]
    return is_next_model(step, _mix(step.model.values, mixing))


def _has_shares_by_node(step: Step, other: Step) -> bool:
    """Whether each reply is mixed into the model with a share that it keeps in the other order."""
    model, mixing = step.model.values, list(zip(step.replies, _fit_shares(step, step.replies)))
    reordered = _mix(other.model.values, Reordered().arrange(mixing))
    return is_next_model(step, [_mix(model, mixing)]) and is_next_model(other, [reordered])


def _is_sequential(step: Step, other: Step) -> bool:
    """Whether the strategy selects replies, where the order breaks ties, or mixes one after another into the model."""
    if _selects(step) or is_next_model(step, list_aggregates(SUBSET, step.replies)):
        return True
    orders = (step, step.replies), (other, Reordered().arrange(step.replies))
    if _has_shares_by_node(step, other) or all(_has_shares_by_position(*order) for order in orders):
        return True
    # A model of few weights does not determine the shares, so usual ones are tried too.
    if _has_usual_shares(step, step.replies, 0):
        return True
    return any(all(_has_usual_shares(*order, exponent) for order in orders) for exponent in (0.5, 1))


def check_order(pairs: "list[tuple[Step, Step]]", noise: float) -> "tuple[Step, str | None] | None":
    """The first step that depends on the order, with the difference in words unless the strategy is sequential."""
    for step, other in pairs:
        if len(step.replies) > 1 and _differs(step, other, noise):
            return step, None if _is_sequential(step, other) else _describe(step, other.following.values)
    return None


def check_arrays_order(pairs: "list[tuple[Step, Step]]", noise: float) -> "tuple[Step, str, list[str]] | None":
    """The first step in which some arrays depend on the order and others do not, with the difference and those arrays."""
    for step, other in pairs:
        move = np.abs(step.following.values - step.model.values)
        could_differ, differs = _compare(step, other, NOISE_DEVIATIONS * noise + MOVE_SHARE_MIN * move)
        keys = step.model.list_keys()
        mixed = [key for key, _ in step.model.layout if could_differ[keys == key].any()]
        ordered = [key for key in mixed if 2 * differs[keys == key].sum() > could_differ[keys == key].sum()]
        if 0 < len(ordered) < len(mixed) and not _selects(step):
            return step, _describe(step, np.where(np.isin(keys, ordered), other.following.values, step.following.values)), ordered
    return None
