"""Runs the project in a folder on Flower's simulation engine, without the SuperLink that `flwr run` would also start."""
import os
import sys
from pathlib import Path

from flwr.app import Context, RecordDict
from flwr.common.config import get_fused_config_from_dir, get_project_config
from flwr.simulation.run_simulation import _run_simulation  # The public function takes no configuration.
from flwr.supercore.telemetry import EventType

NODES = 4

project = Path(sys.argv[1]).resolve()
components = get_project_config(project)["tool"]["flwr"]["app"]["components"]
config = get_fused_config_from_dir(project, {"quorum": NODES})  # The app starts before the nodes do.
ray_options = {"include_dashboard": False, "num_gpus": 0, "_node_ip_address": "127.0.0.1", "_temp_dir": os.getcwd()}
_run_simulation(
    NODES,
    EventType.PYTHON_API_RUN_SIMULATION_LEAVE,
    server_app_attr=components["serverapp"],
    client_app_attr=components["clientapp"],
    server_app_context=Context(run_id=0, node_id=0, node_config={}, state=RecordDict(), run_config=config),
    app_dir=str(project),
    backend_config={"init_args": ray_options},
)
