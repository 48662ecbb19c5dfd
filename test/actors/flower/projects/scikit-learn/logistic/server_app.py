import json
from pathlib import Path

import numpy as np
from flwr.app import ArrayRecord, Context
from flwr.serverapp import Grid, ServerApp
from flwr.serverapp.strategy import FedAvg

app = ServerApp()


@app.main()
def main(grid: Grid, context: Context) -> None:
    arrays = ArrayRecord([np.zeros((1, 5)), np.zeros(1)])
    result = FedAvg(fraction_evaluate=0.0).start(grid, arrays, num_rounds=context.run_config["num-server-rounds"])

    model = [array.tolist() for array in result.arrays.to_numpy_ndarrays()]
    accuracies = [metrics["accuracy"] for metrics in result.train_metrics_clientapp.values()]
    Path("result.json").write_text(json.dumps({"model": model, "accuracies": accuracies}))
