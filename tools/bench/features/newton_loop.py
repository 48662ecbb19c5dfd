"""The steps of examples/learning/newton.py as a NumPy loop over five parts of a table, without masks."""
import json
import sys

import numpy as np
import pandas as pd

WORKERS = 5
ROUNDS = 12

rows = pd.read_csv(sys.argv[1])
y = (rows.pop("outcome") == "ill").to_numpy()
x = pd.get_dummies(rows).to_numpy("float64")
x = np.column_stack([(x - x.mean(0)) / x.std(0), np.ones(len(x))])
trained = len(x) * 4 // 5
parts = list(zip(np.array_split(x[:trained], WORKERS), np.array_split(y[:trained], WORKERS)))

beta = np.zeros(x.shape[1])
penalty = np.diag([1] * (len(beta) - 1) + [0])
for _ in range(ROUNDS):
    gradient, hessian = -penalty @ beta, penalty
    for inputs, labels in parts:
        p = (1 + np.tanh(inputs @ beta / 2)) / 2
        gradient = gradient + inputs.T @ (labels - p)
        hessian = hessian + (inputs.T * p * (1 - p)) @ inputs
    beta += np.linalg.solve(hessian, gradient)
    accuracy = ((x[trained:] @ beta > 0) == y[trained:]).mean()
print(json.dumps({"accuracy": accuracy}))
