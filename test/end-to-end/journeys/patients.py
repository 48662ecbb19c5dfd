"""Scores a saved softmax model on a table, from the model's file alone. The arguments are the model and the table."""
import csv
import json
import sys

import numpy as np

with open(sys.argv[1], "rb") as file:
    header = json.loads(file.read(int.from_bytes(file.read(8), "little")))
    body = file.read()
encoding = json.loads(header.pop("__metadata__")["orrery.encoding"])
bias, weight = (
    np.frombuffer(body[slice(*tensor["data_offsets"])], "<f4").reshape(tensor["shape"])
    for _, tensor in sorted(header.items())
)

with open(sys.argv[2]) as file:
    _, *rows = csv.reader(file)
x = (np.array([row[:-1] for row in rows], float) - encoding["features"]["means"]) / encoding["features"]["deviations"]
y = np.array([encoding["outputs"].index(row[-1]) for row in rows])
scores = x @ weight.T + bias
log_chances = scores - np.logaddexp.reduce(scores, axis=1, keepdims=True)
loss = -log_chances[np.arange(len(y)), y].mean()
print(json.dumps({"accuracy": (log_chances.argmax(1) == y).mean(), "loss": loss}))
