"""SCAFFOLD as a strategy of two functions in PyTorch, for tools/bench/plain-loop.ts."""
import torch
from orrery_trainer import Strategy, serve_torch
from torch import nn


def make_model(job):
    return nn.Sequential(nn.Flatten(), nn.Linear(job.inputs, 64), nn.ReLU(), nn.Linear(64, job.classes))


def start(weights):
    zeros = {name: torch.zeros_like(tensor) for name, tensor in weights.items()}
    return {"c": zeros, "ci": zeros}


def local(job, weights, c, ci):
    model = job.module(weights)
    optimizer = job.make_optimizer(model.parameters())
    correction = {name: c[name] - ci[name] for name in weights}
    for x, y in job.batches():
        optimizer.zero_grad()
        nn.functional.cross_entropy(model(x), y).backward()
        for name, parameter in model.named_parameters():
            parameter.grad += correction[name]
        optimizer.step()
    trained = model.state_dict()
    change = {name: (weights[name] - trained[name]) / (job.batch_count * job.rate) - c[name] for name in weights}
    return {"weights": model, "change": change, "ci": {name: ci[name] + change[name] for name in weights}}


def combine(weights, c, mean, share):
    return {
        "weights": {name: weights[name] + mean["update"][name] for name in weights},
        "c": {name: c[name] + share * mean["change"][name] for name in weights},
    }


scaffold = Strategy(
    broadcast=["c"], worker_state=["ci"], sums=["update", "change"], weighs="equally", start=start, local=local, combine=combine
)
serve_torch(make_model, strategy=scaffold)
