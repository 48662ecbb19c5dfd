"""Two layers of one shape. The config says what clients train and return, and what the server sends and loads."""
import os

import numpy as np
from flwr.app import ArrayRecord, Context, Message, RecordDict
from flwr.clientapp import ClientApp
from flwr.serverapp import Grid, ServerApp

ROUNDS = 4
FIRST = np.linspace(1, 2, 12).reshape(2, 6)
LAYERS = {"both": slice(0, 2), "second": slice(1, 2), "none": slice(0, 0)}
server, client = ServerApp(), ClientApp()


@client.train()
def train(message: Message, context: Context) -> Message:
    model, config = np.array(message.content["arrays"].to_numpy_ndarrays()), context.run_config
    target = np.random.default_rng(context.node_config["partition-id"]).normal(size=model.shape)
    model[LAYERS[config["trains"]]] += 0.3 * np.tanh(target - model)[LAYERS[config["trains"]]]
    return Message(RecordDict({"arrays": ArrayRecord(list(model[LAYERS[config["returns"]]]))}), reply_to=message)


def load(what: str) -> "tuple[int, np.ndarray]":
    if not os.path.exists("last.npz"):
        return 0, FIRST
    saved = np.load("last.npz")
    done, model = int(saved["done"]), saved["model"]
    return {
        "all": (done, model),
        "nothing": (0, FIRST),
        "weights": (0, model),
        "rounded": (done, model.astype("float16").astype(float)),
        "older": (done - 1, saved["before"]),
        "round": (done, FIRST),
        "random": (done, np.random.normal(size=model.shape)),
        "stale": (done, saved["before"]),
    }[what]


@server.main()
def main(grid: Grid, context: Context) -> None:
    config = context.run_config
    (done, model), before = load(config["loads"]), 0
    for number in range(done + 1, ROUNDS + 1):
        content = RecordDict({"arrays": ArrayRecord(list(model - before if config["server"] == "changes" else model))})
        replies = grid.send_and_receive([Message(content, node, "train") for node in grid.get_node_ids()])
        results = [reply.content["arrays"].to_numpy_ndarrays() for reply in replies if reply.has_content()]
        before, model = model, model.copy()
        if results and config["server"] != "drops":
            model[LAYERS[config["returns"]]] = np.mean(results, axis=0)
        np.savez("new.npz", done=number, model=model, before=before)
        os.replace("new.npz", "last.npz")
