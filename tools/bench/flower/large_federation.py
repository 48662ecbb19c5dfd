"""Flower's side of tools/bench/large-models.ts: FedAvg over NumPy arrays. Only the server evaluates."""
import json
from pathlib import Path

import numpy
from flwr.app import Array, ArrayRecord, Context, Message, MetricRecord, RecordDict
from flwr.clientapp import ClientApp
from flwr.serverapp import Grid, ServerApp
from flwr.serverapp.strategy import FedAvg

import large_model
from large_model import JOB

client, server = ClientApp(), ServerApp()


def record_of(weights: dict[str, numpy.ndarray]) -> ArrayRecord:
    return ArrayRecord({name: Array(array) for name, array in weights.items()})


def weights_of(record: ArrayRecord) -> dict[str, numpy.ndarray]:
    return {name: array.numpy() for name, array in record.items()}


@client.train()
def train(message: Message, context: Context) -> Message:
    worker, round_number = int(context.node_config["partition-id"]), message.content["config"]["server-round"]
    weights = large_model.train(weights_of(message.content["arrays"]), worker, round_number)
    reply = {"arrays": record_of(weights), "metrics": MetricRecord({"num-examples": 1})}
    return Message(RecordDict(reply), reply_to=message)


def evaluate(_round: int, arrays: ArrayRecord) -> MetricRecord:
    return MetricRecord({"accuracy": large_model.score(weights_of(arrays))})


@server.main()
def serve(grid: Grid, _context: Context) -> None:
    strategy = FedAvg(fraction_evaluate=0.0, min_train_nodes=JOB["workers"], min_available_nodes=JOB["workers"])
    result = strategy.start(grid, record_of(large_model.first_weights()), num_rounds=JOB["rounds"], evaluate_fn=evaluate)
    print(json.dumps(dict(result.evaluate_metrics_serverapp[JOB["rounds"]])), flush=True)


def simulate() -> None:
    from flwr.simulation import run_simulation  # Here, so that Ray's workers do not load it.

    folder = str(Path(__file__).parent)
    ray_options = {"include_dashboard": False, "num_gpus": 0, "_node_ip_address": "127.0.0.1", "_temp_dir": folder}
    resources = {"num_cpus": 2, "num_gpus": 0}
    run_simulation(server, client, JOB["workers"], backend_config={"init_args": ray_options, "client_resources": resources})
