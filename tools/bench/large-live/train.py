"""A trainer that costs almost nothing, so that moving its weights is what shows. `n` of its settings is their number."""
import numpy as np
from orrery_trainer import serve


def initialize(job):
    return {"w": np.zeros(int(job.config["n"]), np.float32)}


def train(weights, job):
    return {"w": weights["w"] + np.float32(0.001 * (1 + job.seed % 7))}, {"loss": 1.0}


def evaluate(weights, job):
    return {"loss": 1.0, "accuracy": 0.5}


serve(initialize, train, evaluate)
