"""The rule `aggregation` for a server that adds noise: with fewer replies each counts more, so the noise must grow.

The noise of a step is what the model and the replies do not explain. The ServerApp runs again on shifted replies: that
leaves true noise as it is, and shows how far the replies can move the model (the *gain*), with any clipping.
"""
import math
from typing import NamedTuple

import numpy as np
from flwr.app import Array, Message

from .rule_aggregation import JUDGING_ERROR, measure_rounding, project, stack
from .traffic import Step, Traffic, read_floats

SHIFT = 100.0
FREEDOM_MIN = 3  # The degrees of freedom that an estimate of the noise needs.
# Sound noise looks too small with a chance below e^-14, about one in a million.
SURPRISE_MIN = 14
MARGIN = 0.95  # This share of the expected noise is enough.
UNEXPLAINED_SHARE_MIN = 0.01  # Of the noise, if each array is explained on its own.


class Shifted(Traffic):
    """Adds the same large vector to all replies of a step."""

    def note_pull(self, replies: "list[Message]", now_us: int) -> None:
        records = [record for reply in replies if reply.has_content() for record in reply.content.array_records.values()]
        for record in records:
            generator = np.random.Generator(np.random.PCG64(len(self.steps)))
            for key, view in read_floats({key: array.data for key, array in record.items()}).items():
                shifted = view + SHIFT * (2 * generator.integers(2, size=view.shape, dtype=np.int8) - 1)
                record[key].data = Array(np.asarray(shifted, view.dtype)).data
        super().note_pull(replies, now_us)


class _Measurement(NamedTuple):
    share: float  # Of the expected noise.
    freedom: int
    expected: float
    step: Step


def _measure_noise(step: Step, places: "np.ndarray | slice" = slice(None)) -> "tuple[float, int]":
    """The standard deviation among the sampled weights at `places`, and its degrees of freedom."""
    rows, following = np.array([step.model.values, *stack(step.replies)])[:, places], step.following.values[places]
    rest = following - project(following, rows)[0]
    freedom = max(0, rest.size - np.linalg.matrix_rank(rows, 1e-7 * np.linalg.norm(rows, 2)))
    return math.sqrt(rest @ rest / max(1, freedom)), int(freedom)


def _is_explained_by_array(step: Step) -> bool:
    """Whether the noise only seems so, because arrays are combined differently, such as a head that is taken from one reply."""
    keys = step.model.list_keys()
    noises = [_measure_noise(step, keys == key) for key, _ in step.model.layout]
    measured = [noise for noise, freedom in noises if freedom >= FREEDOM_MIN]
    return bool(measured) and max(measured) < UNEXPLAINED_SHARE_MIN * _measure_noise(step)[0]


def _measure_gain(step: Step, shifted: Step) -> "float | None":
    """None if the shift has changed what seemed to be noise, as it does for a median or an adaptive optimizer."""
    shift = shifted.replies[0].values - step.replies[0].values
    change = shifted.following.values - step.following.values
    rows = np.array([shift, shifted.model.values, step.model.values, *stack(step.replies)])
    explained, (gain, *_) = project(change, rows)
    is_noise = np.std(change - explained) < 0.02 * _measure_noise(step)[0]
    return abs(float(gain)) if is_noise and change.size > len(rows) else None


def _measure_surprise(ratio: float, freedom: int, other_freedom: int) -> float:
    """The log-likelihood ratio against two samples having one variance, for the ratio of their variances."""
    both = freedom + other_freedom
    return (both * math.log((freedom * ratio + other_freedom) / both) - freedom * math.log(max(ratio, 1e-30))) / 2


def learn_noise(pairs: "list[tuple[Step, Step]]") -> "dict | None":
    """The noise, if all steps have the same."""
    if len({len(step.batches[-1].replies) for step, _ in pairs}) != 1:
        return None
    noises, gains = [_measure_noise(step) for step, _ in pairs], [_measure_gain(*pair) for pair in pairs]
    if not all(gains) or min(freedom for _, freedom in noises) < FREEDOM_MIN:
        return None
    if any(_is_explained_by_array(step) for step, _ in pairs):
        return None
    samples = sum(freedom for _, freedom in noises)
    scale = math.sqrt(sum(noise**2 * freedom for noise, freedom in noises) / samples)
    if scale < JUDGING_ERROR * measure_rounding(pairs[0][0]).mean() or min(gains) < 0.8 * max(gains):
        return None
    if any(_measure_surprise((noise / scale) ** 2, freedom, samples) > SURPRISE_MIN / 2 for noise, freedom in noises):
        return None
    return {"scale": float(f"{scale:.3g}"), "gain": float(f"{max(gains):.3g}"), "samples": samples}


def check_noise(law: dict, usual: int, pairs: "list[tuple[Step, Step]]") -> "tuple[Step, str] | None":
    """Judges the steps that have fewer than the `usual` replies, singly and then together, and names the worst."""
    measured = []
    for step, shifted in pairs:
        noise, freedom = _measure_noise(step)
        gain = law["gain"] if noise < 0.01 * law["scale"] else _measure_gain(step, shifted)
        count = len({reply.node for reply in step.replies})
        if gain and freedom > 0 and count < usual:
            expected = law["scale"] * min(1, gain / law["gain"]) * usual / count
            measured.append(_Measurement(noise / expected, freedom, expected, step))

    for group in [*([one] for one in measured), measured] if measured else []:
        freedom = sum(one.freedom for one in group)
        ratio = sum((one.share / MARGIN) ** 2 * one.freedom for one in group) / freedom
        if ratio < 1 and _measure_surprise(ratio, freedom, law["samples"]) > SURPRISE_MIN:
            share, _, expected, step = min(group, key=lambda one: one.share)
            return step, (
                f"the noise has the scale {share * expected:.3g}, expected {expected:.3g}\nit was {law['scale']:g} for "
                f"{usual} replies; with {len(step.replies)}, each counts more, and is protected less"
            )
    return None
