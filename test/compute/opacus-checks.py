"""Measures the DP-SGD of serve_torch beside Opacus's own, and prints the figures for opacus.long.test.ts as JSON."""
import json
import warnings
from unittest import mock

import numpy as np
import torch
from opacus import PrivacyEngine
from opacus.accountants import PRVAccountant
from orrery_trainer import serve_torch
from orrery_trainer.secret_random import SecretRandom
from scipy import stats
from torch import nn

ROWS, SECRET = 24, "5a" * 32
X = np.random.default_rng(1).normal(size=(ROWS, 5)).astype(np.float32) * np.linspace(0.1, 9, ROWS, dtype=np.float32)[:, None]
Y = np.arange(ROWS) % 3
ORIGIN = {"seed": 1, "data": {"shape": [5], "classes": 3, "predict": "classes"}}


def mlp(_job=None, hidden=8, between=nn.ReLU):
    torch.manual_seed(0)
    return nn.Sequential(nn.Linear(5, hidden), between(), nn.Linear(hidden, 3))


def half_frozen(_job):
    model = mlp()
    model[0].requires_grad_(False)
    return model


class Centring(nn.Module):
    def forward(self, x):
        return x - 0.5 * x.mean(0)


def update(make_model=mlp, x=X, momentum=0, privacy=(), y=Y, data=(), rows_of_persons=None, **served):
    """The change of the weights in one call, and the reply."""
    with mock.patch("orrery_trainer.pytorch.answer_requests") as answer_requests:
        serve_torch(make_model, **served)
    server = answer_requests.call_args.args[0]
    origin = {**ORIGIN, "data": {**ORIGIN["data"], **dict(data)}}
    described, first = server.answer({**origin, "call": "initialize", "privacy": {"mechanism": "dp-sgd"}}, {})
    before = np.concatenate(first)
    mechanism = {"mechanism": "dp-sgd", "clip": 2, "noiseMultiplier": 0, "samplingRate": 1, "steps": 1, "secret": SECRET, **dict(privacy or ())}
    settings = {"worker": "worker-00", "round": 1, "rate": 1, "momentum": momentum, "optimizer": "sgd", "weightDecay": 0}
    head = {**origin, **settings, "call": "train", "tensors": described["tensors"], "privacy": None if privacy is None else mechanism}
    grouping = {} if rows_of_persons is None else {"rowsOfPersons": np.array(rows_of_persons, np.int32)}
    reply, after = server.answer(head, {"weights": before.copy(), "x": x, "y": y, **grouping})
    return np.concatenate(after) - before, reply


def loop(batches=lambda job: job.batches(), after_step=lambda model, optimizer, x: None, loss=nn.functional.cross_entropy):
    def train(model, job):
        optimizer = torch.optim.SGD(model.parameters(), lr=job.rate, momentum=job.momentum)
        for x, y in batches(job):
            optimizer.zero_grad()
            loss(model(x), y).backward()
            optimizer.step()
            after_step(model, optimizer, x)
        return {"loss": 7, "auc": 0.7}

    return train


def by_opacus(steps):
    model, x, y = mlp(), torch.tensor(X), torch.tensor(Y)
    before = nn.utils.parameters_to_vector(model.parameters()).detach()
    loader = torch.utils.data.DataLoader(torch.utils.data.TensorDataset(x, y), batch_size=ROWS)
    optimizer = torch.optim.SGD(model.parameters(), lr=1, momentum=0.9)
    model, optimizer, _ = PrivacyEngine().make_private(module=model, optimizer=optimizer, data_loader=loader, noise_multiplier=0, max_grad_norm=2)
    for _ in range(steps):
        optimizer.zero_grad()
        nn.functional.cross_entropy(model(x), y).backward()
        optimizer.step()
    return (nn.utils.parameters_to_vector(model.parameters()).detach() - before).numpy()


def distance(first, second):
    return float(np.abs(first - second).max())


def influence(value, **options):
    """How far replacing one row moves the sum of clipped gradients, in clipping norms."""
    other = X.copy()
    other[0] = value
    return float(np.linalg.norm(update(**options)[0] - update(x=other, **options)[0]) * ROWS / 2)


VISITS = [1, 5, 2, 13, 3]
ALIKE = np.tile(X[-1], (50, 1)), np.zeros(50, np.int64)


def added_influence(x, y, added=(50,), rate: float = 1, secret: str = SECRET, **way) -> float:
    """How far further rows move the sum before noise, in clipping norms. `added` divides them among persons."""
    privacy = {"clip": 0.1, "samplingRate": rate, "secret": secret}
    sum_of = lambda visits, **rows: update(rows_of_persons=visits, privacy=privacy, **rows, **way)[0] * len(visits) * rate
    larger = sum_of([*VISITS, *added], x=np.concatenate([X, x]), y=np.concatenate([Y, y]))
    return float(np.linalg.norm(larger - sum_of(VISITS)) / 0.1)


def draw_person(seed: int) -> tuple:
    random = np.random.default_rng(seed)
    x = (random.normal(size=(50, 5)) + random.normal(size=5) * 10.0 ** seed).astype(np.float32)
    x[random.integers(50, size=2), 0] = np.inf, 1e30
    return x, random.integers(1 + seed % 3, size=50)


def noise_of(**served):
    """In units of the deviation that is asked for."""
    wide = {"make_model": lambda job: mlp(hidden=4000), **served}
    noisy, plain = (update(privacy={"noiseMultiplier": multiplier, "samplingRate": 0.25}, **wide)[0] for multiplier in (1.5, 0))
    noise = (noisy - plain) * 0.25 * ROWS / (1.5 * 2)
    return {"deviation": float(noise.std()), "pOfNormal": float(stats.kstest(noise, "norm").pvalue)}


def refusal(**options):
    try:
        update(privacy={"steps": 2}, **options)
    except ValueError as error:
        return str(error)
    return "accepted"


def is_batched(make_model):
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        update(make_model)
    return not any("one example at a time" in str(warning.message) for warning in caught)


def epsilon_of(stated):
    accountant = PRVAccountant()
    for _ in range(stated["steps"]):
        accountant.step(noise_multiplier=stated["noiseMultiplier"], sample_rate=stated["samplingRate"])
    return accountant.get_epsilon(1e-5)


def plain_step(model, loss, y, rows=slice(None)):
    """The step of plain PyTorch at the rate 1."""
    loss(model(torch.tensor(X[rows])), torch.tensor(y[rows])).backward()
    return -torch.cat([parameter.grad.flatten() for parameter in model.parameters()]).numpy()


def single(_job=None, last=nn.Identity):
    torch.manual_seed(0)
    return nn.Sequential(nn.Linear(5, 1), last())


UNCLIPPED = {"clip": 1e6}
SKEWED, WEIGHTS = np.repeat([0, 1, 2], [16, 6, 2]), torch.tensor([3.0, 8, 24])
BINARY = {"y": SKEWED.clip(max=1), "data": {"classes": 2}}
weighted, positive = nn.CrossEntropyLoss(WEIGHTS), nn.BCEWithLogitsLoss(pos_weight=torch.tensor(2.0))


def clipped_step(make_model, loss, y, norms):
    """The mean of the examples' steps, each with the norm of its class."""
    steps = [plain_step(make_model(), loss, y, slice(row, row + 1)) for row in range(ROWS)]
    return np.mean([step / np.linalg.norm(step) * norms[label] for step, label in zip(steps, y)], 0)


def weighted_distances():
    smoothed = nn.CrossEntropyLoss(WEIGHTS, label_smoothing=0.1)
    for loss in (weighted, smoothed, lambda outputs, y: nn.functional.nll_loss(outputs.log_softmax(1), y, WEIGHTS)):
        for way in ({"loss": loss}, {"train": loop(loss=loss), "public_class_weights": True}):
            yield distance(update(y=SKEWED, privacy=UNCLIPPED, **way)[0], plain_step(mlp(), loss, SKEWED))
            yield distance(update(y=SKEWED, privacy={"clip": 0.024}, **way)[0], clipped_step(mlp, loss, SKEWED, [0.003, 0.008, 0.024]))
    expected = clipped_step(single, lambda outputs, y: positive(outputs[:, 0], y.float()), BINARY["y"], [0.001, 0.002])
    yield distance(update(single, privacy={"clip": 0.002}, loss=positive, **BINARY)[0], expected)


def single_output_distances():
    labels, numbers = BINARY["y"][:, None].astype(np.float32), {"y": X[:, :1] / 9, "data": {"classes": 1, "predict": "numbers"}}
    squeezing = lambda outputs, y: positive(outputs.squeeze(), y.float())
    for model in (single, lambda job: single(last=lambda: nn.Flatten(0))):
        for privacy in (None, UNCLIPPED):
            for loss in (None, positive, squeezing, lambda outputs, y: positive(outputs, y)):
                expected = plain_step(single(), positive if loss else nn.BCEWithLogitsLoss(), labels)
                yield distance(update(model, privacy=privacy, loss=loss, **BINARY)[0], expected)
            for loss in (None, nn.L1Loss()):
                yield distance(update(model, privacy=privacy, loss=loss, **numbers)[0], plain_step(single(), loss or nn.MSELoss(), numbers["y"]))


def warnings_of(loss, **options):
    """In Orrery's loop, and in a user's."""
    return [update(**way, **options)[1].get("warning") for way in ({"loss": loss}, {"train": loop(loss=loss)})]


sparse = {"noiseMultiplier": 1.1, "samplingRate": 0.05, "steps": 40}  # Three samples of ten are empty.
own_data = loop(lambda job: job.batches(torch.tensor(X), torch.tensor(Y)))
in_place, mixing = (lambda job: mlp(between=lambda: nn.ReLU(inplace=True))), (lambda job: mlp(between=Centring))
noisy, reply = update(privacy=sparse, train=own_data)
random = SecretRandom(SECRET, "sampling")
sizes = [len(random.poisson_sample(100, 0.2)) for _ in range(10_000)]
ways = [{}, {"make_model": in_place}, {"loss": nn.CrossEntropyLoss()}, {"train": loop()}, {"train": own_data}]
print(json.dumps({
    "fromOpacus": [distance(update(momentum=0.9, privacy={"steps": 3}, **way)[0], by_opacus(3)) for way in ways],
    "weightedFromPyTorch": list(weighted_distances()),
    "singleFromPyTorch": list(single_output_distances()),
    "singleAccuracies": [update(single, privacy=None, **BINARY)[1]["accuracy"], np.mean((single()(torch.tensor(X))[:, 0] > 0).numpy() == BINARY["y"])],
    "undeclaredWeights": distance(update(train=loop(loss=weighted))[0], update()[0]),
    "warnings": {
        "dropout": warnings_of(nn.CrossEntropyLoss(), make_model=lambda job: mlp(between=nn.Dropout)),
        "weighted": warnings_of(weighted),
        "public": warnings_of(weighted, public_class_weights=True),
        "byHand": warnings_of(lambda outputs, y: nn.functional.cross_entropy(outputs, y, WEIGHTS, reduction="sum") / WEIGHTS[y].sum()),
        "mixing": warnings_of(nn.CrossEntropyLoss(), make_model=mixing),
        "sum": warnings_of(nn.CrossEntropyLoss(reduction="sum")),
        "variance": warnings_of(lambda outputs, y: outputs.var(0).sum()),
        "random": warnings_of(lambda outputs, y: (outputs * torch.randn(3)).mean()),
    },
    "isBatched": [is_batched(model) for model in (mlp, lambda job: mlp(between=nn.Dropout), mixing)],
    "influences": [influence(value, **way) for value in (1e4, np.nan) for way in ({}, {"make_model": mixing}, {"loss": weighted}, {"train": loop()})],
    "persons": {
        "drawn": [added_influence(*draw_person(seed), **way) for seed in range(4) for way in ({}, {"make_model": mixing}, {"loss": weighted}, {"train": loop()})],
        "alike": [added_influence(*ALIKE, **way) for way in ({}, {"train": loop()}, {"added": [1] * 50})],
        "withoutRows": [added_influence(X[:0], Y[:0], added=[0, 0], **way) for way in ({}, {"train": loop()})],
        "sampled": sorted({round(added_influence(*ALIKE, rate=0.5, secret=f"{secret:064x}"), 2) for secret in range(10)}),
        "confirmed": update(rows_of_persons=VISITS, train=own_data)[1]["privacy"]["persons"],
        "reordered": refusal(rows_of_persons=VISITS, train=loop(lambda job: job.batches(job.x.flip(0), job.y.flip(0)))),
    },
    "noises": [noise_of(), noise_of(train=loop())],
    "sampleSizes": {"mean": np.mean(sizes), "variance": np.var(sizes)},
    "sameSecret": distance(update(privacy=sparse, train=own_data)[0], noisy),
    "otherSecret": distance(update(privacy={**sparse, "secret": SECRET[:-1] + "b"}, train=own_data)[0], noisy),
    "otherLoop": distance(update(privacy=sparse)[0], noisy),
    "withBase": distance(update(half_frozen, privacy=sparse, train=own_data, base="first layer")[0], update(half_frozen, privacy=sparse)[0][-27:]),
    "reply": reply,
    "epsilon": epsilon_of(reply["privacy"]),
    "refusals": {
        "ownBatches": refusal(train=loop(lambda job: [(job.x, job.y)])),
        "twoPasses": refusal(train=loop(lambda job: (batch for _ in range(2) for batch in job.batches()))),
        "earlyEnd": refusal(train=loop(lambda job: (batch for _, batch in zip(range(ROWS), job.batches())))),
        "byHand": refusal(train=loop(after_step=lambda model, optimizer, x: model[0].bias.data.add_(x.sum()))),
        "scheduler": refusal(train=loop(after_step=lambda model, optimizer, x: optimizer.param_groups[0].update(lr=0.5))),
        "base": refusal(make_model=half_frozen, base="first layer", train=loop(after_step=lambda model, optimizer, x: model[0].bias.add_(1))),
        "sigmoid": refusal(make_model=lambda job: single(last=nn.Sigmoid), loss=nn.BCELoss(), **BINARY),
        "batchNorm": refusal(make_model=lambda job: mlp(between=lambda: nn.BatchNorm1d(8))),
    },
}))
