"""CHOCO-SGD of Koloskova, Stich and Jaggi (2019) with top-k on a ring, as a plain loop for softmax regression.

Reads a JSON list of problems from the standard input, and prints the first peer's final model for each. A model is one
vector: the biases, and then the matrix of classes by features.
"""
import json
import sys

import numpy as np


def gradient(model, x, y):
    """Of the mean cross-entropy."""
    classes = len(model) // (x.shape[1] + 1)
    odds = np.exp(x @ model[classes:].reshape(classes, -1).T + model[:classes])
    error = odds / odds.sum(axis=1, keepdims=True) - np.eye(classes)[y]
    return np.concatenate([error.sum(axis=0), (error.T @ x).ravel()]) / len(y)


def top_k(vectors, k):
    ranks = (-abs(vectors)).argsort(axis=1).argsort(axis=1)
    return np.where(ranks < k, vectors, 0)


def choco_sgd(shares, batches, first, rate, gamma, k):
    """`batches[t][i]` has the rows of peer i in step t. The copies x_hat begin at the first weights."""
    rows = [(np.reshape(share["x"], (len(share["y"]), -1)), np.array(share["y"])) for share in shares]
    identity = np.eye(len(rows))
    w = (identity + np.roll(identity, 1, 0) + np.roll(identity, -1, 0)) / 3
    x = np.tile(first, (len(rows), 1))
    x_hat = x.copy()
    for step in batches:
        g = np.stack([gradient(x[i], rows[i][0][batch], rows[i][1][batch]) for i, batch in enumerate(step)])
        x = x - rate * g
        x_hat = x_hat + top_k(x - x_hat, k)
        x = x + gamma * (w - identity) @ x_hat
    return x[0].tolist()


json.dump([choco_sgd(**problem) for problem in json.load(sys.stdin)], sys.stdout)
