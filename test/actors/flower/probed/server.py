"""Runs a method as a subclass of FedAvg in either API, or in a loop of its own. As a script, it takes the method and the bug."""
import sys
import time

import flwr.server.strategy
import flwr.serverapp.strategy
import numpy as np
from flwr.app import Array, ArrayRecord, ConfigRecord, Context, Message, MetricRecord, RecordDict
from flwr.common import ndarrays_to_parameters, parameters_to_ndarrays
from flwr.server import ServerAppComponents, ServerConfig
from flwr.serverapp import Grid, ServerApp

import methods

app = ServerApp()


def make_record(model: list) -> ArrayRecord:
    return ArrayRecord({name: Array(np.asarray(array)) for name, array in zip(methods.NAMES, model)})


def read_results(replies: list) -> list:
    contents = [reply.content for reply in replies if reply.has_content()]
    return [methods.Result(one["arrays"].to_numpy_ndarrays(), one["metrics"]["num-examples"], one["metrics"]["site"]) for one in contents]


class Strategy(flwr.serverapp.strategy.FedAvg):
    def configure_train(self, server_round, arrays, config, grid):
        self.model = arrays.to_numpy_ndarrays()
        return super().configure_train(server_round, arrays, ConfigRecord(self.method.configure(server_round)), grid)

    def aggregate_train(self, server_round, replies):
        results = read_results(replies)
        return make_record(self.method.aggregate(self.model, results)) if results else None, None

    def aggregate_evaluate(self, server_round, replies):
        metrics = [reply.content["metrics"] for reply in replies if reply.has_content()]
        scores = [methods.Score(one["loss"], one["accuracy"], one["num-examples"]) for one in metrics]
        return MetricRecord(dict(zip(["loss", "avg_acc"], map(float, self.method.summarize(scores))))) if scores else None


class LegacyStrategy(flwr.server.strategy.FedAvg):
    def __init__(self, method: methods.Averaging):
        first = ndarrays_to_parameters(methods.make_model())
        super().__init__(initial_parameters=first, on_fit_config_fn=method.configure, min_available_clients=4)
        self.method = method

    def configure_fit(self, server_round, parameters, client_manager):
        self.model = parameters_to_ndarrays(parameters)
        client_manager.wait_for(4)
        return super().configure_fit(server_round, parameters, client_manager)

    def aggregate_fit(self, server_round, results, failures):
        read = [methods.Result(parameters_to_ndarrays(one.parameters), one.num_examples, one.metrics["site"]) for _, one in results]
        return ndarrays_to_parameters(self.method.aggregate(self.model, read)) if read else None, {}

    def aggregate_evaluate(self, server_round, results, failures):
        if not results:
            return None, {}
        loss, accuracy = self.method.summarize([methods.Score(one.loss, one.metrics["accuracy"], one.num_examples) for _, one in results])
        return loss, {"accuracy": accuracy}


def run_loop(method: methods.Averaging, rounds: int, grid: Grid) -> None:
    model = methods.make_model()
    for number in range(1, rounds + 1):
        while not (nodes := list(grid.get_node_ids())):
            time.sleep(5)
        content = RecordDict({"arrays": make_record(model), "config": ConfigRecord(method.configure(number))})
        if results := read_results(grid.send_and_receive([Message(content, node, "train") for node in nodes], timeout=3600)):
            model = method.aggregate(model, results)


@app.main()
def main(grid: Grid, context: Context) -> None:
    config = context.run_config
    method = getattr(methods, config["method"])(config["bug"])
    if config["api"] == "loop":
        run_loop(method, config["rounds"], grid)
    elif config["api"] == "messages":
        strategy = Strategy()
        strategy.method = method
        strategy.start(grid, make_record(methods.make_model()), config["rounds"])
    else:
        components = ServerAppComponents(strategy=LegacyStrategy(method), config=ServerConfig(config["rounds"]))
        ServerApp(server_fn=lambda _: components)(grid, context)


if __name__ == "__main__":
    chosen = getattr(methods, sys.argv[1])(sys.argv[2] == "true")
    flwr.server.start_server(server_address="127.0.0.1:8080", config=ServerConfig(3), strategy=LegacyStrategy(chosen))
