"""A linear model on a site's own rows. Its arrays have two types, and names that are not in order."""
import numpy as np


def first():
    weight = np.linspace(-1, 1, 6, dtype=np.float32).reshape(2, 3)
    return {"weight": weight, "bias": np.ones(3), "norm.running_var": np.ones(2, np.float32)}


def rows(context):
    assert context.node_config["num-partitions"] == 3
    table = np.loadtxt(f"{context.node_config['data-path']}/rows.txt")
    return table[:, :2], table[:, 2:] + context.node_config["partition-id"]


def loss(weight, bias, x, y):
    return float(np.square(x @ weight + bias - y).mean())


def descend(weight, bias, x, y, rate, epochs):
    for _ in range(epochs):
        error = (x @ weight + bias - y) / len(x)
        weight -= rate * x.T @ error
        bias -= rate * error.sum(0)
