"""The PyTorch side of swarm-torch.long.test.ts: the sites' trainers, and what plain loops say of their result."""
import json
import sys
import time
from pathlib import Path

import numpy as np
import torch
from torch import nn
from torch.optim.optimizer import register_optimizer_step_post_hook


def make_model(job=None):
    torch.manual_seed(0)
    return nn.Sequential(nn.Linear(2, 8), nn.Tanh(), nn.Linear(8, 2))


def read_rows(folder):
    table = np.loadtxt(Path(folder) / "train.csv", dtype=str, delimiter=",", skiprows=1)
    scaled = (table[:, :2].astype(float) - [55, 80]) / [15, 12]
    return torch.tensor(scaled, dtype=torch.float32), torch.tensor(table[:, 2] == "ill").long()


def descend(model, optimizer, x, y):
    optimizer.zero_grad()
    nn.functional.cross_entropy(model(x), y).backward()
    optimizer.step()


def serve():
    """Logs each batch, and a dot for each step that PyTorch takes. Waits after step N while a file hold-N exists."""
    from orrery_trainer import serve_torch

    def count_step(*_):
        with open("steps.log", "a") as log:
            log.write(".")
        while Path(f"hold-{Path('steps.log').stat().st_size}").exists():
            time.sleep(0.1)

    def log_batch(model, inputs):
        if model.training:
            with open("batches.log", "a") as log:
                print(inputs[0].tolist(), file=log)

    def make_logging_model(job):
        model = make_model()
        model.register_forward_pre_hook(log_batch)
        return model

    register_optimizer_step_post_hook(count_step)
    serve_torch(make_logging_model)


def serve_own_rows():
    """Reads its rows itself, so that only it knows their number."""
    from orrery_trainer import serve_torch

    def train(model, job):
        x, y = read_rows(job.site)
        optimizer = torch.optim.SGD(model.parameters(), lr=job.rate)
        for batch in job.batches(x, y):
            descend(model, optimizer, *batch)
        return {"loss": None, "samples": len(y)}

    serve_torch(make_model, train=train, evaluate=lambda model, job: {"loss": None, "samples": 0})


def logged_batches(folder):
    """The rows of a site's own file that its trainer was given, batch by batch."""
    x, y = read_rows(folder)
    for line in (Path(folder).parent / "batches.log").read_text().splitlines():
        chosen = torch.cdist(torch.tensor(json.loads(line)), x).argmin(1)
        yield x[chosen], y[chosen]


def diloco(model, folders):
    """Three rounds of four steps. As in a trainer, the inner optimiser is new in each round."""
    sites = [(logged_batches(folder), len(read_rows(folder)[1])) for folder in folders]
    outer = torch.optim.SGD(model.parameters(), lr=0.7, momentum=0.9, nesterov=True)
    rows = sum(count for _, count in sites)
    for _ in range(3):
        for shared in model.parameters():
            shared.grad = torch.zeros_like(shared)
        for batches, count in sites:
            local = make_model()
            local.load_state_dict(model.state_dict())
            inner = torch.optim.AdamW(local.parameters(), lr=0.05, weight_decay=0.01)
            for _ in range(4):
                descend(local, inner, *next(batches))
            for shared, own in zip(model.parameters(), local.parameters()):
                shared.grad += (shared - own).detach() * count / rows
        outer.step()


def synchronous(model, folders):
    """Three full-batch steps on the pooled rows."""
    optimizer = torch.optim.SGD(model.parameters(), lr=0.05, momentum=0.9, weight_decay=0.01)
    for _ in range(3):
        descend(model, optimizer, *(torch.cat(parts) for parts in zip(*map(read_rows, folders))))


def distance(method, file, *folders):
    """The largest difference between the weights of a file and those of the plain loop."""
    model = make_model()
    {"diloco": diloco, "synchronous": synchronous}[method](model, folders)

    content = Path(file).read_bytes()
    start = 8 + int.from_bytes(content[:8], "little")
    header, body = json.loads(content[8:start]), content[start:]
    stored = [np.frombuffer(body[slice(*header[name]["data_offsets"])], "<f4") for name in model.state_dict()]
    return float(np.abs(np.concatenate(stored) - nn.utils.parameters_to_vector(model.parameters()).detach().numpy()).max())


def distances(trainings):
    """`trainings` is JSON, and has a model file and its sites' folders under the name of each method."""
    print(json.dumps({method: distance(method, *paths) for method, paths in json.loads(trainings).items()}))


torch.set_num_threads(1)
globals()[sys.argv[1]](*sys.argv[2:])
