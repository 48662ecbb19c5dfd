"""Federated rounds with PyTorch's optimisers and schedulers. Reads a job as JSON, and prints the last weights of each case."""
import json
import sys

import torch
from torch import optim
from torch.nn.functional import cross_entropy

job = json.load(sys.stdin)
shards = [(torch.tensor(shard["values"]).view(-1, 2), torch.tensor(shard["labels"])) for shard in job["shards"]]
sizes = [len(labels) for _, labels in shards]


def loss_of(weights, rows, labels):
    bias1, weight1, bias2, weight2 = weights.split([4, 8, 3, 12])
    return cross_entropy((rows @ weight1.view(4, 2).T + bias1).relu() @ weight2.view(3, 4).T + bias2, labels)


def run(server=("SGD", {"lr": 1}), client=("SGD", {"lr": 0.1}), scheduler=None, mu=0, scaffold=False):
    x = torch.tensor(job["weights"], requires_grad=True)
    outer = getattr(optim, server[0])([x], **server[1])
    schedule = scheduler and getattr(optim.lr_scheduler, scheduler[0])(outer, **scheduler[1])
    controls = [torch.zeros_like(x) for _ in shards]
    for workers in job["rounds"]:
        common = sum(size * control for size, control in zip(sizes, controls)) / sum(sizes)
        x.grad = torch.zeros_like(x)
        for worker in workers:
            y = x.detach().clone().requires_grad_()
            inner = getattr(optim, client[0])([y], **client[1])
            gradients = []
            for _ in range(job["steps"]):
                inner.zero_grad()
                (loss_of(y, *shards[worker]) + mu / 2 * (y - x.detach()).square().sum()).backward()
                gradients.append(y.grad.clone())
                y.grad += common - controls[worker]
                inner.step()
            if scaffold:
                controls[worker] = torch.stack(gradients).mean(0)
            x.grad += (x - y).detach() * sizes[worker] / sum(sizes[other] for other in workers)
        outer.step()
        if schedule:
            schedule.step()
    return x.tolist()


print(json.dumps([run(**case) for case in job["cases"]]))
