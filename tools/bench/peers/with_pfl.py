"""pfl's side of tools/bench/pfl.ts: FedAvg on a sample of the clients, and a central evaluation after each round.

It is written to be cheap: the shards are tensors in memory, and no client evaluates after the first round.
"""
import json

import numpy
import torch
from job import JOB, load_first_weights, read_samples, read_shards
from pfl.aggregate.simulate import SimulatedBackend
from pfl.aggregate.weighting import WeightByDatapoints
from pfl.algorithm import FederatedAveraging, NNAlgorithmParams
from pfl.callback.central_evaluation import CentralEvaluationCallback
from pfl.data.dataset import Dataset
from pfl.data.federated_dataset import FederatedDataset
from pfl.data.sampling import get_user_sampler
from pfl.hyperparam import NNEvalHyperParams, NNTrainHyperParams
from pfl.metrics import Weighted
from pfl.model.pytorch import PyTorchModel
from torch import nn


class Network(nn.Sequential):
    """pfl asks the module itself for its loss and its metrics."""

    def __init__(self) -> None:
        super().__init__(nn.Linear(784, JOB["hidden"]), nn.ReLU(inplace=True), nn.Linear(JOB["hidden"], 10))

    def loss(self, images: torch.Tensor, labels: torch.Tensor, eval: bool = False) -> torch.Tensor:
        return nn.functional.cross_entropy(self(images), labels)

    @torch.no_grad()
    def metrics(self, images: torch.Tensor, labels: torch.Tensor, eval: bool = True) -> dict[str, Weighted]:
        correct = (self(images).argmax(1) == labels).sum().item()
        return {"accuracy": Weighted(correct, len(labels))}


def create_local_optimizer(parameters, lr: float) -> torch.optim.Optimizer:
    return torch.optim.SGD(parameters, lr=lr, momentum=JOB["momentum"], fused=True)


def main() -> None:
    numpy.random.seed(JOB["seed"])
    network = Network()
    load_first_weights(network)
    shards = read_shards()
    test = read_samples("test")
    sampler = get_user_sampler("random", list(range(len(shards))))
    clients = FederatedDataset(lambda number: Dataset(shards[number], user_id=number), sampler)
    whole_set = NNEvalHyperParams(local_batch_size=None)
    FederatedAveraging().run(
        algorithm_params=NNAlgorithmParams(
            central_num_iterations=JOB["rounds"],
            evaluation_frequency=JOB["rounds"],
            train_cohort_size=JOB["selected"],
            val_cohort_size=0,
        ),
        backend=SimulatedBackend(clients, None, [WeightByDatapoints()]),
        model=PyTorchModel(network, create_local_optimizer, torch.optim.SGD(network.parameters(), lr=1)),
        model_train_params=NNTrainHyperParams(
            local_num_epochs=JOB["localEpochs"], local_learning_rate=JOB["rate"], local_batch_size=JOB["batch"]
        ),
        model_eval_params=whole_set,
        callbacks=[CentralEvaluationCallback(Dataset(test), whole_set, frequency=1)],
        send_metrics_to_platform=False,
    )
    print(json.dumps({"accuracy": network.metrics(*test)["accuracy"].overall_value}))


main()
