"""The rows of jobs, which Orrery sends once. It also says which to drop, and so bounds their memory."""
import ctypes
import mmap
import os
import sys
import weakref

import numpy as np

from .job import read_texts

# Below this size a copy costs less than a mapping, and needs no file descriptor.
MAPPED_BYTES_MIN = 1024 * 1024
MFD_CLOEXEC = 1


def read_tensor(listed, arrays):
    """A copy, so that a function may keep or change the tensor, although the next request reuses this memory."""
    return np.array(arrays[listed["$tensor"]], np.int64 if listed["isInteger"] else np.float32).reshape(listed["shape"])


class KeptRows:
    """Every job gets rows of its own, so that no change of them reaches a later job."""

    def __init__(self):
        self._copiers = {}

    def take(self, head, arrays):
        """The `x` and `y` of a request `job`, as far as it has them."""
        for dropped in head.get("dropsRows", ()):
            self._copiers.pop(dropped, None)
        if head["rows"] is None:
            return {}
        name = head.get("rowsName")
        if head["rows"]["x"]["$tensor"] in arrays:
            rows = {key: read_tensor(listed, arrays) for key, listed in head["rows"].items() if listed is not None}
            if head["data"].get("isText"):
                rows["x"] = read_texts(rows["x"], arrays.get("text", np.zeros(0, np.uint8)))
            if name is None:
                return rows
            self._copiers[name] = {key: _make_copier(values) for key, values in rows.items()}
        return {key: copy() for key, copy in self._copiers[name].items()}


def _make_copier(values):
    if isinstance(values, list) or values.nbytes < MAPPED_BYTES_MIN or sys.platform != "linux":
        return values.copy
    try:
        return _MemoryFile(values).map
    except OSError:  # A limit on files or descriptors is no reason to fail a job.
        return values.copy


def _create_memory_file():
    """Portable builds of Python lack `os.memfd_create`, although the C library has it."""
    create = getattr(ctypes.CDLL(None), "memfd_create", None)
    if create is None or (descriptor := create(b"orrery-rows", MFD_CLOEXEC)) < 0:
        raise OSError("no file in memory")
    return descriptor


class _MemoryFile:
    """An array in a file without a name. A copy-on-write mapping costs only as much as the pages that a job touches."""

    def __init__(self, array):
        self._shape, self._dtype, self._size = array.shape, array.dtype, array.nbytes
        self._descriptor = _create_memory_file()
        weakref.finalize(self, os.close, self._descriptor)
        rest = array.reshape(-1).view(np.uint8)
        while len(rest) > 0:
            rest = rest[os.write(self._descriptor, rest):]

    def map(self):
        mapping = mmap.mmap(self._descriptor, self._size, access=mmap.ACCESS_COPY, trackfd=False)
        return np.frombuffer(mapping, self._dtype).reshape(self._shape)
