"""The loss and the predictor of FedProto. fedproto.ts has the roles, and cites the paper."""
from collections import OrderedDict

import torch
from orrery_trainer import serve_torch
from torch import nn
from torch.nn.functional import cross_entropy, mse_loss

# The score of a class that has no prototype. It is finite, because outputs must be.
UNKNOWN_CLASS_SCORE = -1e4


def make_model(job):
    body = nn.Sequential(nn.Flatten(), nn.Linear(job.inputs, 32), nn.ReLU())
    return nn.Sequential(OrderedDict(body=body, head=nn.Linear(32, job.classes)))


def learn(job, weights, shared, strength):
    shared = shared or {}
    model = job.module(weights)
    optimizer = job.make_optimizer(model.parameters())
    for x, y in job.batches():
        features = model.body(x)
        # A row whose class has no shared prototype is its own target, and so adds nothing.
        targets = torch.stack([shared.get(str(label), own) for label, own in zip(y.tolist(), features.detach())])
        loss = cross_entropy(model.head(features), y) + strength * mse_loss(features, targets)
        optimizer.zero_grad()
        loss.backward()
        optimizer.step()

    with torch.no_grad():
        members = {str(label): model.body(job.x[job.y == label]) for label in job.y.unique().tolist()}
    prototypes = {label: features.mean(0) for label, features in members.items()}
    counts = {label: len(features) for label, features in members.items()}
    return {"weights": model, "known": {**prototypes, **shared}, "prototypes": prototypes, "counts": counts}


@torch.no_grad()
def find_nearest(job, weights, known):
    features = job.module(weights).body(job.x)
    scores = torch.full((len(features), job.classes), UNKNOWN_CLASS_SCORE)
    for label, prototype in known.items():
        scores[:, int(label)] = -(features - prototype).square().sum(1)
    return scores


serve_torch(make_model, jobs=[learn, find_nearest])
