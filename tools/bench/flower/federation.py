"""Flower's side of tools/bench/flower.ts: FedAvg in Flower's simulation, on the job in the folder FLOWER_JOB.

It is written to be cheap: images are mapped from files as floats, there is no DataLoader, and only the server evaluates.
"""
import json
import os
from functools import cache
from pathlib import Path

import numpy
import torch
from flwr.app import ArrayRecord, Context, Message, MetricRecord, RecordDict
from flwr.clientapp import ClientApp
from flwr.serverapp import Grid, ServerApp
from flwr.serverapp.strategy import FedAvg
from torch import nn

FOLDER = Path(os.environ["FLOWER_JOB"])
JOB = json.loads((FOLDER / "job.json").read_text())
client, server = ClientApp(), ServerApp()


def floats(name: str) -> torch.Tensor:
    return torch.from_numpy(numpy.memmap(FOLDER / name, dtype=numpy.float32, mode="c"))


@cache
def samples(part: str) -> tuple[torch.Tensor, torch.Tensor]:
    return floats(part).view(-1, 784), torch.tensor(JOB["labels"][part])


@cache
def network() -> nn.Module:
    return nn.Sequential(nn.Linear(784, JOB["hidden"]), nn.ReLU(inplace=True), nn.Linear(JOB["hidden"], 10))


@client.train()
def train(message: Message, context: Context) -> Message:
    model = network()
    model.load_state_dict(message.content["arrays"].to_torch_state_dict())
    images, labels = samples("train")
    number = int(context.node_config["partition-id"])
    shard = torch.tensor(JOB["shards"][number])
    order = torch.Generator().manual_seed(message.content["config"]["server-round"] * len(JOB["shards"]) + number)
    optimizer = torch.optim.SGD(model.parameters(), lr=JOB["rate"], momentum=JOB["momentum"], fused=True)
    for _ in range(JOB["localEpochs"]):
        for batch in shard[torch.randperm(len(shard), generator=order)].split(JOB["batch"]):
            optimizer.zero_grad()
            nn.functional.cross_entropy(model(images[batch]), labels[batch]).backward()
            optimizer.step()
    reply = {"arrays": ArrayRecord(model.state_dict()), "metrics": MetricRecord({"num-examples": len(shard)})}
    return Message(RecordDict(reply), reply_to=message)


@torch.no_grad()
def evaluate(_round: int, arrays: ArrayRecord) -> MetricRecord:
    network().load_state_dict(arrays.to_torch_state_dict())
    images, labels = samples("test")
    return MetricRecord({"accuracy": (network()(images).argmax(1) == labels).float().mean().item()})


@server.main()
def serve(grid: Grid, _context: Context) -> None:
    # Orrery's parameter vector is in name order: in each layer the bias comes before the weight.
    nn.utils.vector_to_parameters(floats("weights").clone(), [parameter for _, parameter in sorted(network().named_parameters())])
    count = len(JOB["shards"])
    strategy = FedAvg(fraction_evaluate=0.0, min_train_nodes=count, min_available_nodes=count)
    result = strategy.start(grid, ArrayRecord(network().state_dict()), num_rounds=JOB["rounds"], evaluate_fn=evaluate)
    accuracy = result.evaluate_metrics_serverapp[JOB["rounds"]]["accuracy"]
    print(json.dumps({"accuracy": accuracy}), flush=True)


def simulate() -> None:
    from flwr.simulation import run_simulation  # Here, so that Ray's workers do not load it.

    ray_options = {"include_dashboard": False, "num_gpus": 0, "_node_ip_address": "127.0.0.1", "_temp_dir": str(FOLDER)}
    resources = {"num_cpus": 2, "num_gpus": 0}  # The default; more workers at once cost more memory and imports.
    run_simulation(server, client, len(JOB["shards"]), backend_config={"init_args": ray_options, "client_resources": resources})
