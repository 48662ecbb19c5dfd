"""The independent side of consortium.long.test.ts: scikit-learn's breast cancer data as tables of four sites, and the
models that plain code computes from them."""
import json
import sys

import numpy as np
from sklearn.datasets import load_breast_cancer
from sklearn.linear_model import LogisticRegression

COLUMNS = {"radius": (14, 3.5), "texture": (19, 4), "smoothness": (0.1, 0.014), "symmetry": (0.18, 0.03)}
data = load_breast_cancer()
rows = data.data[:, [0, 1, 4, 8]]
x, y = (rows - [mean for mean, _ in COLUMNS.values()]) / [deviation for _, deviation in COLUMNS.values()], data.target
sites = np.split(np.arange(len(y)), [100, 260, 440])


def describe():
    def table(places):
        return "\n".join([",".join([*COLUMNS, "benign"]), *(",".join(map(str, [*rows[at], y[at]])) for at in places)])

    columns = {name: {"mean": mean, "deviation": deviation} for name, (mean, deviation) in COLUMNS.items()}
    pooled = np.concatenate(sites[:3])
    fit = LogisticRegression(tol=1e-12, solver="newton-cholesky").fit(x[pooled], y[pooled])
    return {"columns": columns, "tables": [table(places) for places in sites], "beta": [*fit.coef_[0], *fit.intercept_]}


def run_scaffold(attendance, rate=0.1, steps=3):
    inputs = np.column_stack([x, np.ones(len(x))])
    weights, c, own = np.zeros(5), np.zeros(5), np.zeros((4, 5))
    for present in attendance:
        updates, changes = [], []
        for site in present:
            trained = weights.copy()
            for _ in range(steps):
                errors = 1 / (1 + np.exp(-inputs[sites[site]] @ trained)) - y[sites[site]]
                trained -= rate * (inputs[sites[site]].T @ errors / len(errors) + c - own[site])
            updates.append(trained - weights)
            changes.append((weights - trained) / (steps * rate) - c)
            own[site] += changes[-1]
        weights, c = weights + np.mean(updates, 0), c + np.sum(changes, 0) / 4
    return weights.tolist()


print(json.dumps(run_scaffold(json.loads(sys.argv[1])) if sys.argv[1:] else describe()))
