"""A softmax regression as a trainer, which fails in a folder with the file `broken`."""
import os

import numpy as np
from orrery_trainer import serve


def initialize(job):
    return {"0.weight": np.zeros((job.classes, job.inputs)), "0.bias": np.zeros(job.classes)}


def probabilities(weights, x):
    odds = np.exp(x @ weights["0.weight"].T + weights["0.bias"])
    return odds / odds.sum(1, keepdims=True)


def predict(weights, job):
    return np.log(probabilities(weights, job.x))


def evaluate(weights, job):
    logs = predict(weights, job)
    return {"loss": float(-logs[np.arange(len(job.y)), job.y].mean()), "accuracy": float((logs.argmax(1) == job.y).mean())}


def train(weights, job):
    if os.path.exists("broken"):
        raise RuntimeError("out of memory")
    for x, y in job.batches():
        miss = probabilities(weights, x) - np.eye(job.classes)[y]
        job.step(weights, {"0.weight": miss.T @ x / len(y), "0.bias": miss.mean(0)})
    return weights, evaluate(weights, job)


serve(initialize, train, evaluate, predict=predict)
