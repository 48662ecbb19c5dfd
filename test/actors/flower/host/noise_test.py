"""Which part of a step is noise, and which only comes from arrays that are combined differently."""
import sys
import unittest
from typing import Callable

import numpy as np
from driver import SDK

sys.path.insert(0, str(SDK))
from orrery_trainer.flower_app.rule_noise import SHIFT, learn_noise
from orrery_trainer.flower_app.traffic import Batch, Model, Reply, Step

BODY_SIZE = 200
HEAD_SIZES = [4, 50]  # Four replies can explain any head of four weights.


def make_model(values: np.ndarray) -> Model:
    layout = (("body", (BODY_SIZE,)), ("head", (values.size - BODY_SIZE,)))
    return Model(layout, values.astype(np.float32).astype(float), float(np.finfo(np.float32).eps), 0)


def learn(head_size: int, aggregate: Callable) -> "dict | None":
    """`aggregate` gets the replies, one in each row, and standard normal noise."""
    first, noise, signs, *updates = np.random.RandomState(0).normal(size=(7, BODY_SIZE + head_size))

    def make_step(shift: float) -> Step:
        rows = first + np.array(updates) + shift * np.sign(signs)
        replies = [Reply(node, row, {}, False) for node, row in enumerate(rows)]
        batches = [Batch(1, frozenset(), True, replies=replies)]
        return Step(make_model(first), "", True, None, batches, make_model(aggregate(rows, noise)))

    return learn_noise([(make_step(0), make_step(SHIFT))])


class Noise(unittest.TestCase):
    def test_a_head_of_one_reply_is_no_noise(self) -> None:
        for size in HEAD_SIZES:
            with self.subTest(size):
                self.assertIsNone(learn(size, lambda rows, _: np.r_[rows.mean(axis=0)[:BODY_SIZE], rows[0, BODY_SIZE:]]))

    def test_noise_in_all_arrays_is_learned(self) -> None:
        for size in HEAD_SIZES:
            with self.subTest(size):
                self.assertAlmostEqual(learn(size, lambda rows, noise: rows.mean(axis=0) + 0.2 * noise)["scale"], 0.2, delta=0.02)

    def test_noise_in_one_array_is_learned(self) -> None:
        self.assertIsNotNone(learn(50, lambda rows, noise: rows.mean(axis=0) + np.r_[np.zeros(BODY_SIZE), noise[BODY_SIZE:]]))


if __name__ == "__main__":
    unittest.main()
