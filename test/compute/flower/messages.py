"""A project of Flower's Message API."""
import task
from flwr.app import Array, ArrayRecord, ConfigRecord, Message, MetricRecord, RecordDict
from flwr.clientapp import ClientApp
from flwr.serverapp import ServerApp, strategy


def record(arrays):
    return ArrayRecord({key: Array(array) for key, array in arrays.items()})


def counting_mod(message, context, call_next):
    if message.metadata.message_type == "train":
        context.state.setdefault("calls", MetricRecord({"count": 0}))["count"] += 1
    return call_next(message, context)


client = ClientApp(mods=[counting_mod])
server = ServerApp()


@client.train()
def train(message, context):
    (x, y), (weight, bias, _) = task.rows(context), message.content["arrays"].to_numpy_ndarrays()
    config = message.content["config"]
    rate = config["lr"] / context.state["calls"]["count"] + config["server-round"] / 100
    task.descend(weight, bias, x, y, rate, context.run_config["local.epochs"])
    variance = (x.var(0) * context.run_config["spread"]).astype("float32")
    metrics = MetricRecord({"num-examples": len(x), "train_loss": task.loss(weight, bias, x, y)})
    arrays = record({"weight": weight, "bias": bias, "norm.running_var": variance})
    return Message(RecordDict({"model": arrays, "figures": metrics}), reply_to=message)


@client.evaluate()
def evaluate(message, context):
    (x, y), (weight, bias, _) = task.rows(context), message.content["arrays"].to_numpy_ndarrays()
    calls = context.state.get("calls", {"count": 0})["count"]
    metrics = MetricRecord({"num-examples": len(x), "eval_loss": task.loss(weight, bias, x, y), "calls": calls})
    return Message(RecordDict({"metrics": metrics}), reply_to=message)


class Adaptive(strategy.FedAdam):
    """Its configuration depends on the earlier one, and on the clients' metrics."""

    def configure_train(self, server_round, arrays, config, grid):
        config["lr"] /= 1 + getattr(self, "worst", 0) / 10
        return super().configure_train(server_round, arrays, config, grid)

    def aggregate_train(self, server_round, replies):
        self.worst = max(reply.content["figures"]["train_loss"] for reply in replies)
        return super().aggregate_train(server_round, replies)


@server.main()
def main(grid, context):
    name = context.run_config["strategy"]
    options = {"FedAvgM": {"server_momentum": 0.7}, "QFedAvg": {"client_learning_rate": 0.2}}.get(name, {})
    chosen = Adaptive() if name == "Adaptive" else getattr(strategy, name)(**options)
    chosen.start(grid, record(task.first()), num_rounds=4, train_config=ConfigRecord({"lr": 0.2}))
