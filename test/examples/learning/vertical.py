"""A split network on vertically partitioned data (Vepakomma et al., 2018), as a plain loop.

Reads a JSON list of problems from the standard input. Each has the lines of a table that are trained on, their batches,
the first weights and the constants. Prints the joint model of each problem. `lag` delays the parties' steps by a round.
"""
import json
import sys

import numpy as np


def train(table, lines, batches, first, parties, rate, lag=False):
    cells = np.loadtxt(table, delimiter=",", skiprows=1, dtype=np.float32)[[line - 2 for line in lines]]
    x, y = cells[:, :-1], cells[:, -1].astype(int)
    top = {name: np.array(values, dtype=float) for name, values in first.items() if name != "layer1.weight"}
    blocks = np.array_split(x, parties, axis=1)
    bottoms = np.array_split(np.array(first["layer1.weight"]), parties, axis=1)
    earlier = [0] * parties

    for batch in batches:
        outputs = [block[batch] @ bottom.T for block, bottom in zip(blocks, bottoms)]
        hidden = np.maximum(sum(outputs) + top["layer1.bias"], 0)
        odds = np.exp(hidden @ top["layer2.weight"].T + top["layer2.bias"])

        # The gradients of the mean cross-entropy.
        of_logits = (odds / odds.sum(axis=1, keepdims=True) - np.eye(odds.shape[1])[y[batch]]) / len(batch)
        of_outputs = of_logits @ top["layer2.weight"] * (hidden > 0)
        of_bottoms = [of_outputs.T @ block[batch] for block in blocks]

        top["layer2.weight"] -= rate * of_logits.T @ hidden
        top["layer2.bias"] -= rate * of_logits.sum(axis=0)
        top["layer1.bias"] -= rate * of_outputs.sum(axis=0)
        bottoms = [bottom - rate * step for bottom, step in zip(bottoms, earlier if lag else of_bottoms)]
        earlier = of_bottoms
    return {name: array.ravel().tolist() for name, array in {**top, "layer1.weight": np.hstack(bottoms)}.items()}


print(json.dumps([train(**problem) for problem in json.load(sys.stdin)]))
