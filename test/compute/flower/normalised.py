"""A NumPyClient with a PyTorch module that has batch normalisation."""
import task
import torch
from flwr.client import ClientApp, NumPyClient
from flwr.common import ndarrays_to_parameters
from flwr.server import ServerApp, ServerAppComponents, ServerConfig, strategy
from torch import nn


def make_net():
    torch.manual_seed(3)
    return nn.Sequential(nn.Linear(2, 5), nn.BatchNorm1d(5), nn.Tanh(), nn.Linear(5, 3))


def arrays_of(net):
    return [value.numpy() for value in net.state_dict().values()]


class Client(NumPyClient):
    def __init__(self, context):
        self.net = make_net()
        self.x, self.y = (torch.tensor(part).float() for part in task.rows(context))

    def load(self, parameters):
        self.net.load_state_dict(dict(zip(self.net.state_dict(), map(torch.tensor, parameters))))

    def fit(self, parameters, config):
        self.load(parameters)
        for x, y in zip(self.x.chunk(2), self.y.chunk(2)):
            self.net.zero_grad()
            nn.functional.mse_loss(self.net(x), y).backward()
            for parameter in self.net.parameters():  # The first use of torch.optim imports PyTorch's compiler, for seconds.
                parameter.data -= 0.05 * parameter.grad
        return arrays_of(self.net), len(self.x), {}

    def evaluate(self, parameters, config):
        self.load(parameters)
        return nn.functional.mse_loss(self.net.eval()(self.x), self.y).item(), len(self.x), {}


def server_fn(context):
    # In place, Flower's FedAvg makes 0 of every integer.
    chosen = strategy.FedAvg(initial_parameters=ndarrays_to_parameters(arrays_of(make_net())), inplace=False)
    return ServerAppComponents(strategy=chosen, config=ServerConfig(num_rounds=4))


client = ClientApp(client_fn=lambda context: Client(context).to_client())
server = ServerApp(server_fn=server_fn)
