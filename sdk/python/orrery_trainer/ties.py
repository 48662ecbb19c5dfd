"""Finds tied tensors: those of a PyTorch module that share memory, such as an embedding and an output layer.

One of them, the source, holds all values. The others are its views, which neither travel nor are saved.
"""
from typing import NamedTuple


class _Extent(NamedTuple):
    """The memory from the first value of a tensor to the end of its last, in bytes."""

    device: str
    begin: int
    end: int


def _extent_of(tensor):
    last = sum((size - 1) * stride for size, stride in zip(tensor.shape, tensor.stride()))
    return _Extent(str(tensor.device), tensor.data_ptr(), tensor.data_ptr() + (last + 1) * tensor.element_size())


def is_compact(tensor):
    """Whether the values fill their memory, in any order of the axes."""
    return tensor.permute(sorted(range(tensor.dim()), key=lambda axis: -tensor.stride(axis))).is_contiguous()


def find_views(tensors):
    """Maps the name of each tensor whose values all lie in another to the name of that one. Of equal ones, the first is the source."""
    # Tensors without memory of their own, as on the device meta, all have the address 0.
    extents = {name: _extent_of(tensor) for name, tensor in tensors.items() if tensor.data_ptr() != 0}

    def holds(source, name):
        is_inside = extents[name].device == extents[source].device and extents[name].end <= extents[source].end
        outer, inner = tensors[source], tensors[name]
        return is_inside and outer.dtype == inner.dtype and (outer is inner or is_compact(outer))

    views, source = {}, None
    for name in sorted(extents, key=lambda name: (extents[name].device, extents[name].begin, -extents[name].end)):
        if source is not None and holds(source, name):
            views[name] = source
        else:
            source = name
    return views
