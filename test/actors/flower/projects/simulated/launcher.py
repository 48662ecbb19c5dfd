"""Starts a server and three clients as processes."""
import multiprocessing
import time
from pathlib import Path

import flwr as fl


class Client(fl.client.NumPyClient):
    def evaluate(self, parameters, config):
        return self.loss, 1, {}


def serve(results):
    results.put(fl.server.start_server(server_address="127.0.0.1:0").losses_distributed[0][1])


def join(loss):
    client = Client()
    client.loss = loss
    fl.client.start_numpy_client(server_address="127.0.0.1:0", client=client)


if __name__ == "__main__":
    multiprocessing.set_start_method("spawn")
    results = multiprocessing.Queue()
    processes = [multiprocessing.Process(target=serve, args=[results])]
    processes += [multiprocessing.Process(target=join, args=[loss]) for loss in (1.0, 2.0, 9.0)]
    for process in processes:
        process.start()
        time.sleep(1)
    Path("result.json").write_text(str(results.get()))
    for process in processes:
        process.join()
