"""A client that does what the server's config tells it. With `retries`, it connects again after an error of gRPC."""
import sys
import time

import flwr as fl
import grpc
import numpy as np

address, number = sys.argv[1], int(sys.argv[2])
index = number % 2  # Among the two clients of its case.


def describe_call(parameters, config):
    """One value of each type that a stream carries, and the types that the client was given."""
    values = {"int": 1, "huge": 2**63, "float": np.float64(0.5), "bool": True, "str": "a", "bytes": b"a"}
    fields = " ".join(f"{key}:{type(config[key]).__name__}" for key in sorted(config))
    arrays = " ".join(f"{array.dtype}{array.shape}" for array in parameters)
    return {**values, "config": f"{type(config).__name__} {fields}", "parameters": f"{type(parameters).__name__} {arrays}"}


class Probe(fl.client.NumPyClient):
    calls = 0
    retries = False

    def get_properties(self, config):
        return {"index": [index]} if "lists" in config else describe_call([], config)

    def get_parameters(self, config):
        return [np.array([describe_call([], config)["config"]])]

    def fit(self, parameters, config):
        if "types" in config:
            return parameters, 1, describe_call(parameters, config)
        if "count" in config:
            return parameters, config["count"], {}
        self.calls += 1
        self.retries = config.get("retries", False)
        with open(f"calls-{number}.txt", "a") as file:
            file.write("x")
            in_file = file.tell()
        if "number" in config:
            return [np.zeros(1)], 1, {"number": number}
        if "sleep" in config:
            print("probe: a client sleeps", flush=True)
            time.sleep(config["sleep"])
        if "raises" in config:
            raise ValueError("no data")
        return [np.zeros(1)], 1, {"index": [index] if "lists" in config else index, "calls": self.calls, "inFile": in_file}

    def evaluate(self, parameters, config):
        return 0.1, 1, describe_call(parameters, config)


probe = Probe()
while True:
    try:
        fl.client.start_numpy_client(server_address=address, client=probe)
        break
    except grpc.RpcError:
        if not probe.retries:
            raise
