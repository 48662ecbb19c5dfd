"""Scores a saved softmax model on a table, from the model's file alone. The arguments are the model and the table."""
import json
import sys

import numpy as np
import pandas as pd
from sklearn.metrics import accuracy_score, log_loss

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
odds = np.exp(x @ weight.T + bias)
chances = odds / odds.sum(1, keepdims=True)
print(json.dumps({"accuracy": accuracy_score(y, chances.argmax(1)), "loss": log_loss(y, chances)}))
