"""A Flower app: linear regression by FedAvg, on generated samples."""
import numpy as np
from flwr.app import ArrayRecord, ConfigRecord, Message, MetricRecord, RecordDict
from flwr.clientapp import ClientApp
from flwr.serverapp import ServerApp
from flwr.serverapp.strategy import FedAvg

client = ClientApp()
server = ServerApp()


@client.train()
def train(message, context):
    random = np.random.default_rng(context.node_config["partition-id"])
    inputs = random.normal(size=(context.node_config["samples"], 3))
    [weights] = message.content["arrays"].to_numpy_ndarrays()
    errors = inputs @ weights - inputs @ np.array([1.5, -2.0, 0.5])
    weights = weights - message.content["config"]["rate"] * inputs.T @ errors / len(errors)
    metrics = MetricRecord({"loss": float(np.mean(errors**2)), "num-examples": len(errors)})
    return Message(RecordDict({"arrays": ArrayRecord([weights]), "metrics": metrics}), reply_to=message)


@server.main()
def main(grid, context):
    FedAvg(fraction_evaluate=0).start(
        grid=grid,
        initial_arrays=ArrayRecord([np.zeros(3)]),
        train_config=ConfigRecord({"rate": 0.3}),
        num_rounds=context.run_config["rounds"],
    )
