"""Two simulations whose clients use the script's globals and files, and write files that it reads."""
import json
import sys
from pathlib import Path

import flwr as fl
import numpy as np
from flwr.common import ConfigRecord

secret, shared, seen = np.random.rand(), {"round": 0, "calls": 0}, []


class Client(fl.client.NumPyClient):
    def __init__(self, context):
        self.context = context

    def fit(self, parameters, config):
        shared["calls"] += 1
        state = self.context.state.setdefault("own", ConfigRecord({"calls": 0}))
        state["calls"] += 1
        with open("out/calls.csv", "a") as file:
            file.write("header\n" * (file.tell() == 0) + "row\n")
        assert Path("out/secret.txt").read_text() == str(secret)
        return [parameters[0] + 1], 1, {"facts": f"round {shared['round']}, calls {shared['calls']}, state {state['calls']}"}


def client_fn(context):
    return Client(context).to_client()


Path("out").mkdir()
Path("out/secret.txt").write_text(str(secret))
for count in (3, 2):
    options = {
        "config": fl.server.ServerConfig(2),
        "strategy": fl.server.strategy.FedAvg(
            fraction_evaluate=0, min_available_clients=count,
            initial_parameters=fl.common.ndarrays_to_parameters([np.zeros(1)]),
            on_fit_config_fn=lambda number: shared.update(round=number) or {},
            fit_metrics_aggregation_fn=lambda rows: seen.append([len(rows), *{one["facts"] for _, one in rows}]) or {},
        ),
    }
    if sys.argv[1:] == ["apps"]:
        server = fl.server.ServerApp(server_fn=lambda _: fl.server.ServerAppComponents(**options))
        fl.simulation.run_simulation(server, fl.client.ClientApp(client_fn), count)
    else:
        fl.simulation.start_simulation(client_fn=client_fn, num_clients=count, **options)
Path("result.json").write_text(json.dumps({"seen": seen, "lines": len(Path("out/calls.csv").read_text().split())}))
