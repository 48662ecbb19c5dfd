"""A client that does what the server's config tells it. With `retries`, it connects again after an error of gRPC."""
import sys
import time

import flwr as fl
import grpc
import numpy as np

address, index = sys.argv[1], int(sys.argv[2])


class Probe(fl.client.NumPyClient):
    calls = 0
    retries = False

    def fit(self, parameters, config):
        self.calls += 1
        self.retries = config.get("retries", False)
        with open(f"calls-{index}.txt", "a") as file:
            file.write("x")
            in_file = file.tell()
        if "sleep" in config:
            print("probe: a client sleeps", flush=True)
            time.sleep(config["sleep"])
        if "raises" in config:
            raise ValueError("no data")
        return [np.zeros(1)], 1, {"index": [index] if "lists" in config else index, "calls": self.calls, "inFile": in_file}

    def evaluate(self, parameters, config):
        return 0.1, 1, {}


probe = Probe()
while True:
    try:
        fl.client.start_numpy_client(server_address=address, client=probe)
        break
    except grpc.RpcError:
        if not probe.retries:
            raise
