"""A trainer for softmax regression with label smoothing, which reports a metric of its own."""
import numpy as np
from orrery_trainer import serve


def initialize(job):
    return {"weight": np.zeros((job.classes, job.inputs))}


def log_probabilities(w, x):
    scores = x.reshape(len(x), -1) @ w["weight"].T
    return scores - np.logaddexp.reduce(scores, axis=1, keepdims=True)


def evaluate(w, job):
    logs = log_probabilities(w, job.x)[np.arange(len(job.y)), job.y]
    return {"loss": -logs.mean(), "confidence": np.exp(logs).mean()}


def train(w, job):
    smoothing = job.config["smoothing"]
    for x, y in job.batches():
        targets = (1 - smoothing) * np.eye(job.classes)[y] + smoothing / job.classes
        error = (np.exp(log_probabilities(w, x)) - targets) / len(y)
        job.step(w, {"weight": error.T @ x.reshape(len(x), -1)})
    return w, evaluate(w, job)


serve(initialize, train, evaluate)
