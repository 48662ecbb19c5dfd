"""Cuts tables into sites of unequal sizes and skewed labels, and prints scikit-learn's scores on their pooled rows."""
import json
import sys
from pathlib import Path

import numpy as np
from sklearn import datasets
from sklearn.linear_model import LinearRegression, LogisticRegression
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import StandardScaler


def write_and_score(folder: Path, name: str, site_count: int, predict: str) -> float:
    random = np.random.default_rng(101)  # The defaults were chosen on another division.
    if name == "correlated":
        x = random.normal(size=(1000, 1)) + 0.1 * random.normal(size=(1000, 6))
        y = x[:, 0] + 5 * (x[:, 1] - x[:, 2]) + 0.4 * random.normal(size=1000)
    else:
        x, y = getattr(datasets, f"load_{name}")(return_X_y=True)

    # Most rows lie in the order of their labels, and the last site is four times as large as the first.
    ranks = np.argsort(np.argsort(y, kind="stable")) / len(y)
    order = np.argsort(np.where(random.random(len(y)) < 0.6, ranks, random.random(len(y))))
    ends = np.cumsum(np.linspace(1, 4, site_count))
    header = ",".join([*(f"c{column}" for column in range(x.shape[1])), "y"])
    parts: dict[str, list[int]] = {"train": [], "test": []}
    for site, rows in enumerate(np.split(order, (ends[:-1] / ends[-1] * len(y)).astype(int))):
        for part, own in zip(parts, np.split(random.permutation(rows), [2 * len(rows) // 3])):
            parts[part] += list(own)
            path = Path(folder, "sites", f"s{site:02}", f"{part}.csv")
            path.parent.mkdir(parents=True, exist_ok=True)
            np.savetxt(path, np.c_[x[own], y[own]], fmt="%.6g", delimiter=",", header=header, comments="")

    learner = LinearRegression() if predict == "numbers" else LogisticRegression(max_iter=1000)
    model = make_pipeline(StandardScaler(), learner)
    return model.fit(x[parts["train"]], y[parts["train"]]).score(x[parts["test"]], y[parts["test"]])


root, tables = json.loads(sys.argv[1])
print(json.dumps({name: write_and_score(Path(root, name), name, *others) for name, *others in tables}))
