"""Loads a file of array_model.py in a fresh process, and prints its loss on the held-out rows and the refusals."""
import json
import sys

import numpy as np
from orrery_trainer import TrainedModel

from array_model import initialize, score


def load(scale):
    try:
        return model.load_into(initialize(scale=scale)), "accepted"
    except ValueError as error:
        return TrainedModel(sys.argv[1], other_base=True).load_into(initialize(scale=scale)), str(error)


model, rows = TrainedModel(sys.argv[1]), np.load("rows.npz")
weights, on_right_base = load(0.5)
loss = score(weights, model.encode(rows["x_test"]), rows["y_test"])[0]["loss"]
print(json.dumps({"loss": loss, "onRightBase": on_right_base, "onOtherBase": load(0.51)[1]}))
