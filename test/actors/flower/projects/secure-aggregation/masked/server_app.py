import json
from pathlib import Path

from flwr.common import Context, ndarrays_to_parameters
from flwr.server import Grid, LegacyContext, ServerApp, ServerConfig
from flwr.server.strategy import FedAvg
from flwr.server.workflow import DefaultWorkflow, SecAggPlusWorkflow

from masked.task import TEST_PARTITION, first_model, load_data, loss_of

app = ServerApp()


def evaluate(_round, model, _config):
    Path("result.json").write_text(json.dumps({"model": [array.tolist() for array in model]}))
    return loss_of(model, *load_data(TEST_PARTITION)), {}


@app.main()
def main(grid: Grid, context: Context) -> None:
    config = context.run_config
    strategy = FedAvg(
        fraction_fit=config["fit-fraction"],
        min_fit_clients=config["fit-clients"],
        min_available_clients=3,
        initial_parameters=ndarrays_to_parameters(first_model()),
        on_fit_config_fn=lambda _round: {"rate": config["learning-rate"]},
        evaluate_fn=evaluate,
    )
    # Clients round at random. These ranges are finer than the defaults, so that two runs agree within 1e-5.
    secure_fit = SecAggPlusWorkflow(
        config["shares"], config["threshold"], max_weight=128, quantization_range=2**27, timeout=config["timeout"]
    )
    legacy = LegacyContext(context, ServerConfig(config["num-server-rounds"]), strategy)
    DefaultWorkflow(fit_workflow=secure_fit)(grid, legacy)
