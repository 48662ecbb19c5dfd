import json
from pathlib import Path

from flwr.app import ArrayRecord, ConfigRecord, Context, MetricRecord
from flwr.serverapp import Grid, ServerApp
from flwr.serverapp.strategy import FedAvg

from regression.task import TEST_PARTITION, first_model, load_data, loss_of

app = ServerApp()


def evaluate(_round: int, arrays: ArrayRecord) -> MetricRecord:
    return MetricRecord({"loss": loss_of(arrays.to_numpy_ndarrays(), *load_data(TEST_PARTITION))})


@app.main()
def main(grid: Grid, context: Context) -> None:
    config = context.run_config
    strategy = FedAvg(min_train_nodes=config["quorum"], min_available_nodes=config["quorum"])
    result = strategy.start(
        grid=grid,
        initial_arrays=ArrayRecord(first_model()),
        train_config=ConfigRecord({"rate": config["learning-rate"]}),
        num_rounds=config["num-server-rounds"],
        evaluate_fn=evaluate,
    )

    model = [array.tolist() for array in result.arrays.to_numpy_ndarrays()]
    losses = [metrics["loss"] for metrics in result.evaluate_metrics_clientapp.values()]
    Path("result.json").write_text(json.dumps({"model": model, "losses": losses}))
