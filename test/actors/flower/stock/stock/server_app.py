import inspect
import time

import flwr.server.strategy
import flwr.serverapp.strategy
from flwr.app import ArrayRecord, Context
from flwr.server import LegacyContext, ServerAppComponents, ServerConfig
from flwr.server.workflow import DefaultWorkflow, SecAggPlusWorkflow, SecAggWorkflow
from flwr.serverapp import Grid, ServerApp

from stock import task
from stock.subjects import encode, server_and_mod, takes_messages

# A strategy gets those that it takes: required ones, and those without which it would be a plain mean.
ARGUMENTS = {
    "client_learning_rate": 0.5,
    "clip_count_stddev": 1.0,
    "clip_norm": 1.0,
    "clipped_count_stddev": 1.0,
    "clipping_norm": 1.0,
    "noise_multiplier": 0.1,
    "num_nodes_to_select": 2,
    "num_sampled_clients": 4,
    "proximal_mu": 0.1,
    "server_momentum": 0.9,
}

app = ServerApp()


def make_strategy(name: str, config: dict):
    subject = config["subject"]
    kind = getattr(flwr.serverapp.strategy if takes_messages(subject) else flwr.server.strategy, name)
    taken = inspect.signature(kind).parameters
    arguments = {key: value for key, value in ARGUMENTS.items() if key in taken}

    if "strategy" in taken:
        arguments["strategy"] = make_strategy("FedAvg", config)
    elif not takes_messages(subject):
        arguments["initial_parameters"] = encode(subject, task.first_model(subject))
    if subject == "server.strategy.QFedAvg":
        arguments["evaluate_fn"] = lambda _round, arrays, _config: (task.loss(arrays[0]), {})
    if subject == "server.strategy.Bulyan":
        arguments["to_keep"] = 0

    arguments.pop(config["without"], None)
    return kind(**arguments)


def pause_after_counting(strategy, grid: Grid) -> None:
    sample_size = strategy.num_fit_clients

    def wait_for_loss(count: int) -> tuple:
        print("The server pauses.", flush=True)
        while len(list(grid.get_node_ids())) == count:
            time.sleep(1)
        return sample_size(count)

    strategy.num_fit_clients = wait_for_loss


def pause_after_counting_restart(grid: Grid) -> None:
    """Delays the first count until a node has restarted, and its result until the node's old id is offline."""
    node_ids = grid.get_node_ids

    def wait_for_change(before: list) -> list:
        while len(now := list(node_ids())) == len(before):
            time.sleep(1)
        return now

    def count_once() -> list:
        grid.get_node_ids, first = node_ids, list(node_ids())
        print("The server pauses.", flush=True)
        counted = wait_for_change(first)
        wait_for_change(counted)
        return counted

    grid.get_node_ids = count_once


@app.main()
def main(grid: Grid, context: Context) -> None:
    config = context.run_config
    name, _ = server_and_mod(config["subject"])
    rounds = ServerConfig(config["rounds"])
    workflows = {
        "DefaultWorkflow": None,
        "SecAggWorkflow": SecAggWorkflow(2),
        "SecAggPlusWorkflow": SecAggPlusWorkflow(config["shares"], 2),
    }

    if takes_messages(config["subject"]):
        if config["pauses"]:
            pause_after_counting_restart(grid)
        first = ArrayRecord([task.first_model(config["subject"])])
        result = make_strategy(name, config).start(grid, first, config["rounds"], config["timeout"])
        if config["prints-model"]:
            print(result.arrays.to_numpy_ndarrays()[0])
    elif name in workflows:
        DefaultWorkflow(workflows[name])(grid, LegacyContext(context, rounds, make_strategy("FedAvg", config)))
    else:
        components = ServerAppComponents(strategy=make_strategy(name, config), config=rounds)
        if config["pauses"]:
            pause_after_counting(components.strategy, grid)
        ServerApp(server_fn=lambda _: components)(grid, context)
