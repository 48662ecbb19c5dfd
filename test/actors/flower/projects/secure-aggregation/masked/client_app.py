from flwr.client import ClientApp, NumPyClient
from flwr.client.mod import secaggplus_mod
from flwr.common import Context

from masked.task import fit, load_data, loss_of


class Regression(NumPyClient):
    def __init__(self, partition):
        self.inputs, self.targets = load_data(partition)

    def fit(self, parameters, config):
        return fit(parameters, self.inputs, self.targets, config["rate"]), len(self.inputs), {}

    def evaluate(self, parameters, config):
        return loss_of(parameters, self.inputs, self.targets), len(self.inputs), {}


def client_fn(context: Context):
    return Regression(context.node_config["partition-id"]).to_client()


app = ClientApp(client_fn, mods=[secaggplus_mod])
