"""A module with every way to tie tensors. Its training reads no rows, so that a plain loop can repeat it."""
import torch
from torch import nn

INPUTS = torch.linspace(-1, 1, 12).reshape(4, 3).sin()


class Net(nn.Module):
    def __init__(self, job=None):
        super().__init__()
        torch.manual_seed(5)
        self.first, self.same, self.turned = (nn.Linear(3, 3, bias=False) for _ in range(3))
        self.same.weight = self.first.weight
        self.turned.weight = nn.Parameter(self.first.weight.data.t())
        self.row = nn.Parameter(self.first.weight.data[1])  # In the state, this view comes before its source.
        self.block = self.again = nn.Sequential(nn.Linear(3, 3), nn.BatchNorm1d(3))
        self.register_buffer("calls", torch.tensor(0))
        self.first.register_buffer("calls", self.calls)

    def forward(self, x):
        self.first.calls += self.training
        return self.again(self.turned(self.block(self.same(self.first(x).tanh())).tanh()) + self.row)


def train(model, job=None):
    model.zero_grad()
    model(INPUTS).sub(INPUTS).square().mean().backward()
    for parameter in model.parameters():
        parameter.data -= 0.1 * parameter.grad
    return {"loss": 1}


def evaluate(model, job):
    return {"loss": 1, "accuracy": 1}


def learn(job, weights):
    model = job.module(weights)
    train(model)
    return {"weights": model.state_dict() if job.round == 1 else model}


def learn_from_one_row(job, weights):
    """One row is normalised as in evaluation, in the scenario's module and in one that the job makes."""
    row = INPUTS[:1]
    for module in (job.module(weights), nn.BatchNorm1d(3)):
        assert torch.equal(module.train()(row), module.eval()(row))
    assert nn.BatchNorm1d(3, track_running_stats=False)(row).abs().max() < 1e-4
    return {}


if __name__ == "__main__":
    from orrery_trainer import serve_torch

    serve_torch(Net, train=train, evaluate=evaluate, jobs=[learn, learn_from_one_row])
