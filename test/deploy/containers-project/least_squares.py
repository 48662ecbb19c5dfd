"""A user's trainer. It only adds and multiplies, so that every version of NumPy gives the same bits."""
import os
import time

import numpy as np
from orrery_trainer import serve


def initialize(job):
    return {"weight": np.zeros((job.classes, job.inputs)), "bias": np.zeros(job.classes)}


def outputs(model, job):
    return (job.x[:, None, :] * model["weight"]).sum(2) + model["bias"]


def errors(model, job):
    return outputs(model, job) - np.eye(job.classes)[job.y]


def evaluate(model, job):
    return {"loss": (errors(model, job) ** 2).mean(), "accuracy": (outputs(model, job).argmax(1) == job.y).mean()}


def train(model, job):
    # The test holds a device in round 3, so that its kill always hits a running training.
    while job.round == 3 and os.path.exists("/data/hold"):
        open("/data/held", "w").close()
        time.sleep(0.1)
    error = errors(model, job) / len(job.y)
    job.step(model, {"weight": (error[:, :, None] * job.x[:, None, :]).sum(0), "bias": error.sum(0)})
    return model, evaluate(model, job)


serve(initialize, train, evaluate)
