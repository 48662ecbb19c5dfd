"""Generated points inside and outside a ball, and boosters as Flower's records."""
import numpy as np
import xgboost
from flwr.app import ArrayRecord


def load_data(partition):
    points = np.random.default_rng(partition).normal(size=(80 + 20 * partition, 3))
    return xgboost.DMatrix(points, label=(points**2).sum(1) > 2.4)


def record_of(model: bytes) -> ArrayRecord:
    return ArrayRecord([np.frombuffer(model, dtype=np.uint8)])


def booster_of(arrays: ArrayRecord):
    """Gives None until there is a first tree."""
    model = bytearray(arrays["0"].numpy().tobytes()) if arrays else None
    return xgboost.Booster(model_file=model) if model else None
