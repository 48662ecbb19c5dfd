"""Runs a method with `start_simulation`. It takes the method and whether it has the bug."""
import sys

import flwr

import methods
from client import Client
from server import LegacyStrategy

given = {"method": sys.argv[1], "bug": sys.argv[2] == "true", "log": "", "learning-rate": 0.1}
flwr.simulation.start_simulation(
    client_fn=lambda context: Client(int(context.node_config["partition-id"]), given, context.state).to_client(),
    num_clients=4,
    config=flwr.server.ServerConfig(3),
    strategy=LegacyStrategy(getattr(methods, given["method"])(given["bug"])),
)
