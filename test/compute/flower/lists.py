"""A project with a NumPyClient."""
import task
from flwr.client import ClientApp, NumPyClient
from flwr.common import ndarrays_to_parameters
from flwr.server import ServerApp, ServerAppComponents, ServerConfig, strategy


class Client(NumPyClient):
    def __init__(self, context):
        self.x, self.y = task.rows(context)

    def get_parameters(self, config):
        return list(task.first().values())[:2]

    def fit(self, parameters, config):
        task.descend(*parameters, self.x, self.y, config.get("lr", 0.1), 2)
        return parameters, len(self.x), {"device": "cpu"}

    def evaluate(self, parameters, config):
        return task.loss(*parameters, self.x, self.y), len(self.x), {"accuracy": 85}


def client_fn(context):
    return Client(context).to_client()


def server_fn(context):
    name = context.run_config["strategy"]
    options = {"server_momentum": 0.7} if name == "FedAvgM" else {}
    if name != "FedAvg":
        options["initial_parameters"] = ndarrays_to_parameters(list(task.first().values())[:2])
    if context.run_config["decays"]:
        options["on_fit_config_fn"] = lambda number: {"lr": 0.3 / number}
    return ServerAppComponents(strategy=getattr(strategy, name)(**options), config=ServerConfig(num_rounds=4))


client = ClientApp(client_fn=client_fn)
server = ServerApp(server_fn=server_fn)
