"""A trainer that does not ship: one step of ridge regression on one-hot classes, over the whole shard.

It notes its start in HOME, and keeps there the rows of each shard that it trains on.
"""
from pathlib import Path

with open(Path.home() / "marker", "a") as marker:
    print("first version", file=marker)

from orrery_trainer import serve
import numpy as np


def initialize(job):
    return {"weight": np.zeros((job.classes, job.inputs)), "bias": np.zeros(job.classes)}


def errors_of(w, job):
    return job.x @ w["weight"].T + w["bias"] - np.eye(job.classes)[job.y]


def evaluate(w, job):
    errors = errors_of(w, job)
    predicted = (errors + np.eye(job.classes)[job.y]).argmax(1)
    return {"loss": (errors**2).mean(), "accuracy": (predicted == job.y).mean()}


def train(w, job):
    np.save(Path.home() / f"shard-{job.worker}.npy", job.x)
    errors = errors_of(w, job)
    w["weight"] -= job.rate * (errors.T @ job.x / len(errors) + 0.1 * w["weight"])
    w["bias"] -= job.rate * errors.mean(0)
    return w, evaluate(w, job)


serve(initialize, train, evaluate)
