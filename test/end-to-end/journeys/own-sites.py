"""The outside view of own-sites.long.test.ts: real tables, and what scikit-learn says of the result."""
import json
import sys
from pathlib import Path

import numpy as np
import pandas as pd
from sklearn.datasets import load_breast_cancer
from sklearn.linear_model import LogisticRegression

# Rough scales, as a coordinator would take them from the literature.
COLUMNS = {"radius": (16, 5), "texture": (26, 6), "smoothness": (0.13, 0.02), "concave points": (0.11, 0.07)}
CLASSES = ["benign", "malignant"]


def read_tumours():
    """The Wisconsin breast cancer data. Each of three sites has every third patient, and tests a fifth of its own."""
    source = load_breast_cancer(as_frame=True).frame
    rows = pd.DataFrame({name: source[f"worst {name}"] for name in COLUMNS})
    rows["diagnosis"] = [CLASSES[1 - target] for target in source["target"]]
    rows["patient_id"] = [f"p{index}" for index in rows.index]
    return rows, rows.index % 3, rows.index % 5 == 0


def export(*folders):
    """A fourth folder gets the rows of the first."""
    rows, sites, is_test = read_tumours()
    for site, folder in enumerate(folders):
        rows[(sites == site % 3) & ~is_test].to_csv(Path(folder) / "train.csv", index=False)
        rows[(sites == site % 3) & is_test].to_csv(Path(folder) / "test.csv", index=False)
    return {"classes": CLASSES, "columns": {name: {"mean": m, "deviation": d} for name, (m, d) in COLUMNS.items()}}


def score(file):
    """The accuracy of a model's file on each site's test rows, and that of scikit-learn's own fit on the pooled rows."""
    content = Path(file).read_bytes()
    start = 8 + int.from_bytes(content[:8], "little")
    header = json.loads(content[8:start])
    del header["__metadata__"]
    bias, weight = (
        np.frombuffer(content[start:][slice(*tensor["data_offsets"])], "<f4").reshape(tensor["shape"])
        for _, tensor in sorted(header.items())
    )

    rows, sites, is_test = read_tumours()
    means, deviations = np.array(list(COLUMNS.values())).T
    x, y = (rows[list(COLUMNS)].to_numpy() - means) / deviations, rows["diagnosis"].to_numpy()
    model = LogisticRegression().fit(x[~is_test], y[~is_test])
    pooled = model.score(x[is_test], y[is_test])
    model.coef_, model.intercept_ = weight[1:] - weight[:1], bias[1:] - bias[:1]
    at_sites = [model.score(x[is_test & (sites == site)], y[is_test & (sites == site)]) for site in range(3)]
    return {"pooled": pooled, "accuracy": model.score(x[is_test], y[is_test]), "atSites": at_sites}


print(json.dumps(globals()[sys.argv[1]](*sys.argv[2:])))
