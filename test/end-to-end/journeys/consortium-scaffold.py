"""SCAFFOLD for a logistic regression in PyTorch, as a coordinator submits it."""
import torch
from orrery_trainer import Strategy, serve_torch


def make_model(job):
    model = torch.nn.Linear(job.inputs, 1)
    for parameter in model.parameters():
        torch.nn.init.zeros_(parameter)
    return model


def start(weights):
    zeros = {name: torch.zeros_like(tensor) for name, tensor in weights.items()}
    return {"c": zeros, "ci": zeros}


def local(job, weights, c, ci):
    model = job.module(weights)
    optimizer = torch.optim.SGD(model.parameters(), job.rate)
    for _ in range(3):
        optimizer.zero_grad()
        torch.nn.functional.binary_cross_entropy_with_logits(model(job.x)[:, 0], job.y.float()).backward()
        for name, parameter in model.named_parameters():
            parameter.grad += c[name] - ci[name]
        optimizer.step()
    change = {name: (weights[name] - y) / (3 * job.rate) - c[name] for name, y in model.state_dict().items()}
    return {"weights": model, "change": change, "ci": {name: ci[name] + change[name] for name in ci}}


def combine(weights, c, mean, share):
    moved = {name: weights[name] + mean["update"][name] for name in weights}
    return {"weights": moved, "c": {name: c[name] + share * mean["change"][name] for name in c}}


scaffold = Strategy(
    broadcast=["c"], worker_state=["ci"], sums=["update", "change"], weighs="equally", start=start, local=local, combine=combine
)
serve_torch(make_model, strategy=scaffold)
