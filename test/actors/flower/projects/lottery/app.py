"""Flower's FedAvg for two rounds, with the flaw that the key `case` names."""
import random
import time

import numpy as np
from flwr.app import ArrayRecord, Message, MetricRecord, RecordDict
from flwr.clientapp import ClientApp
from flwr.serverapp import ServerApp
from flwr.serverapp.strategy import FedAvg

server, client = ServerApp(), ClientApp()


@client.train()
def train(message, context):
    site = context.node_config["partition-id"]
    if context.run_config["case"] == "draw" and random.random() < 0.05:
        raise ValueError("a rare batch")
    weights = (message.content["arrays"].to_numpy_ndarrays()[0] + site + 1) / 2
    metrics = MetricRecord({"num-examples": 10, "site": site})
    return Message(RecordDict({"arrays": ArrayRecord([weights]), "metrics": metrics}), reply_to=message)


@server.main()
def main(grid, context):
    case = context.run_config["case"]

    def read_metrics(records, _key):
        sites = [record["metrics"]["site"] for record in records]
        if case == "order" and sites[:3] == [0, 1, 2]:
            raise ValueError("a rare order")
        return MetricRecord()

    class Trusting(FedAvg):
        def aggregate_train(self, server_round, replies):
            if case == "sampled" and any(reply.has_error() for reply in replies):
                raise ValueError("a failed client")
            return super().aggregate_train(server_round, replies)

    if case == "patient":
        for _ in range(120):
            grid.get_node_ids()
            time.sleep(60)

    strategy = Trusting(
        fraction_train=0.1 if case == "sampled" else 1.0,
        fraction_evaluate=0.0,
        min_available_nodes=99 if case == "greedy" else 2,
        train_metrics_aggr_fn=read_metrics,
    )
    strategy.start(grid=grid, initial_arrays=ArrayRecord([np.zeros(4)]), num_rounds=2)
