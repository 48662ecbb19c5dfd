"""Writes the tables of sites into KIND-SEED folders, and prints scikit-learn's scores on their pooled rows."""
import json
import sys
from pathlib import Path

import numpy as np
from sklearn import datasets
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


def deal_bundled(name: str, random: np.random.Generator) -> tuple[dict, int]:
    """Half of a data set of scikit-learn is held out. Three sites get a sixth, a third and half of the rest."""
    features, labels = getattr(datasets, f"load_{name}")(return_X_y=True)
    outputs = 1 if labels.dtype.kind == "f" else len(set(labels))
    train, test = np.array_split(random.permutation(len(labels)), 2)
    features = (features - features[train].mean(0)) / features[train].std(0)
    labels = labels if outputs > 1 else (labels - labels[train].mean()) / labels[train].std()
    dealt = {"train": np.split(train, [len(train) // 6, len(train) // 2]), "test": [test]}
    return {part: [(features[rows], labels[rows]) for rows in sites] for part, sites in dealt.items()}, outputs


def draw_sites(sites: list[dict], random: np.random.Generator) -> tuple[dict, int]:
    outputs = len(sites[0].get("shares", [1]))
    centres = random.normal(scale=0.7, size=(outputs, COLUMNS))
    mixing = np.eye(COLUMNS) + random.normal(scale=0.2, size=(COLUMNS, COLUMNS))
    drawn = {part: [draw_rows(random, centres, site, site["rows"]) for site in sites] for part in ("train", "test")}
    all_features, all_labels = pool(drawn["train"])

    def standardise(features, labels):
        columns = (features - all_features.mean(0)) @ mixing / (all_features @ mixing).std(0)
        return columns, labels if outputs > 1 else (labels - all_labels.mean()) / all_labels.std()

    return {part: [standardise(*table) for table in tables] for part, tables in drawn.items()}, outputs


def write_table(path: Path, rows: np.ndarray) -> None:
    names = ["abcdef"[column] if column < COLUMNS else f"x{column}" for column in range(rows.shape[1] - 1)]
    path.parent.mkdir(parents=True, exist_ok=True)
    np.savetxt(path, rows, fmt="%.6g", delimiter=",", header=",".join([*names, "y"]), comments="")


def write_and_score(folder, sites, seed):
    parts, outputs = (deal_bundled if isinstance(sites, str) else draw_sites)(sites, np.random.default_rng(seed))
    for part, tables in parts.items():
        for index, table in enumerate(tables):
            write_table(folder / f"s{index:02}" / f"{part}.csv", np.column_stack(table))
        if "--pooled" in sys.argv:
            rows = np.column_stack(pool(tables))
            write_table(folder / f"{part}.csv", rows[rows[:, -1].argsort(kind="stable")])

    model = LogisticRegression(max_iter=1000) if outputs > 1 else LinearRegression()
    return model.fit(*pool(parts["train"])).score(*pool(parts["test"]))


root, kinds, seeds = json.loads(sys.argv[1])
named = {f"{kind}-{seed}": (sites, seed) for kind, sites in kinds.items() for seed in seeds}
print(json.dumps({name: write_and_score(Path(root, name), *data) for name, data in named.items()}))
