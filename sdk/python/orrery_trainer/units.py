"""Finds a column in another unit than the model's. src/ml/data/table/scale-check.ts has the reason for each limit."""
import math

import numpy as np

VALUES_MIN = 10
OUTLIER_SHARE = 0.1
KEPT_DEVIATION_SHARE = 0.85
FAR_IN_DEVIATIONS = 10
LARGE_FACTOR_MIN = 8
SMALL_FACTOR_MIN, SMALL_FACTOR_MAX = 2, 3
SMALL_FACTOR_VALUES_MIN = 20
SMALL_FACTOR_SHIFT_MIN = 2
FACTOR_MISMATCH_MAX = 1.3
COUNT_MAX = 10


def _is_multiplied(numbers, mean, deviation):
    shift = abs(numbers.mean() - mean) / deviation
    mean_factor = abs(numbers.mean() / mean) if mean else math.inf
    spread_factor = numbers.std() / KEPT_DEVIATION_SHARE / deviation
    if spread_factor > LARGE_FACTOR_MIN:
        return True
    if spread_factor == 0:
        return False
    if max(mean_factor, spread_factor) < 1 / LARGE_FACTOR_MIN:
        return shift > 1

    is_small_factor = mean_factor > SMALL_FACTOR_MIN or 1 / SMALL_FACTOR_MAX < mean_factor < 1 / SMALL_FACTOR_MIN
    is_matched = 1 / FACTOR_MISMATCH_MAX < mean_factor / spread_factor < FACTOR_MISMATCH_MAX
    return is_small_factor and is_matched and len(numbers) >= SMALL_FACTOR_VALUES_MIN and shift > SMALL_FACTOR_SHIFT_MIN


def find_other_unit(values, mean, deviation):
    """The median of values that evidently have another unit than this scale, or else None."""
    numbers = np.sort(values[np.isfinite(values)])
    if len(numbers) >= VALUES_MIN:
        moved = math.ceil(OUTLIER_SHARE * len(numbers))
        numbers = np.clip(numbers, numbers[moved], numbers[-1 - moved])
    is_count = deviation < 2 and np.all((numbers == np.round(numbers)) & (np.abs(numbers) <= COUNT_MAX))
    if len(numbers) < 2 or is_count:
        return None

    are_most_far = np.mean(np.abs(numbers - mean) > FAR_IN_DEVIATIONS * deviation) > 0.5
    is_other = are_most_far or (len(numbers) >= VALUES_MIN and _is_multiplied(numbers, mean, deviation))
    return numbers[len(numbers) // 2] if is_other else None


def require_same_unit(name, values, mean, deviation):
    """A scale of 0 and 1 stands for an unknown one, and a model ignores a column whose deviation is 0."""
    if deviation == 0 or (mean, deviation) == (0, 1):
        return
    if (median := find_other_unit(values, mean, deviation)) is not None:
        raise ValueError(
            f"column {name!r} seems to have another unit or scale: its median is {median:.3g}, and the model learned "
            f"from the mean {mean:.3g} and the deviation {deviation:.3g}. Convert it, or say with "
            f"TrainedModel(path, same_unit=[{name!r}]) that the unit is right"
        )
