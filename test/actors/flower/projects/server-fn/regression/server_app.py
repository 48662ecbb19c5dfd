import json
from pathlib import Path

from flwr.common import Context, ndarrays_to_parameters
from flwr.server import ServerApp, ServerAppComponents, ServerConfig
from flwr.server.strategy import FedAvg

from regression.task import TEST_PARTITION, first_model, load_data, loss_of


def evaluate(_round, model, _config):
    Path("result.json").write_text(json.dumps({"model": [array.tolist() for array in model]}))
    return loss_of(model, *load_data(TEST_PARTITION)), {}


def server_fn(context: Context) -> ServerAppComponents:
    strategy = FedAvg(
        initial_parameters=ndarrays_to_parameters(first_model()),
        on_fit_config_fn=lambda _round: {"rate": context.run_config["learning-rate"]},
        evaluate_fn=evaluate,
    )
    return ServerAppComponents(strategy=strategy, config=ServerConfig(context.run_config["num-server-rounds"]))


app = ServerApp(server_fn=server_fn)
