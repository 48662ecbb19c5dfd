"""ByzFL's side of tools/bench/byzfl.ts: each attack against each rule, with its Client, ByzantineClient and Server.

It is written to be cheap: batches are cut from tensors in memory, and ByzFL's plots and data sets are not imported.
"""
import json
import sys
import types

import torch
from job import JOB, load_first_weights, read_samples, read_shards

sys.modules["byzfl.benchmark"] = types.ModuleType("byzfl.benchmark")
import byzfl  # noqa: E402

ATTACKS = {
    "ipm": ("InnerProductManipulation", {"tau": float(JOB["factor"])}),
    # ByzFL adds the deviations to the mean, where the paper and Orrery subtract them.
    "alie": ("ALittleIsEnough", {"tau": -float(JOB["deviations"])}),
}
RULES = {
    "mean": ("Average", {}),
    "median": ("Median", {}),
    "multi-krum": ("MultiKrum", {"f": JOB["attackers"]}),
    "geometric-median": ("GeometricMedian", {"T": JOB["smoothingIterations"], "nu": JOB["smoothing"]}),
}
SHARED = {
    "model_name": "softmax",
    "device": "cpu",
    "optimizer_name": "SGD",
    "optimizer_params": {"fused": True},
    "learning_rate": JOB["rate"],
    "weight_decay": 0.0,
    "milestones": [],
    "learning_rate_decay": 1.0,
}


def create_softmax() -> torch.nn.Module:
    """ByzFL's own logistic regression has a sigmoid before the loss, and so learns something else."""
    network = torch.nn.Linear(784, 10)
    load_first_weights(network)
    return network


class Batches(torch.utils.data.DataLoader):
    """ByzFL accepts only a DataLoader. This one skips the work for each sample that the usual one does."""

    def __init__(self, samples: tuple[torch.Tensor, torch.Tensor], size: int) -> None:
        self.images, self.labels = samples
        self.size = size

    def __len__(self) -> int:
        return -(-len(self.labels) // self.size)

    def __iter__(self):
        if len(self) == 1:
            return iter([(self.images, self.labels)])
        return ((self.images[rows], self.labels[rows]) for rows in torch.randperm(len(self.labels)).split(self.size))


def train(attack: str, rule: str, shards: list, test: tuple) -> float:
    """Runs one cell, and returns its last accuracy."""
    of_clients = {"loss_name": "CrossEntropyLoss", "LabelFlipping": False, "nb_labels": 10, "momentum": 0.0}
    clients = [
        byzfl.Client(
            {**SHARED, **of_clients, "training_dataloader": Batches(shard, JOB["batch"]), "store_per_client_metrics": False}
        )
        for shard in shards
    ]
    attacker = byzfl.ByzantineClient({"name": ATTACKS[attack][0], "parameters": ATTACKS[attack][1], "f": JOB["attackers"]})
    aggregator = {"name": RULES[rule][0], "parameters": RULES[rule][1]}
    server = byzfl.Server({**SHARED, "test_loader": Batches(test, len(test[1])), "aggregator_info": aggregator, "pre_agg_list": []})
    for _ in range(JOB["rounds"]):
        state = server.get_dict_parameters()
        before = server.get_flat_parameters().detach()
        updates = []
        for client in clients:
            client.set_model_state(state)
            client.compute_model_update(len(client.training_dataloader))
            updates.append(client.get_flat_parameters().detach() - before)
        server.set_parameters(before + server.aggregate(updates + attacker.apply_attack(updates)))
        with torch.no_grad():
            accuracy = server.compute_test_accuracy()
    return accuracy


def main() -> None:
    torch.manual_seed(JOB["seed"])
    byzfl.fed_framework.models.softmax = create_softmax
    shards = read_shards()
    test = read_samples("test")
    accuracies = [train(attack, rule, shards, test) for attack in JOB["attacks"] for rule in JOB["rules"]]
    print(json.dumps({"accuracy": sum(accuracies) / len(accuracies)}))


main()
