"""Prints byzfl-answers.txt: what ByzFL 0.0.11 makes of drawn vectors. Needs `pip install --no-deps byzfl`, NumPy, SciPy and PyTorch."""
import importlib.util
import sys

import numpy as np

# The package's own __init__ imports its benchmark, with torchvision and seaborn.
sys.modules["byzfl"] = importlib.util.module_from_spec(importlib.util.find_spec("byzfl"))
from byzfl.aggregators import ARC, MDA, NNM, Average, Meamed, Median, MoNNA, TrMean
from byzfl.attacks import Optimal_ALittleIsEnough, Optimal_InnerProductManipulation


def show(name, vector):
    print(name, *(f"{value:.7g}" for value in vector))


random = np.random.default_rng(1)
for n, f in [(7, 2), (10, 3), (13, 4), (16, 5)]:
    vectors = (0.3 + random.normal(size=(n, 6)) * random.uniform(0.2, 1, size=(n, 1))).round(5)
    show("liars", [f])
    for vector in vectors:
        show("update", vector)
    rules = {"average": Average(), "median": Median(), "trimmed-mean": TrMean(f), "mda": MDA(f), "monna": MoNNA(f), "meamed": Meamed(f)}
    for name, rule in rules.items():
        show(name, rule(vectors.copy()))
        show(f"arc+{name}", rule(ARC(f)(vectors.copy())))
        show(f"nnm+{name}", rule(NNM(f)(vectors.copy())))
        show(f"arc+nnm+{name}", rule(NNM(f)(ARC(f)(vectors.copy()))))
    for name, attack in [("optimal-alie", Optimal_ALittleIsEnough), ("optimal-ipm", Optimal_InnerProductManipulation)]:
        show(name, attack(agg=TrMean(f), pre_agg_list=[NNM(f)], f=f)(vectors.copy()))
