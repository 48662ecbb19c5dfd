"""A model that moves towards each node's target, in the forms that Flower's strategies take."""
import json

import numpy as np


def first_model(subject: str) -> np.ndarray:
    return np.zeros(0, "uint8") if has_trees(subject) else np.zeros(3, "float32")


def has_trees(subject: str) -> bool:
    return subject.endswith(("FedXgbBagging", "FedXgbCyclic"))


def train(subject: str, model: np.ndarray, partition: int, config: dict) -> np.ndarray:
    if not has_trees(subject):
        trained = (model + partition + 1) / 2 + np.float32([0.1, 0.2, 0.3])
        mu = config.get("proximal_mu", config.get("proximal-mu", 0))
        return (trained + mu * model) / (1 + mu)

    # The part of XGBoost's JSON that Flower reads.
    counts = {"num_trees": "1", "num_parallel_tree": "1"}
    trees = {"gbtree_model_param": counts, "iteration_indptr": [0, 1], "trees": [{"id": 0}], "tree_info": [0]}
    return np.frombuffer(json.dumps({"learner": {"gradient_booster": {"model": trees}}}).encode(), "uint8")


def loss(model: np.ndarray) -> float:
    return float(np.square(model - 2.5).sum())
