"""Python's and Flower's values as bytes: a line of JSON, then the binary parts.

Pickle would not do. These bytes come from other nodes, so reading them must run no code, and members compare them.
"""
import collections
import json
import sys

import numpy as np
from flwr.app import Array, ArrayRecord, ConfigRecord, MetricRecord, RecordDict
from flwr.common import Parameters, bytes_to_ndarray, ndarray_to_bytes

FORMAT = 1
_MAPPINGS = (dict, collections.OrderedDict, collections.Counter, ArrayRecord, ConfigRecord, MetricRecord, RecordDict)
MAPPINGS = {kind.__name__: kind for kind in _MAPPINGS}
SEQUENCES = {kind.__name__: kind for kind in (list, tuple, set)}
FACTORIES = {kind.__name__: kind for kind in (int, float, list, dict, set)}


class NotData(TypeError):
    """Its text is the name of a type that has no form as bytes."""


def pack(value):
    parts = []
    tree = _tree(value, parts)
    line = json.dumps([FORMAT, tree, [len(part) for part in parts]], separators=(",", ":"))
    return b"".join([line.encode(), b"\n", *parts])


def unpack(packed):
    """Bytes behind the value are ignored."""
    line, _, body = bytes(packed).partition(b"\n")
    version, tree, sizes = json.loads(line)
    if version != FORMAT:
        raise ValueError(f"a kept state has format {version}, and this version of Orrery reads format {FORMAT}")
    if sum(sizes) > len(body) or min(sizes, default=0) < 0:
        raise ValueError("a kept state is damaged: its parts do not fit its length")
    return _value(tree, (body[end - size:end] for size, end in zip(sizes, np.cumsum(sizes))))


def _tree(value, parts):
    if value is None or type(value) in (bool, int, float, str):
        return value
    if isinstance(value, bytes):
        parts.append(value)
        return ["bytes"]
    tag, *members = _members(value)
    return [tag, *(_tree(member, parts) for member in members)]


def _members(value):
    kind, torch = type(value), sys.modules.get("torch")
    if kind in MAPPINGS.values():
        return kind.__name__, *value.items()
    if kind in SEQUENCES.values():
        return kind.__name__, *(sorted(value, key=repr) if kind is set else value)
    if kind is collections.defaultdict and value.default_factory in FACTORIES.values():
        return "defaultdict", value.default_factory.__name__, dict(value)
    if kind is collections.deque:
        return "deque", list(value), value.maxlen
    if isinstance(value, (np.ndarray, np.generic)) and not value.dtype.hasobject:
        return "ndarray" if isinstance(value, np.ndarray) else "scalar", ndarray_to_bytes(np.asarray(value))
    if torch is not None and kind is torch.Tensor:
        return "tensor", value.detach().cpu().numpy()
    if kind is Array:
        return "Array", value.dtype, tuple(value.shape), value.stype, value.data
    if kind is Parameters:
        return "Parameters", value.tensors, value.tensor_type
    raise NotData(kind.__name__)


def _tensor(array):
    import torch

    return torch.from_numpy(array)


MAKERS = {
    "defaultdict": lambda factory, items: collections.defaultdict(FACTORIES[factory], items),
    "deque": collections.deque,
    "ndarray": bytes_to_ndarray,
    "scalar": lambda data: bytes_to_ndarray(data)[()],
    "tensor": _tensor,
    "Array": Array,
    "Parameters": Parameters,
}


def _value(tree, parts):
    if not isinstance(tree, list):
        return tree
    tag, members = tree[0], [_value(member, parts) for member in tree[1:]]
    if tag == "bytes":
        return next(parts)
    if tag in MAPPINGS:
        return MAPPINGS[tag](collections.OrderedDict(members))
    return SEQUENCES[tag](members) if tag in SEQUENCES else MAKERS[tag](*members)
