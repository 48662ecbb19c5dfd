import json
from pathlib import Path

import torch
from flwr.app import ArrayRecord, Context, MetricRecord
from flwr.serverapp import Grid, ServerApp
from flwr.serverapp.strategy import FedAvg

from perceptron.task import load_data, make_network

app = ServerApp()


@torch.no_grad()
def evaluate(_round: int, arrays: ArrayRecord) -> MetricRecord:
    network = make_network().eval()
    network.load_state_dict(arrays.to_torch_state_dict())
    points, labels = load_data(20).tensors
    return MetricRecord({"accuracy": (network(points).argmax(1) == labels).float().mean().item()})


@app.main()
def main(grid: Grid, context: Context) -> None:
    torch.manual_seed(1)
    arrays = ArrayRecord(make_network().state_dict())
    rounds = context.run_config["num-server-rounds"]
    result = FedAvg(fraction_evaluate=0.0).start(grid, arrays, num_rounds=rounds, evaluate_fn=evaluate)

    state = result.arrays.to_torch_state_dict()
    torch.save(state, "model.pt")
    Path("result.json").write_text(json.dumps({name: tensor.tolist() for name, tensor in state.items()}))
