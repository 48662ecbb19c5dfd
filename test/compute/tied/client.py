"""The module of net.py as a client of Flower."""
import torch
from flwr.client import NumPyClient

from net import Net, train


class Client(NumPyClient):
    def __init__(self):
        self.net = Net()

    def get_parameters(self, config):
        return [value.numpy() for value in self.net.state_dict().values()]

    def fit(self, parameters, config):
        self.net.load_state_dict(dict(zip(self.net.state_dict(), map(torch.tensor, parameters))))
        train(self.net)
        return self.get_parameters({}), 4, {}
