"""Flower's arrays, which have an order and types, as Orrery's float32 vector in name order."""
import contextlib
import sys
from unittest.mock import patch

import numpy as np
from flwr.app import Array, ArrayRecord

from .flower_code import unsupported
from .job import split
from .ties import find_views
from .torch_state import EXACT_INTEGER_MAX

STATISTICS = {"running_mean": "statistic", "running_var": "variance"}


def to_record(arrays):
    return ArrayRecord({key: Array(np.asarray(array)) for key, array in arrays.items()})


def from_record(record):
    return {key: array.numpy() for key, array in record.items()}


def numbered(arrays):
    return {str(place): array for place, array in enumerate(arrays)}


class Layout:
    """`plan["arrays"]` has the key in Flower, the name in Orrery and the type of each array, in Flower's order.

    `plan["ties"]` has the source of each tied array. Flower's code gets such an array under each of its keys.
    """

    def __init__(self, plan, head):
        self._tensors = head["tensors"]
        names = {tensor["name"] for tensor in self._tensors}
        self._rows = [(key, name if name in names else plan["ties"][name], dtype) for key, name, dtype in plan["arrays"]]

    def arrays(self, vector):
        named = split(vector, self._tensors)
        return {key: _typed(named[name], np.dtype(dtype)) for key, name, dtype in self._rows}

    def parts(self, arrays, who):
        """The parts of a vector, from arrays by key or by number."""
        keys = [key for key, _, _ in self._rows]
        if len(arrays) != len(keys):
            raise unsupported(f"{who} returned {len(arrays)} arrays, and the model has {len(keys)}")
        if set(arrays) != set(keys) and list(arrays) == list(numbered(keys)):
            arrays = dict(zip(keys, arrays.values()))
        if missing := [key for key in keys if key not in arrays]:
            raise ValueError(f"{who} returned no array {missing[0]!r}, which the model has")
        # Of tied arrays the last counts, as in load_state_dict.
        named = {name: arrays[key] for key, name, _ in self._rows}
        return [floats(tensor["name"], named[tensor["name"]], tuple(tensor["shape"])) for tensor in self._tensors]

    def refuse_fractions(self, vector, parts):
        """First weights such as np.array([0, 0]) are integers by accident, and a merge would round what they learn."""
        given = split(vector, self._tensors)
        integers = {name for _, name, dtype in self._rows if np.dtype(dtype).kind != "f"}
        for name, part in zip(given, parts):
            if name in integers and np.mod(part, 1).any() and not np.mod(given[name], 1).any():
                raise ValueError(f"array {name} began as integers, and the client returned fractions: make its first values floats")


def _typed(array, dtype):
    """A strategy's mean of integers may have a fraction. Flower then gives it as float64."""
    typed = array.astype(dtype, copy=False)
    return typed if dtype.kind == "f" or np.array_equal(typed, array) else array.astype(np.float64)


def floats(name, array, shape):
    if array.shape != shape:
        raise unsupported(f"array {name} has changed its shape from {shape} to {array.shape}, which Orrery cannot merge")
    if array.dtype.kind not in "fiub" or array.size == 0:
        raise unsupported(f"array {name} has {array.size} values of type {array.dtype}: Orrery needs real numbers")
    values = np.ascontiguousarray(array, "<f4").reshape(-1)
    if array.dtype.kind != "f" and np.abs(values).max() >= EXACT_INTEGER_MAX:
        raise unsupported(f"array {name} has integers from 2**24, which float32 would round: keep it out of the arrays")
    return values.data


def marks_of(name, array, names, asked):
    """PyTorch's names tell the tensors of batch normalisation."""
    layer, dot, attribute = name.rpartition(".")
    marks = {"normalisation": True} if f"{layer}{dot}running_var" in names else {}
    is_integer = array.dtype.kind != "f" or attribute == "num_batches_tracked"
    kind = "counter" if is_integer else STATISTICS.get(attribute)
    if attribute in STATISTICS and not asked["isPrivate"]:  # Noise would grow with the range.
        marks["wide"] = 2 ** 20 if asked["getsEach"] else 16  # So does the rounding of a sum of integers.
    return {**marks, "kind": kind} if kind else marks


@contextlib.contextmanager
def watching_state_dicts(seen):
    """Adds to `seen` what PyTorch modules give as `state_dict()`. A list of arrays has lost their names."""
    torch = sys.modules.get("torch")
    if torch is None:
        yield
        return
    original = torch.nn.Module.state_dict

    def state_dict(module, *arguments, **options):
        state = original(module, *arguments, **options)
        if not arguments and "destination" not in options and all(map(torch.is_tensor, state.values())):
            seen.append(state)
        return state

    with patch.object(torch.nn.Module, "state_dict", state_dict):
        yield


def _find_state(arrays, state_dicts):
    """The first state dictionary with the values of these arrays; an empty one if there is none."""
    for state in state_dicts:
        pairs = zip(state.values(), arrays.values())
        if len(state) == len(arrays) and all(np.array_equal(own.detach().cpu().double().numpy(), array) for own, array in pairs):
            return state
    return {}


def names_of(arrays, state_dicts):
    """Numbered arrays get the names of a state dictionary with the same values, or numbers that sort in their order."""
    if list(arrays) != list(numbered(arrays)):
        return list(arrays)
    return list(_find_state(arrays, state_dicts)) or [f"{place:04}" for place in range(len(arrays))]


def ties_of(named, state_dicts):
    """Maps the name of each array that is the very tensor of an earlier one to the name of that."""
    state = _find_state(named, [state for state in state_dicts if list(state) == list(named)])
    return {view: source for view, source in find_views(state).items() if state[view].is_set_to(state[source])}
