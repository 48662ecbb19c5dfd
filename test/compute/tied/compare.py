"""Prints for each FILE:STEPS how far the outputs of that model file are from those of a plain loop."""
import json
import sys

from orrery_trainer import TrainedModel

from net import INPUTS, Net, train


def distance(path, steps):
    plain, loaded = Net(), TrainedModel(path).load_into(Net())
    for _ in range(int(steps)):
        train(plain)
    assert loaded.calls == plain.calls
    # One more step shows that the loaded tensors are still tied.
    for model in (plain, loaded):
        train(model.train())
    return (plain.eval()(INPUTS) - loaded.eval()(INPUTS)).abs().max().item()


print(json.dumps([distance(*word.split(":")) for word in sys.argv[1:]]))
