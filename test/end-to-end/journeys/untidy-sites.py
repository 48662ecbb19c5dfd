"""Four hospitals' exports as pandas writes them, and what pandas and scikit-learn make of their pooled rows.

    untidy-sites.py export FOLDER...   writes each site's export, and prints the figures of all sites together
    untidy-sites.py predict MODEL...   prints, for each site's model, the probability of "ill" for each of its visits
"""
import hashlib
import json
import struct
import sys
from pathlib import Path

import numpy as np
import pandas as pd

SITES = ["north", "east", "south", "west"]
NUMBERS = ["age", "creatinine", "crp"]
CODES = ["250", "401", "428"]


def visits_of(site):
    index = SITES.index(site)
    random = np.random.default_rng(index)
    patients = 200 + 50 * index
    person = np.repeat(np.arange(patients), random.integers(1, 6, patients))
    age, kidney, frailty = random.normal(size=(3, patients))[:, person]
    code = random.integers(0, 3, patients)[person]
    crp = random.normal(size=len(person))
    risk = age + 1.2 * kidney + 0.7 * crp + (code == 2) + 0.8 * frailty - 0.6
    visits = pd.DataFrame({
        "patient_id": [f"{site[0].upper()}{number:04}" for number in person],
        "visit": np.arange(len(person)),
        "year": random.integers(2022, 2025, len(person)),
        "age": (60 + 2 * index + 11 * age).round(),
        "creatinine": (1.3 + 0.25 * kidney).round(2),
        "crp": (20 + 5 * crp).round(1),
        "icd": pd.Categorical.from_codes(code, CODES),
        "outcome": np.where(risk > 0, "ill", "well"),
    })
    visits.loc[random.random(len(visits)) < (0.61 if site == "east" else 0.05), "crp"] = np.nan
    return visits


def export(*folders):
    """The last site has creatinine in another unit. Its file mended.txt has the export in the right one."""
    (north, east, south, west), folders = map(visits_of, SITES), list(map(Path, folders))
    north.set_index("patient_id").to_parquet(folders[0] / "visits", partition_cols=["year"])
    east.to_csv(folders[1] / "visits.csv", sep=";", decimal=",", index=False, encoding="utf-8-sig")
    south.set_index(["patient_id", "visit"]).to_parquet(folders[2] / "visits.parquet")
    west.assign(creatinine=88.4 * west.creatinine).to_csv(folders[3] / "visits.csv")
    west.to_csv(folders[3] / "mended.txt")
    return pooled()


def is_held_out(visits):
    """The rule of docs/learning/sites.md."""
    ids = sorted(set(visits.patient_id), key=lambda name: hashlib.sha256(name.encode()).digest())
    return visits.patient_id.isin(ids[: round(0.2 * len(ids))])


def features(visits, means, deviations):
    scaled = ((visits[NUMBERS] - means) / deviations).fillna(0)
    return np.hstack([scaled, pd.get_dummies(visits.icd)[CODES]]).astype(float)


def pooled():
    from sklearn.linear_model import LogisticRegression
    from sklearn.metrics import roc_auc_score

    visits = pd.concat([one.assign(held_out=is_held_out(one)) for one in map(visits_of, SITES)])
    train, test = visits[~visits.held_out], visits[visits.held_out]
    means, deviations = visits[NUMBERS].mean(), visits[NUMBERS].std()
    model = LogisticRegression().fit(features(train, means, deviations), train.outcome == "ill")
    scores = model.decision_function(features(test, means, deviations))
    return {
        "columns": {name: [int(visits[name].count()), means[name], deviations[name]] for name in NUMBERS},
        "codes": visits.icd.value_counts()[CODES].tolist(),
        "heldOut": [int((test.outcome == name).sum()) for name in ["ill", "well"]],
        "auc": roc_auc_score(test.outcome == "ill", scores),
    }


def predict_at(site, path):
    content = Path(path).read_bytes()
    start = 8 + struct.unpack("<Q", content[:8])[0]
    header = json.loads(content[8:start])
    scaling = json.loads(header.pop("__metadata__")["orrery.encoding"])["features"]
    bias, weight = (
        np.frombuffer(content[start:][slice(*tensor["data_offsets"])], "<f4").reshape(tensor["shape"])
        for _, tensor in sorted(header.items())
    )
    logits = features(visits_of(site), scaling["means"][:3], scaling["deviations"][:3]) @ weight.T + bias
    return (1 / (1 + np.exp(logits[:, 0] - logits[:, 1]))).tolist()


def predict(*paths):
    return list(map(predict_at, SITES, paths))


print(json.dumps({"export": export, "predict": predict}[sys.argv[1]](*sys.argv[2:])))
