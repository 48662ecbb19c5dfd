"""Linear regression on sites that differ, in both of Flower's APIs."""
import time

import numpy as np
from flwr.app import ArrayRecord, Context, Error, Message, MetricRecord, RecordDict
from flwr.client import NumPyClient
from flwr.client.mod import fixedclipping_mod
from flwr.clientapp import ClientApp

import methods


class Site(NumPyClient):
    def __init__(self, context: Context):
        config, self.number = context.run_config, context.node_config["partition-id"]
        self.method, self.memory = getattr(methods, config["method"])(config["bug"]), context.state
        self.examples = 50 if config["equal-sites"] else methods.SIZES[self.number]
        generator = np.random.default_rng(self.number)
        self.target = 2 + generator.normal(size=config["weights"])
        self.curvature = generator.uniform(0.3, 0.7, config["weights"])

    def descend(self, model: np.ndarray) -> np.ndarray:
        return self.curvature * (self.target - model)

    def swap(self, value: np.ndarray) -> np.ndarray:
        """Keeps a value in the context, and gives the one before it."""
        before = self.memory["kept"].to_numpy_ndarrays()[0] if "kept" in self.memory else 0 * value
        self.memory["kept"] = ArrayRecord([value])
        return before

    def fit(self, parameters: list, config: dict) -> tuple:
        trained = self.method.train(self, parameters[0], config["server-round"])
        return [trained.astype("float32")], self.examples, {"site": self.number}


def choose_api(message: Message, context: Context, call_next) -> Message:
    config = next(iter(message.content.config_records.values()))
    if config["server-round"] == 1 and context.node_config["partition-id"] < context.run_config["failing"]:
        return Message(Error(0, "the node has failed"), reply_to=message)
    if context.node_config["partition-id"] < context.run_config["late"]:
        time.sleep(10)
    if context.run_config["api"] == "legacy-private":
        return fixedclipping_mod(message, context, call_next)
    if context.run_config["api"] == "legacy":
        return call_next(message, context)

    arrays, examples, metrics = Site(context).fit(message.content["arrays"].to_numpy_ndarrays(), config)
    content = RecordDict({"arrays": ArrayRecord(arrays), "metrics": MetricRecord({"num-examples": examples, **metrics})})
    return Message(content, reply_to=message)


app = ClientApp(client_fn=lambda context: Site(context).to_client(), mods=[choose_api])
