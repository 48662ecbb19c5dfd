"""Prints byzfl-answers.txt: what ByzFL 0.0.11 makes of drawn vectors. Needs `pip install --no-deps byzfl`, NumPy, SciPy and PyTorch."""
import importlib.util
import sys

import numpy as np

# The package's own __init__ imports its benchmark, with torchvision and seaborn.
sys.modules["byzfl"] = importlib.util.module_from_spec(importlib.util.find_spec("byzfl"))
from byzfl.aggregators import ARC, CAF, MDA, NNM, SMEA, Average, Clipping, Meamed, Median, MoNNA, TrMean
from byzfl.attacks import Optimal_ALittleIsEnough, Optimal_InnerProductManipulation


def show(name, vector):
    print(name, *(f"{value:.7g}" for value in vector))


def start_at_top_eigenvector(dimension):
    """CAF and SMEA take one step of the power method from a random vector. From this vector, that step is exact."""
    caller = sys._getframe(1).f_locals
    differences = caller["diffs"]
    weights = caller.get("c", np.ones(len(differences)))
    return np.linalg.eigh(differences.T @ (weights[:, None] * differences))[1][:, -1]


np.random.randn = start_at_top_eigenvector
random = np.random.default_rng(1)
for n, f in [(7, 2), (10, 3), (13, 4), (16, 5)]:
    vectors = (0.3 + random.normal(size=(n, 6)) * random.uniform(0.2, 1, size=(n, 1))).round(5)
    show("liars", [f])
    for vector in vectors:
        show("update", vector)
    rules = {"average": Average(), "median": Median(), "trimmed-mean": TrMean(f), "mda": MDA(f), "monna": MoNNA(f), "meamed": Meamed(f), "caf": CAF(f), "smea": SMEA(f)}
    for name, rule in rules.items():
        show(name, rule(vectors.copy()))
        show(f"arc+{name}", rule(ARC(f)(vectors.copy())))
        show(f"static-clipping+{name}", rule(Clipping(1.5)(vectors.copy())))
        if name == "caf":
            continue  # On the nearly equal vectors that NNM makes, ByzFL's CAF may run for many minutes.
        show(f"nnm+{name}", rule(NNM(f)(vectors.copy())))
        show(f"arc+nnm+{name}", rule(NNM(f)(ARC(f)(vectors.copy()))))
    for name, attack in [("optimal-alie", Optimal_ALittleIsEnough), ("optimal-ipm", Optimal_InnerProductManipulation)]:
        show(name, attack(agg=TrMean(f), pre_agg_list=[NNM(f)], f=f)(vectors.copy()))
