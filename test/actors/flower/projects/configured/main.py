"""A simulation that Hydra configures."""
import json
from pathlib import Path

import flwr as fl
import hydra
import numpy as np
from omegaconf import DictConfig


@hydra.main(config_path="conf", config_name="base", version_base=None)
def main(config: DictConfig) -> None:
    strategy = fl.server.strategy.FedAvg(
        fraction_evaluate=0,
        initial_parameters=fl.common.ndarrays_to_parameters([np.zeros(1)]),
        evaluate_fn=lambda number, arrays, _: (float(arrays[0][0]), {}),
    )
    history = fl.simulation.start_simulation(
        client_fn=lambda context: hydra.utils.instantiate(config.client).to_client(),
        num_clients=2,
        config=fl.server.ServerConfig(config.rounds),
        strategy=strategy,
    )
    Path(hydra.utils.get_original_cwd(), "result.json").write_text(json.dumps(history.losses_centralized[-1][1]))


if __name__ == "__main__":
    main()
