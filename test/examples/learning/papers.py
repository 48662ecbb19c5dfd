"""The five algorithms of examples/learning as plain loops, in the notation of their papers, for softmax regression.

Reads a JSON list of problems from the standard input. Each names its algorithm, and has the rows of every learner, the
first weights and the constants. Prints the final models of each problem, by name. A model is one vector: the biases,
and then the matrix of classes by features.
"""
import json
import sys

import numpy as np


def probabilities(model, x):
    classes = len(model) // (x.shape[1] + 1)
    logits = x @ model[classes:].reshape(classes, -1).T + model[:classes]
    odds = np.exp(logits - logits.max(axis=1, keepdims=True))
    return odds / odds.sum(axis=1, keepdims=True)


def loss(model, share):
    x, y = share
    return -np.log(probabilities(model, x)[np.arange(len(y)), y]).mean()


def gradient(model, share):
    x, y = share
    error = probabilities(model, x)
    error[np.arange(len(y)), y] -= 1
    return np.concatenate([error.sum(axis=0), (error.T @ x).ravel()]) / len(y)


def descend(model, share, rate, steps):
    for _ in range(steps):
        model = model - rate * gradient(model, share)
    return model


def hierarchical(shares, first, rounds, rate, steps, period, edges):
    """Algorithm 1 of Liu et al., where k counts local steps, steps is kappa 1, and period is kappa 2."""
    sizes = np.array([len(y) for _, y in shares])
    groups = [np.arange(edge, len(shares), edges) for edge in range(edges)]
    w = np.tile(first[0], (len(shares), 1))
    for k in range(1, rounds * steps + 1):
        w -= rate * np.array([gradient(model, share) for model, share in zip(w, shares)])
        if k % steps == 0:
            for group in groups:
                w[group] = np.average(w[group], axis=0, weights=sizes[group])
        if k % (steps * period) == 0:
            of_edges = [w[group[0]] for group in groups]
            w[:] = np.average(of_edges, axis=0, weights=[sizes[group].sum() for group in groups])
    return {"model": w[0]}


def d_psgd(shares, first, rounds, rate, steps, side=1 / 3):
    """Algorithm 1 of Lian et al. with the update before the average. `side` is the weight of a neighbour."""
    identity = np.eye(len(shares))
    mixing = (1 - 2 * side) * identity + side * (np.roll(identity, 1, axis=0) + np.roll(identity, -1, axis=0))
    x = np.tile(first[0], (len(shares), 1))
    for _ in range(rounds):
        x = mixing @ np.array([descend(model, share, rate, steps) for model, share in zip(x, shares)])
    return {"model": x[0]}


def push_sum(shares, first, rounds, rate, steps, shortcut=2):
    """Algorithm 1 of Assran et al., on the numerators x and the weights w."""
    n = len(shares)
    mixing = np.zeros((n, n))
    for sender in range(n):
        hops = [0, 1, shortcut] if sender % 2 == 0 else [0, 1]
        mixing[[(sender + hop) % n for hop in hops], sender] = 1 / len(hops)
    x = np.tile(first[0], (n, 1))
    w = np.ones((n, 1))
    for _ in range(rounds):
        for _ in range(steps):
            x -= rate * np.array([gradient(z, share) for z, share in zip(x / w, shares)])
        x = mixing @ x
        w = mixing @ w
    return {"model": x[0] / w[0]}


def ifca(shares, first, rounds, rate, steps):
    """Algorithm 1 of Ghosh et al., with model averaging."""
    theta = list(first)
    for _ in range(rounds):
        choices = [np.argmin([loss(model, share) for model in theta]) for share in shares]
        for j in set(choices):
            members = [share for share, choice in zip(shares, choices) if choice == j]
            theta[j] = np.mean([descend(theta[j], share, rate, steps) for share in members], axis=0)
    return {f"cluster-{j}": model for j, model in enumerate(theta)}


def ditto(shares, first, rounds, rate, steps, strength):
    """Ditto of Li et al., with federated averaging for the global model w. `strength` is lambda."""
    w = first[0]
    v = [w] * len(shares)
    for _ in range(rounds):
        for k, share in enumerate(shares):
            for _ in range(steps):
                v[k] = v[k] - rate * (gradient(v[k], share) + strength * (v[k] - w))
        local = [descend(w, share, rate, steps) for share in shares]
        w = np.average(local, axis=0, weights=[len(y) for _, y in shares])
    return {"model": w, **{f"device-{k:02}": model for k, model in enumerate(v)}}


LOOPS = {"hierarchical": hierarchical, "d-psgd": d_psgd, "push-sum": push_sum, "ifca": ifca, "ditto": ditto}


def solve(algorithm, shares, first, **constants):
    rows = [(np.reshape(share["x"], (len(share["y"]), -1)), np.array(share["y"])) for share in shares]
    models = LOOPS[algorithm](rows, np.array(first), **constants)
    return {name: model.tolist() for name, model in models.items()}


json.dump([solve(**problem) for problem in json.load(sys.stdin)], sys.stdout)
