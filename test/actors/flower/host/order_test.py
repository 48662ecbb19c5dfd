"""Which dependence on the order of replies is a bug, and which is that of a sequential strategy."""
import sys
import unittest
from typing import Callable

import numpy as np
from driver import SDK

sys.path.insert(0, str(SDK))
from orrery_trainer.flower_app.rule_order import Reordered, check_order
from orrery_trainer.flower_app.traffic import Batch, Model, Reply, Step

SIZES = [13, 29, 47, 71]
FIRST, *UPDATES = np.random.RandomState(0).normal(size=(1 + len(SIZES), 40))
REPLIES = [Reply(node, FIRST + 0.1 * update, {}, False) for node, update in enumerate(UPDATES)]


def make_model(values: np.ndarray) -> Model:
    return Model((("0", values.shape),), values.astype(np.float32).astype(float), float(np.finfo(np.float32).eps), 0)


def find_breach(aggregate: Callable) -> "str | None":
    batches = [Batch(1, frozenset(), True, replies=REPLIES)]
    orders = REPLIES, Reordered().arrange(REPLIES)
    pair = tuple(Step(make_model(FIRST), "", True, None, batches, make_model(aggregate(order))) for order in orders)
    return check_order([pair], 0)[1]


def mix(replies: "list[Reply]", shares: "list[float] | dict[int, float]") -> np.ndarray:
    model = FIRST
    for reply in replies:
        model = model + shares[reply.node] * (reply.values - model)
    return model


class Order(unittest.TestCase):
    def test_mixing_is_sequential_with_any_share_of_a_node(self) -> None:
        for shares in ([0.3] * 4, [1 / 3] * 4, [size / sum(SIZES) for size in SIZES]):
            with self.subTest(shares):
                self.assertIsNone(find_breach(lambda replies: mix(replies, shares)))

    def test_mixing_is_sequential_with_any_share_of_a_position(self) -> None:
        schedules = [
            lambda place, _: 0.6 / place,
            lambda place, _: 0.5 / place**0.5,
            lambda place, _: 0.7**place,
            lambda place, _: 0.1 * place,
            lambda place, size: size / sum(SIZES) / place,
        ]
        for index, share in enumerate(schedules):
            def aggregate(replies: "list[Reply]") -> np.ndarray:
                return mix(replies, {one.node: share(place, SIZES[one.node]) for place, one in enumerate(replies, 1)})

            with self.subTest(index):
                self.assertIsNone(find_breach(aggregate))

    def test_weights_by_arrival_are_a_bug_at_any_server_rate(self) -> None:
        for weights, rate in [(SIZES, 1), (SIZES, 0.5), (SIZES, 2), ([1, 1, 2, 4], 1)]:
            def aggregate(replies: "list[Reply]") -> np.ndarray:
                return FIRST + rate * np.average([one.values - FIRST for one in replies], axis=0, weights=weights)

            self.assertIn("if the first comes last", find_breach(aggregate))


if __name__ == "__main__":
    unittest.main()
