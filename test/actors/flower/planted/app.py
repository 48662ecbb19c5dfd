"""Client k adds k + 1 to a weight. The summaries of messages show the weight, and each client's count of calls."""
import os
import time

import numpy as np
from flwr.app import ArrayRecord, Message, MetricRecord, RecordDict
from flwr.clientapp import ClientApp
from flwr.serverapp import ServerApp

server, client = ServerApp(), ClientApp()


@client.train()
def train(message, context):
    bug = context.run_config["bug"]
    if bug == "client raises":
        raise KeyError("planted")
    if bug == "exits":
        os._exit(3)

    time.sleep(context.node_config.get("sleep", 0))
    calls = context.state.get("count", {"calls": 0})["calls"] + 1
    context.state["count"] = MetricRecord({"calls": calls})
    if "log" in context.node_config:
        with open(context.node_config["log"], "a") as log:
            log.write(".")
            context.state["count"]["logged"] = log.tell()

    weights = message.content["arrays"].to_numpy_ndarrays()[0] + context.node_config["partition-id"] + 1
    content = RecordDict({"arrays": ArrayRecord([weights]), "count": context.state["count"]})
    if bug == "trusts rows":
        content["metrics"] = MetricRecord({"num-examples": 10})
    return Message(content, reply_to=message)


def exchange(grid, messages, pull_after):
    if not pull_after:
        return grid.send_and_receive(messages, timeout=3600)
    ids = grid.push_messages(messages)
    time.sleep(pull_after)
    grid.get_node_ids()
    time.sleep(pull_after)
    return grid.pull_messages(ids)


@server.main()
def main(grid, context):
    config = context.run_config
    bug, weights, first_nodes = config["bug"], np.full(2, 10.0), grid.get_node_ids()
    if bug == "unrepeatable":
        weights += os.getpid()

    for _ in range(config["rounds"]):
        while bug == "waits for ids" and not set(first_nodes) <= set(grid.get_node_ids()):
            time.sleep(60)
        while not (nodes := grid.get_node_ids()):
            time.sleep(10)
        if bug == "asks twice":
            assert grid.get_node_ids() == nodes

        content = RecordDict({"arrays": ArrayRecord([weights]), "shown": MetricRecord({"weight": float(weights[0])})})
        replies = exchange(grid, [Message(content, node, "train") for node in nodes], config["pull-after"])
        if bug == "trusts replies":
            print(replies[0].content.keys())

        arrays = [reply.content["arrays"].to_numpy_ndarrays()[0] for reply in replies if not reply.has_error()]
        if arrays or bug == "divides by zero":
            weights = sum(arrays, np.zeros(2)) / len(arrays)
        if bug == "trusts rows":
            weights = np.average(arrays, axis=0, weights=[reply.content["metrics"]["num-examples"] for reply in replies])
