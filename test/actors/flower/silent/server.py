"""Runs a method as a strategy of either API, or in a loop of its own."""
import time

import flwr.server.strategy
import flwr.serverapp.strategy
import numpy as np
from flwr.app import ArrayRecord, ConfigRecord, Context, Message, RecordDict
from flwr.common import FitIns, ndarrays_to_parameters, parameters_to_ndarrays
from flwr.server import ServerAppComponents, ServerConfig
from flwr.serverapp import Grid, ServerApp

import methods

app = ServerApp()


def write_messages(method: methods.Mean, model: np.ndarray, number: int, grid: Grid) -> list:
    while not (nodes := list(grid.get_node_ids())):
        time.sleep(5)
    content = RecordDict({"arrays": ArrayRecord([model]), "config": ConfigRecord({"server-round": number})})
    return [Message(content, node, "train") for node in method.begin(model, nodes)]


def read_replies(replies: list) -> list:
    contents = [(reply.metadata.src_node_id, reply.content) for reply in replies if reply.has_content()]
    return [methods.Result(node, one["arrays"].to_numpy_ndarrays()[0], *one["metrics"].values()) for node, one in contents]


class Strategy(flwr.serverapp.strategy.FedAvg):
    def configure_train(self, server_round, arrays, config, grid):
        return write_messages(self.method, arrays.to_numpy_ndarrays()[0], server_round, grid)

    def aggregate_train(self, server_round, replies):
        return ArrayRecord([self.method.end(read_replies(replies))]), None


class LegacyStrategy(flwr.server.strategy.FedAvg):
    def configure_fit(self, server_round, parameters, client_manager):
        client_manager.wait_for(1)
        proxies = {proxy.node_id: proxy for proxy in client_manager.all().values()}
        nodes = self.method.begin(parameters_to_ndarrays(parameters)[0], list(proxies))
        return [(proxies[node], FitIns(parameters, {"server-round": server_round})) for node in nodes if node in proxies]

    def aggregate_fit(self, server_round, results, failures):
        read = [
            methods.Result(proxy.node_id, parameters_to_ndarrays(one.parameters)[0], one.num_examples, one.metrics["site"])
            for proxy, one in results
        ]
        return ndarrays_to_parameters([self.method.end(read)]), {}


@app.main()
def main(grid: Grid, context: Context) -> None:
    config = context.run_config
    method, model = getattr(methods, config["method"])(config["bug"]), np.zeros(config["weights"], "float32")
    if config["api"] == "loop":
        for number in range(1, config["rounds"] + 1):
            model = method.end(read_replies(method.exchange(grid, write_messages(method, model, number, grid), config["timeout"])))
    elif config["api"] == "private":
        stock = flwr.serverapp.strategy
        strategy = stock.DifferentialPrivacyServerSideFixedClipping(stock.FedAvg(fraction_evaluate=0), 1.0, 1.0, 4)
        for result in strategy.start(grid, ArrayRecord([model]), config["rounds"]).arrays.to_numpy_ndarrays():
            print(f'ROUND {{"error": {result.std()}}}', flush=True)
    elif config["api"] == "legacy-private":
        mean = flwr.server.strategy.FedAvg(
            fraction_evaluate=0,
            initial_parameters=ndarrays_to_parameters([model]),
            on_fit_config_fn=lambda number: {"server-round": number},
            evaluate_fn=lambda _, arrays, __: print(f'ROUND {{"error": {arrays[0].std()}}}', flush=True),
        )
        strategy = flwr.server.strategy.DifferentialPrivacyClientSideFixedClipping(mean, 1.0, 1.0, 4)
        ServerApp(server_fn=lambda _: ServerAppComponents(strategy=strategy, config=ServerConfig(config["rounds"])))(grid, context)
    elif config["api"] == "messages":
        strategy = Strategy(fraction_evaluate=0)
        strategy.method = method
        strategy.start(grid, ArrayRecord([model]), config["rounds"], config["timeout"])
    else:
        strategy = LegacyStrategy(fraction_evaluate=0, initial_parameters=ndarrays_to_parameters([model]))
        strategy.method = method
        components = ServerAppComponents(strategy=strategy, config=ServerConfig(config["rounds"], config["timeout"]))
        ServerApp(server_fn=lambda _: components)(grid, context)
