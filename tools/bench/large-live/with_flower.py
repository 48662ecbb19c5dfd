"""The job of large.yaml on Flower over gRPC, with a process for the server and each client: with_flower.py WEIGHTS CLIENTS."""
import os
import socket
import subprocess
import sys
import time

os.environ["FLWR_TELEMETRY_ENABLED"] = "0"

HOST = "127.0.0.1"
CLIENTS = int(sys.argv[2])
ROUNDS = 3
STEP = 0.001


def serve(count: int, address: str) -> None:
    import flwr
    import numpy as np

    class CheckedFedAvg(flwr.server.strategy.FedAvg):
        def aggregate_fit(self, server_round, results, failures):
            if len(results) != CLIENTS:
                raise RuntimeError(f"round {server_round} has {len(results)} of {CLIENTS} results")
            return super().aggregate_fit(server_round, results, failures)

    strategy = CheckedFedAvg(
        min_fit_clients=CLIENTS,
        min_available_clients=CLIENTS,
        fraction_evaluate=0,
        initial_parameters=flwr.common.ndarrays_to_parameters([np.zeros(count, np.float32)]),
    )
    config = flwr.server.ServerConfig(num_rounds=ROUNDS)
    flwr.server.start_server(server_address=address, config=config, strategy=strategy)


def train(address: str) -> None:
    import flwr
    import numpy as np

    class Client(flwr.client.NumPyClient):
        def fit(self, parameters, config):
            return [parameters[0] + np.float32(STEP)], 20, {}

    flwr.client.start_client(server_address=address, client=Client().to_client())


def is_listening(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex((HOST, port)) == 0


def run_all(count: int) -> None:
    with socket.create_server((HOST, 0)) as reserved:
        port = reserved.getsockname()[1]

    def start(role: str) -> subprocess.Popen:
        return subprocess.Popen([sys.executable, __file__, str(count), str(CLIENTS), role, f"{HOST}:{port}"])

    server = start("server")
    while not is_listening(port):
        if server.poll() is not None:
            sys.exit("Flower's server ended before it listened")
        time.sleep(0.2)
    clients = [start("client") for _ in range(CLIENTS)]
    sys.exit(server.wait() or any([client.wait() for client in clients]))


if len(sys.argv) == 3:
    run_all(int(sys.argv[1]))
elif sys.argv[3] == "server":
    serve(int(sys.argv[1]), sys.argv[4])
else:
    train(sys.argv[4])
