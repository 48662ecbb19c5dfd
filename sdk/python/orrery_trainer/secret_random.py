"""Random numbers for differential privacy. The generators of NumPy and PyTorch are not made to keep a secret."""
import hashlib

import numpy as np


class SecretRandom:
    """Stretches a secret from the worker's vault by SHAKE-256. Each purpose has a stream of its own."""

    def __init__(self, secret, purpose):
        self._prefix, self._draws = bytes.fromhex(secret) + purpose.encode(), 0

    def _words(self, count):
        self._draws += 1
        return np.frombuffer(hashlib.shake_256(self._prefix + self._draws.to_bytes(8, "little")).digest(8 * count), "<u8")

    def seed(self):
        return int(self._words(1)[0]) >> 32

    def uniform(self, count):
        """Multiples of 2^-53 in (0, 1]."""
        return ((self._words(count) >> np.uint64(11)) + 1.0) * 2.0 ** -53

    def poisson_sample(self, count, rate):
        """Takes each index below `count` independently."""
        return np.flatnonzero(self.uniform(count) <= rate)

    def normal(self, count):
        """Each is the sum of four Box-Muller draws, which fills the gaps of one, as in Opacus's secure mode."""
        total = np.zeros(count)
        for _ in range(4):
            total += np.sqrt(-2 * np.log(self.uniform(count))) * np.cos(2 * np.pi * self.uniform(count))
        return total / 2
