from orrery_trainer import serve
import numpy as np

def initialize(job):
    return {"weight": np.zeros((job.classes, job.inputs)), "bias": np.zeros(job.classes)}

def log_probabilities(w, x):
    scores = x.reshape(len(x), -1) @ w["weight"].T + w["bias"]
    return scores - np.logaddexp.reduce(scores, axis=1, keepdims=True)

def evaluate(w, job):
    logs = log_probabilities(w, job.x)
    return {"loss": -logs[np.arange(len(logs)), job.y].mean(), "accuracy": (logs.argmax(1) == job.y).mean()}

def train(w, job):
    for x, y in job.batches():
        error = (np.exp(log_probabilities(w, x)) - np.eye(job.classes)[y]) / len(y)
        job.step(w, {"weight": error.T @ x.reshape(len(x), -1), "bias": error.sum(0)})
    return w, evaluate(w, job)
serve(initialize, train, evaluate, predict=lambda w, job: log_probabilities(w, job.x))
