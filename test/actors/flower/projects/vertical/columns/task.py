"""One generated table, whose columns are divided among the nodes."""
import numpy as np

TABLE = np.random.default_rng(1).normal(size=(60, 12))
LABELS = (TABLE @ np.linspace(-1, 1, 12) > 0).astype(float)


def columns_of(node_config):
    return TABLE[:, node_config["partition-id"] :: node_config["num-partitions"]]
