"""Prints the prediction of the model that fit.py saved for each row of a table, as CSV."""
import pickle
import sys
from pathlib import Path

import numpy as np
import pandas as pd

x = pd.get_dummies(pd.read_csv(sys.argv[1]).drop(columns="outcome")).to_numpy("float32")
well, ill = pickle.loads(Path("model.pickle").read_bytes()).predict_proba(x).T
pd.DataFrame({"prediction": np.where(ill > well, "ill", "well"), "well": well, "ill": ill}).to_csv(sys.stdout, index=False)
