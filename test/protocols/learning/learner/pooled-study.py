"""Writes the tables of sites into KIND-SEED folders, and prints scikit-learn's scores on their pooled rows."""
import json
import sys
from pathlib import Path

import numpy as np
from sklearn.linear_model import LinearRegression, LogisticRegression

COLUMNS = 6


def draw_rows(random, centres, site, count):
    """Features before they are mixed, and labels. A site without shares of classes has a number to predict."""
    features = random.normal(size=(count, COLUMNS))
    if "shares" not in site:
        features += site["shift"]
        return features, features @ centres[0] + random.normal(scale=0.7, size=count)
    labels = random.choice(len(centres), count, p=site["shares"])
    return features + centres[labels], labels


def pool(tables):
    return [np.concatenate(part) for part in zip(*tables)]


def write_and_score(folder, sites, seed):
    random = np.random.default_rng(seed)
    outputs = len(sites[0].get("shares", [1]))
    centres = random.normal(scale=0.7, size=(outputs, COLUMNS))
    mixing = np.eye(COLUMNS) + random.normal(scale=0.2, size=(COLUMNS, COLUMNS))
    drawn = {part: [draw_rows(random, centres, site, site["rows"]) for site in sites] for part in ("train", "test")}
    all_features, all_labels = pool(drawn["train"])

    def standardise(features, labels):
        columns = (features - all_features.mean(0)) @ mixing / (all_features @ mixing).std(0)
        return columns, labels if outputs > 1 else (labels - all_labels.mean()) / all_labels.std()

    parts = {part: [standardise(*table) for table in tables] for part, tables in drawn.items()}
    for part, tables in parts.items():
        for index, table in enumerate(tables):
            path = folder / f"s{index:02}" / f"{part}.csv"
            path.parent.mkdir(parents=True, exist_ok=True)
            np.savetxt(path, np.column_stack(table), fmt="%.6g", delimiter=",", header="a,b,c,d,e,f,y", comments="")

    model = LogisticRegression(max_iter=1000) if outputs > 1 else LinearRegression()
    return model.fit(*pool(parts["train"])).score(*pool(parts["test"]))


root, kinds, seeds = json.loads(sys.argv[1])
named = {f"{kind}-{seed}": (sites, seed) for kind, sites in kinds.items() for seed in seeds}
print(json.dumps({name: write_and_score(Path(root, name), *data) for name, data in named.items()}))
