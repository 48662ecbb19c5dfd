"""A server that resumes from its checkpoint. It saves by `rename`, or with a planted bug: `overwrite` or `numbered`."""
import json
import os
import signal
import tempfile
from pathlib import Path

import flwr as fl
import numpy as np
from flwr.common import ndarrays_to_parameters, parameters_to_ndarrays

ROUNDS = 4
# A kill leaves half of a file only if it exceeds Python's buffer, which has 8 KiB before 3.14 and 128 KiB since.
WEIGHTS = 20_000


class Halving(fl.client.NumPyClient):
    def __init__(self, index):
        self.target = 12.0 + 8 * index

    def fit(self, parameters, config):
        return [(parameters[0] + self.target) / 2], 1, {}


class Resuming(fl.server.strategy.FedAvg):
    def __init__(self, saving, dies_in_round=None):
        newest = max(Path().glob("saved/*.npz"), key=os.path.getctime, default=None)
        state = np.load(newest) if newest else {"round": 0, "weights": np.zeros(WEIGHTS)}
        super().__init__(fraction_evaluate=0, initial_parameters=ndarrays_to_parameters([state["weights"]]))
        self.saving, self.dies_in_round, self.done = saving, dies_in_round, int(state["round"])
        self.config = fl.server.ServerConfig(ROUNDS - self.done)

    def aggregate_fit(self, server_round, results, failures):
        parameters, metrics = super().aggregate_fit(server_round, results, failures)
        if parameters is not None:
            self.save(self.done + server_round, parameters_to_ndarrays(parameters)[0])
        return parameters, metrics

    def save(self, number, weights):
        os.makedirs("saved", exist_ok=True)
        path = f"saved/{number if self.saving == 'numbered' else 'last'}.npz"
        with open(tempfile.mktemp(dir="saved") if self.saving == "rename" else path, "wb") as file:
            if number == self.dies_in_round:
                os.kill(os.getpid(), signal.SIGKILL)
            np.savez(file, round=number, weights=weights)
        os.replace(file.name, path)
        if number == ROUNDS:
            Path("result.json").write_text(json.dumps({"resumedAfter": self.done, "weight": weights[0]}))


def client_fn(context):
    return Halving(int(context.node_config["partition-id"])).to_client()


def server_fn(context):
    strategy = Resuming(context.run_config["saving"])
    return fl.server.ServerAppComponents(strategy=strategy, config=strategy.config)


server, client = fl.server.ServerApp(server_fn=server_fn), fl.client.ClientApp(client_fn)
