"""A logistic regression by Newton's method, as in GLORE: Y. Wu, X. Jiang, J. Kim and L. Ohno-Machado, "Grid Binary LOgistic
REgression (GLORE): building shared models without sharing data", JAMIA 19(5), 2012.

The gradient and the Hessian of the log-likelihood are sums over rows. So the workers' sums give the very steps of a fit
to the pooled rows, and masks can hide each worker's part. `ridge` is the 1 / C of scikit-learn.
"""
import numpy as np
from orrery_trainer import Strategy, serve


def with_intercept(x):
    return np.column_stack([x.reshape(len(x), -1), np.ones(len(x))])


def local(job, weights):
    x = with_intercept(job.x)
    p = (1 + np.tanh(x @ weights["beta"] / 2)) / 2
    return {"gradient": x.T @ (job.y - p), "hessian": (x.T * p * (1 - p)) @ x}


def combine(weights, sum, ridge):
    beta = weights["beta"].astype(float)
    penalty = np.diag([ridge] * (len(beta) - 1) + [0])
    return {"weights": {"beta": beta + np.linalg.solve(sum["hessian"] + penalty, sum["gradient"] - penalty @ beta)}}


def predict(job, weights):
    return np.column_stack([np.zeros(len(job.x)), with_intercept(job.x) @ weights["beta"]])


newton = Strategy(
    options={"ridge": {"default": 1, "min": 0}},
    sums=lambda job: {"gradient": (job.inputs + 1,), "hessian": (job.inputs + 1, job.inputs + 1)},
    weighs="equally",
    local=local,
    combine=combine,
    predict=predict,
)
serve(lambda job: {"beta": np.zeros(job.inputs + 1)}, strategy=newton)
