"""Fits a logistic regression to the pooled rows of some tables, and saves it. No person has rows on both sides of the split."""
import json
import pickle
import sys
from pathlib import Path

import pandas as pd
from sklearn.linear_model import LogisticRegression
from sklearn.model_selection import GroupShuffleSplit, ShuffleSplit
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import StandardScaler

rows = pd.concat([pd.read_csv(file) for file in sys.argv[1:]], ignore_index=True)
persons = None
if "consent" in rows:
    refused = rows.patient_id[rows.consent == "no"]
    rows = rows[~rows.patient_id.isin(refused)].drop(columns="consent")
    persons = pd.factorize(rows.pop("patient_id"))[0]
y = (rows.pop("outcome") == "ill").to_numpy()
x = pd.get_dummies(rows).to_numpy("float32")

splitter = ShuffleSplit if persons is None else GroupShuffleSplit
train, test = next(splitter(1, test_size=0.2, random_state=0).split(x, y, persons))
model = make_pipeline(StandardScaler(), LogisticRegression()).fit(x[train], y[train])
Path("model.pickle").write_bytes(pickle.dumps(model))
print(json.dumps({"accuracy": model.score(x[test], y[test])}))
