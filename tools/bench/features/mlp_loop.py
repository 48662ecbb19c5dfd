"""FedAvg of the network of mlp_trainer.py as a PyTorch loop over ten parts of a table."""
import copy
import json
import sys

import pandas as pd
import torch
from torch import nn

WORKERS = 10
ROUNDS = 5
BATCH = 64

rows = pd.read_csv(sys.argv[1])
y = torch.tensor((rows.pop("outcome") == "ill").to_numpy()).long()
x = torch.tensor(pd.get_dummies(rows).to_numpy("float32"))
x = (x - x.mean(0)) / x.std(0)
trained = len(x) * 4 // 5

torch.manual_seed(1)
model = nn.Sequential(nn.Linear(x.shape[1], 32), nn.ReLU(), nn.Linear(32, 2))
for _ in range(ROUNDS):
    states = []
    for part in torch.arange(trained).chunk(WORKERS):
        local = copy.deepcopy(model)
        optimizer = torch.optim.SGD(local.parameters(), lr=0.05, momentum=0.9)
        for batch in part[torch.randperm(len(part))].split(BATCH):
            optimizer.zero_grad()
            nn.functional.cross_entropy(local(x[batch]), y[batch]).backward()
            optimizer.step()
        states.append(local.state_dict())
    model.load_state_dict({key: sum(state[key] for state in states) / len(states) for key in states[0]})
    accuracy = (model(x[trained:]).argmax(1) == y[trained:]).float().mean().item()
print(json.dumps({"accuracy": accuracy}))
