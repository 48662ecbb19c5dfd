"""A client that Hydra instantiates."""
import flwr as fl


class Stepping(fl.client.NumPyClient):
    def __init__(self, step: float):
        self.step = step

    def fit(self, parameters: list, config: dict) -> tuple:
        return [parameters[0] + self.step], 1, {}
