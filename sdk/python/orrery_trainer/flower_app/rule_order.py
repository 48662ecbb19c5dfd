"""The rule `order`: the ServerApp runs again on the same replies in another order, and must reach the same models."""
import re

import numpy as np

from .rule_aggregation import JUDGING_ERROR, SUBSET, find_fit, list_aggregates, measure_rounding, show_difference, stack
from .traffic import Step, Traffic

# An adaptive optimizer magnifies the rounding of single weights, so this share of them must differ.
DIFFERING_SHARE_MIN = 0.25
SPREAD_SHARE_MIN = 1e-3


class Reordered(Traffic):
    """Moves the first reply to the end. Reversing would leave symmetric weights where they are."""

    def arrange(self, replies: list) -> list:
        return replies[1:] + replies[:1]


def _differs(step: Step, other: Step, noise: float) -> bool:
    spread, rounding = np.ptp(stack(step.replies), axis=0), JUDGING_ERROR * measure_rounding(step)
    differs = np.abs(step.following.values - other.following.values) > rounding + SPREAD_SHARE_MIN * spread + 8 * noise
    return differs[spread > rounding].sum() > DIFFERING_SHARE_MIN * (spread > rounding).sum()


def _is_sequential(step: Step) -> bool:
    """Whether the strategy selects replies, where the order breaks ties, or mixes one after another into the model."""
    if re.search("krum|bulyan", step.method, re.IGNORECASE) or find_fit(step, list_aggregates(SUBSET, step.replies)):
        return True
    shares = np.arange(1, 200)[:, None] / 200
    mixed = step.model.values
    for reply in step.replies:
        mixed = (1 - shares) * mixed + shares * reply.values
    return find_fit(step, mixed)


def check_order(pairs: "list[tuple[Step, Step]]", noise: float) -> "tuple[Step, str | None] | None":
    """The first step that depends on the order, with the difference in words unless the strategy is sequential."""
    for step, other in pairs:
        if len(step.replies) > 1 and _differs(step, other, noise):
            words = show_difference(step, other.following.values)[1]
            words += f", which the same {len(step.replies)} replies give if the first comes last"
            return step, None if _is_sequential(step) else words
    return None
