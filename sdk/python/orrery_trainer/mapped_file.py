"""The shared file of requests as memory, so that a trainer reads and changes its weights without a copy."""
import ctypes
import mmap
import os
import sys
import weakref

import numpy as np

MREMAP_MAYMOVE, MREMAP_FIXED = 1, 2
MAP_FAILED = ctypes.c_void_p(-1).value


class MappedFile:
    """Lends the file as an array that behaves like a copy. Linux only.

    The next request would overwrite a part that the user keeps, and a forked process would share its changes. In both
    cases the array gets private memory, and the file is not lent again.
    """

    def __init__(self, path):
        self._path = path
        self._is_usable = sys.platform == "linux"
        self._mapping, self._lent = None, lambda: None
        if self._is_usable:
            os.register_at_fork(before=self.take_back)

    def lend(self, size):
        """The first `size` bytes of the file, or None if the caller must read them."""
        if not self._is_usable:
            return None
        if self._mapping is None or len(self._mapping) < size:
            try:
                with open(self._path, "r+b") as file:
                    self._mapping = mmap.mmap(file.fileno(), size, mmap.MAP_SHARED | getattr(mmap, "MAP_POPULATE", 0))
            except (OSError, ValueError):
                return None
        body = np.frombuffer(self._mapping, np.uint8, size)
        self._lent = weakref.ref(body)  # Every view keeps this array alive.
        return body

    def begins_with(self, parts):
        """Whether these buffers are the very memory of the file, from its start and without gaps."""
        body = self._lent()
        if body is None:
            return False
        offset = 0
        for part in parts:
            if _address_of(part) != _address_of(body) + offset:
                return False
            offset += part.nbytes
        return offset <= body.nbytes

    def take_back(self):
        """Separates the lent array from the file, if it is still in use."""
        body = self._lent()
        if body is not None:
            _make_private(_address_of(body), body.nbytes)
            self._is_usable, self._mapping, self._lent = False, None, lambda: None


def _address_of(buffer):
    return np.asarray(buffer).__array_interface__["data"][0]


def _make_private(address, size):
    """Replaces mapped pages by a private copy at the same address."""
    libc = ctypes.CDLL(None)
    pointer, length, integer = ctypes.c_void_p, ctypes.c_size_t, ctypes.c_int
    libc.mmap.argtypes = pointer, length, integer, integer, integer, ctypes.c_long
    libc.mremap.argtypes = pointer, length, length, integer, pointer
    libc.mmap.restype = libc.mremap.restype = pointer

    copy = libc.mmap(None, size, mmap.PROT_READ | mmap.PROT_WRITE, mmap.MAP_PRIVATE | mmap.MAP_ANONYMOUS, -1, 0)
    if copy != MAP_FAILED:
        ctypes.memmove(copy, address, size)
    if copy == MAP_FAILED or libc.mremap(copy, size, size, MREMAP_MAYMOVE | MREMAP_FIXED, address) != address:
        raise MemoryError(f"no memory for a copy of a request of {size} bytes")
