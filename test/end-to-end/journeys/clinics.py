"""The clinics' trainer. It notes which rows each training is given and takes, in the folder of its first argument."""
import json
import sys
import time
from pathlib import Path

import torch
from orrery_trainer import serve_torch

NOTES = Path(sys.argv[1])


def count_marked(x: torch.Tensor) -> int:
    """Only the patient who withdraws has such a pulse."""
    return int((x[:, 0] > 4).sum())


def note(**fields: int) -> None:
    if NOTES.exists():
        with open(NOTES / "trainings.jsonl", "a") as file:
            print(json.dumps(fields), file=file)


def train(model: torch.nn.Module, job) -> dict:
    given, taken = count_marked(job.x), 0
    optimizer = torch.optim.SGD(model.parameters(), lr=job.rate)
    for x, y in job.batches():
        taken += count_marked(x)
        optimizer.zero_grad()
        torch.nn.functional.cross_entropy(model(x), y).backward()
        optimizer.step()
    note(round=job.round, rows=len(job.x), given=given, taken=taken)
    # Only the erasure ends this training, so it falls into the second round on any machine.
    while NOTES.exists() and given > 0 and job.round == 2:
        time.sleep(1)
    return {"loss": None}


serve_torch(lambda job: torch.nn.Linear(1, 2), train=train)
