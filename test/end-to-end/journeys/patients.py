"""Scores a saved softmax model on a table, from the model's file alone. The arguments are the model and the table."""
import json
import sys

import numpy as np
import pandas as pd
from scipy.special import log_softmax
from sklearn.metrics import accuracy_score

with open(sys.argv[1], "rb") as file:
    header = json.loads(file.read(int.from_bytes(file.read(8), "little")))
    body = file.read()
encoding = json.loads(header.pop("__metadata__")["orrery.encoding"])
bias, weight = (
    np.frombuffer(body[slice(*tensor["data_offsets"])], "<f4").reshape(tensor["shape"])
    for _, tensor in sorted(header.items())
)

rows = pd.read_csv(sys.argv[2])
x = (rows.drop(columns="stage").to_numpy() - encoding["features"]["means"]) / encoding["features"]["deviations"]
y = rows["stage"].map(encoding["outputs"].index)
# The log_loss of scikit-learn clips tiny chances, and so understates the loss of a ruined model.
log_chances = log_softmax(x @ weight.T + bias, axis=1)
loss = -log_chances[np.arange(len(y)), y].mean()
print(json.dumps({"accuracy": accuracy_score(y, log_chances.argmax(1)), "loss": loss}))
