"""Trains the cases of FOLDER/cases.json as nn.Sequential, from N.safetensors to N.trained.safetensors, and prints their test losses."""
import json
import sys

import torch
from safetensors.torch import load_file, save_file
from torch import nn


def after(module, change):
    module.register_forward_pre_hook(lambda _, given: change(given[0]))
    return module


def module_of(text, shape, vocabulary):
    kind, *words = text.split()
    given = [word for word in words if "=" not in word]
    named = dict(word.split("=") for word in words if "=" in word)
    rank, bias = max(1, len(shape) - 1), named.get("bias") != "false"

    def sides(word):
        return tuple(shape[1:]) if word == "all" else (tuple(map(int, word.split("x"))) * rank)[:rank]

    def sliding():
        kernel, padding = sides(given[-1]), named.get("padding", "0")
        return kernel, sides(named.get("stride", given[-1])), tuple(k // 2 for k in kernel) if padding == "same" else sides(padding)

    return {
        "dense": lambda: after(nn.Linear(shape.numel(), int(given[0]), bias), lambda x: x.flatten(1)),
        "conv": lambda: getattr(nn, f"Conv{rank}d")(shape[0], int(given[0]), *sliding(), bias=bias),
        "maxpool": lambda: getattr(nn, f"MaxPool{rank}d")(*sliding()),
        "avgpool": lambda: getattr(nn, f"AvgPool{rank}d")(*sliding()),
        "batchnorm": lambda: getattr(nn, f"BatchNorm{rank}d")(shape[0]),
        "layernorm": lambda: nn.LayerNorm(shape[1:] if len(shape) == 2 else shape),
        "groupnorm": lambda: nn.GroupNorm(int(given[0]), shape[0]),
        "embedding": lambda: nn.Embedding(int(named.get("tokens", vocabulary)), int(given[0])),
        "embeddingbag": lambda: nn.EmbeddingBag(vocabulary, int(given[0])),
        "dropout": lambda: nn.Dropout(float(given[0])),
        "leakyrelu": lambda: nn.LeakyReLU(float(given[0])),
        "reshape": lambda: after(nn.Unflatten(1, tuple(map(int, given[0].split("x")))), lambda x: x.flatten(1)),
        "transpose": lambda: after(nn.Identity(), lambda x: x.transpose(1, 2).contiguous()),
        "relu": nn.ReLU, "elu": nn.ELU, "gelu": nn.GELU, "silu": nn.SiLU, "sigmoid": nn.Sigmoid, "tanh": nn.Tanh, "flatten": nn.Flatten,
    }[kind]()


def train(case, path):
    model, options = case["model"], case["options"]
    x, y = torch.tensor(case["x"]).reshape(-1, *model["shape"]), torch.tensor(case["y"])
    y = y if model["loss"] == "cross-entropy" else y.reshape(len(x), -1)
    loss = {"cross-entropy": nn.CrossEntropyLoss, "mse": nn.MSELoss, "mae": nn.L1Loss, "huber": nn.HuberLoss}[model["loss"]]()
    net = nn.Sequential()
    for text in model["layers"]:
        net.append(module_of(text, net.eval()(x).shape[1:], model.get("vocabulary")))
    net.train().load_state_dict(load_file(f"{path}.safetensors"))
    start = [weight.detach().clone() for weight in net.parameters()]
    kind = {"sgd": torch.optim.SGD, "adam": torch.optim.Adam, "adamw": torch.optim.AdamW}[options["optimizer"]]
    more = {"momentum": options["momentum"]} if kind is torch.optim.SGD else {}
    optimizer = kind(net.parameters(), lr=options["rate"], weight_decay=options["weightDecay"], **more)
    for order in case["orders"]:
        for batch in torch.tensor(order).split(options["batch"]):
            optimizer.zero_grad()
            distance = sum((now - first).square().sum() for now, first in zip(net.parameters(), start))
            (loss(net(x[batch]), y[batch]) + options["proximal"] / 2 * distance).backward()
            optimizer.step()
    save_file(net.state_dict(), f"{path}.trained.safetensors")
    return loss(net.eval()(x), y).item()


torch.set_num_threads(1)
folder = sys.argv[1]
torch.save(nn.Linear(2, 2).state_dict(), f"{folder}/zip.pt")
torch.save(nn.Linear(2, 2).state_dict(), f"{folder}/pickle.pt", _use_new_zipfile_serialization=False)
with open(f"{folder}/cases.json") as file:
    print(json.dumps([train(case, f"{folder}/{index}") for index, case in enumerate(json.load(file))]))
