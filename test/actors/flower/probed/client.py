"""The client of a method, in both of Flower's APIs. As a script, it takes its number, the method and whether it has the bug."""
import sys

import flwr
from flwr.app import ArrayRecord, Context, Message, MetricRecord, RecordDict
from flwr.client import NumPyClient
from flwr.clientapp import ClientApp

import methods


class Client(NumPyClient):
    def __init__(self, number: int, config: dict, state: RecordDict):
        self.method, self.state, self.log = getattr(methods, config["method"])(config["bug"]), state, config["log"]
        self.site = methods.Site(number, {key: record.to_numpy_ndarrays() for key, record in state.items()}, config)

    def fit(self, parameters: list, config: dict) -> tuple:
        if self.log:
            with open(self.log, "a") as log:
                log.write(".")
        trained = self.method.train(self.site, parameters, config)
        self.state.update({key: ArrayRecord(arrays) for key, arrays in self.site.memory.items()})
        return trained, self.site.examples, {"site": self.site.number, "lr": config["lr"]}

    def evaluate(self, parameters: list, config: dict) -> tuple:
        loss, accuracy, examples = self.method.evaluate(self.site, parameters)
        return loss, examples, {"accuracy": accuracy}


def make_client(context: Context) -> Client:
    return Client(context.node_config["partition-id"], context.run_config, context.state)


def choose_api(message: Message, context: Context, call_next) -> Message:
    if context.run_config["api"] == "legacy":
        return call_next(message, context)

    client, model = make_client(context), message.content["arrays"].to_numpy_ndarrays()
    if message.metadata.message_type == "evaluate":
        loss, examples, metrics = client.evaluate(model, {})
        return Message(RecordDict({"metrics": MetricRecord({"num-examples": examples, "loss": loss, **metrics})}), reply_to=message)
    trained, examples, metrics = client.fit(model, message.content["config"])
    arrays = ArrayRecord(dict(zip(methods.NAMES, ArrayRecord(trained).values())))
    return Message(RecordDict({"arrays": arrays, "metrics": MetricRecord({"num-examples": examples, **metrics})}), reply_to=message)


app = ClientApp(client_fn=lambda context: make_client(context).to_client(), mods=[choose_api])

if __name__ == "__main__":
    given = {"method": sys.argv[2], "bug": sys.argv[3] == "true", "log": "", "learning-rate": 0.1}
    flwr.client.start_client(server_address="127.0.0.1:8080", client=Client(int(sys.argv[1]), given, RecordDict()).to_client())
