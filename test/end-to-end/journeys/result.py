"""A softmax regression as a trainer, which fails in a folder with the file `broken`. With arguments, it scores a model."""
import json
import os
import sys

import numpy as np


def initialize(job):
    return {"weight": np.zeros((job.classes, job.inputs)), "bias": np.zeros(job.classes)}


def probabilities(weights, x):
    odds = np.exp(x @ weights["weight"].T + weights["bias"])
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
        job.step(weights, {"weight": miss.T @ x / len(y), "bias": miss.mean(0)})
    return weights, evaluate(weights, job)


def score(model, *tables):
    import pandas as pd
    from sklearn.dummy import DummyClassifier
    from sklearn.metrics import accuracy_score, log_loss, recall_score

    with open(model, "rb") as file:
        header = json.loads(file.read(int.from_bytes(file.read(8), "little")))
        body = file.read()
    weights = {
        name: np.frombuffer(body[slice(*header[name]["data_offsets"])], "<f4").reshape(header[name]["shape"])
        for name in ("weight", "bias")
    }
    rows = pd.concat(map(pd.read_csv, tables))
    x, y = rows[["u", "v"]].to_numpy(), rows["kind"].map(["low", "high", "rare"].index)
    chances = probabilities(weights, x)
    return {
        "accuracy": accuracy_score(y, chances.argmax(1)),
        "loss": log_loss(y, chances),
        "trivial": DummyClassifier().fit(x, y).score(x, y),
        "recall": recall_score(y, chances.argmax(1), average=None).tolist(),
    }


if len(sys.argv) > 1:
    print(json.dumps(score(*sys.argv[1:])))
else:
    from orrery_trainer import serve

    serve(initialize, train, evaluate, predict=predict)
