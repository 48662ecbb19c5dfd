"""FoolsGold and Zeno in NumPy and PyTorch. Reads rounds as JSON, and prints the aggregate of each."""
import json
import sys

import numpy as np
import torch


def foolsgold(given):
    history = {}
    for one in given["rounds"]:
        updates = np.array(list(one["updates"].values()))
        for worker, update in zip(one["updates"], updates):
            history[worker] = history.get(worker, 0) + update
        sums = np.array([history[worker] for worker in one["updates"]])
        units = sums / np.linalg.norm(sums, axis=1, keepdims=True)
        cosines = units @ units.T
        np.fill_diagonal(cosines, 0)
        largest = cosines.max(axis=1)
        with np.errstate(divide="ignore", invalid="ignore"):
            cosines *= np.where(largest[:, None] < largest[None, :], largest[:, None] / largest[None, :], 1)
            alphas = np.clip(1 - cosines.max(axis=1), 0, 1)
            alphas = np.minimum(alphas / alphas.max(), 0.99)
            alphas = np.clip(np.log(alphas / (1 - alphas)) + 0.5, 0, 1)
        yield {"aggregate": np.average(updates, axis=0, weights=alphas).tolist(), "shares": alphas.tolist()}


def zeno(given):
    labels = torch.tensor(given["labels"])
    rows = torch.tensor(given["values"], dtype=torch.float64).reshape(len(labels), -1)

    def score(weights):
        # The tensors are in the order of their names, so the bias comes first.
        outputs = torch.nn.functional.linear(rows, weights[3:].reshape(3, -1), weights[:3])
        accuracy = (outputs.argmax(dim=1) == labels).double().mean().item()
        return {"loss": torch.nn.functional.cross_entropy(outputs, labels).item(), "accuracy": accuracy}

    for one in given["rounds"]:
        weights = torch.tensor(one["weights"], dtype=torch.float64)
        updates = torch.tensor(list(one["updates"].values()), dtype=torch.float64)
        before, after = score(weights), [score(weights + update) for update in updates]
        descents = before["loss"] - torch.tensor([s["loss"] for s in after]) - given["rho"] * updates.square().sum(dim=1)
        best = descents.topk(len(updates) - given["byzantine"]).indices
        yield {"aggregate": updates[best].mean(dim=0).tolist(), "scores": [before, *after]}


print(json.dumps(list({"foolsgold": foolsgold, "zeno": zeno}[sys.argv[1]](json.load(sys.stdin)))))
