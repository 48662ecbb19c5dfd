"""The shared file of requests as memory, so that a trainer reads and changes its weights without a copy."""
import ctypes
import mmap
import os
import sys
import threading
import weakref

import numpy as np

MAP_FIXED = 0x10


class MappedFile:
    """Lends the file as an array that behaves like a copy. Linux only.

    The next request would overwrite a part that the user keeps, and a forked process would share its changes. In both
    cases the array becomes copy-on-write and keeps the file. Later requests come in a new file, and are copied.
    """

    def __init__(self, path):
        self._path = path
        self._is_usable = sys.platform == "linux"
        self._mapping, self._lent = None, lambda: None
        self._is_kept = False
        self._renew_lock()
        if self._is_usable:
            os.register_at_fork(before=self._detach, after_in_child=self._renew_lock)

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

    def end_call(self):
        """Returns True if the array of this call still needs the file, which Orrery must then leave as it is."""
        self._detach()
        is_kept, self._is_kept = self._is_kept, False
        return is_kept

    def _detach(self):
        """Makes later changes of the lent array private, if it is still in use."""
        with self._lock:  # Any thread may fork.
            body = self._lent()
            if body is not None:
                _make_private(_address_of(body), body.nbytes, self._path)
                self._is_usable, self._is_kept = False, True
                self._mapping, self._lent = None, lambda: None

    def _renew_lock(self):
        self._lock = threading.Lock()


def _address_of(buffer):
    return np.asarray(buffer).__array_interface__["data"][0]


def _make_private(address, size, path):
    """Maps the file again at the same address, copy-on-write.

    This is one system call. Copying the pages first would lose what another thread writes meanwhile.
    """
    libc = ctypes.CDLL(None)
    libc.mmap.argtypes = ctypes.c_void_p, ctypes.c_size_t, ctypes.c_int, ctypes.c_int, ctypes.c_int, ctypes.c_long
    libc.mmap.restype = ctypes.c_void_p

    access = mmap.PROT_READ | mmap.PROT_WRITE
    with open(path, "rb") as file:
        if libc.mmap(address, size, access, mmap.MAP_PRIVATE | MAP_FIXED, file.fileno(), 0) != address:
            raise MemoryError(f"no memory for a copy of a request of {size} bytes")
