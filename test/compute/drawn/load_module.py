"""Loads a file of torch_model.py in a fresh process, and prints its loss on the held-out rows and the refused modules."""
import json

import numpy as np
import torch
from orrery_trainer import TrainedModel

from torch_model import Net

model, rows = TrainedModel("run/model.safetensors"), np.load("rows.npz")


def is_reported(module):
    TrainedModel("run/model.safetensors", other_base=True).load_into(module)
    try:
        model.load_into(module)
    except ValueError as error:
        return "other_base=True" in str(error)
    return False


def change(name, module=None):
    module = module or Net()
    module.state_dict()[name].data.view(-1)[3] += 0.01
    return module


loaded = Net()
outputs = model.outputs(loaded, rows["x_test"])
modules = {
    "right": Net(),
    "trainable": Net().requires_grad_(True),
    "frozen": Net().requires_grad_(False),
    "widened": Net().double(),
    "otherLocal": change("own.weight"),
    "otherParameter": change("base"),
    "otherBuffer": change("table"),
    "changedAfterLoading": change("base", loaded),
}
loss = torch.nn.functional.cross_entropy(outputs, torch.as_tensor(rows["y_test"])).item()
print(json.dumps({"loss": loss, "reported": [name for name, module in modules.items() if is_reported(module)]}))
