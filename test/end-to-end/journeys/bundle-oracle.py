"""Usage: TABLE MODEL ROUNDS RATE FOLDER... Prints how far the model is from gradient descent on the pooled rows.

The mean of the peers' steps, weighted by their rows, is one step on all of those rows. The shards in the folders only
tell which rows of the table these are.
"""
import csv
import json
import sys
from pathlib import Path

import numpy as np

table, model, rounds, rate, *folders = sys.argv[1:]
rows = list(csv.reader(open(table)))[1:]
features = np.array([row[:-1] for row in rows], float)
classes, labels = np.unique([row[-1] for row in rows], return_inverse=True)

content = Path(model).read_bytes()
start = 8 + int.from_bytes(content[:8], "little")
header = json.loads(content[8:start])
scaling = json.loads(header.pop("__metadata__")["data"])
given = {name: np.frombuffer(content[start:][slice(*tensor["data_offsets"])], "<f4").reshape(tensor["shape"]) for name, tensor in header.items()}

seen = np.concatenate([np.load(file) for folder in folders for file in Path(folder).glob("shard-*.npy")])
seen = seen * scaling["deviations"] + scaling["means"]
chosen = np.unique(np.abs(seen[:, None] - features).sum(2).argmin(1))
x = (features[chosen] - features[chosen].mean(0)) / features[chosen].std(0)
y = np.eye(len(classes))[labels[chosen]]

weight, bias = np.zeros((len(classes), x.shape[1])), np.zeros(len(classes))
for _ in range(int(rounds)):
    errors = x @ weight.T + bias - y
    weight, bias = weight - float(rate) * (errors.T @ x / len(x) + 0.1 * weight), bias - float(rate) * errors.mean(0)

distance = max(np.abs(given["weight"] - weight).max(), np.abs(given["bias"] - bias).max())
print(json.dumps({"rows": len(chosen), "largest": np.abs(weight).max(), "distance": distance}))
