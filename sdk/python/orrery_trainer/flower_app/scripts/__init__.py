"""Projects that start Flower from scripts: `start_server` with `start_client`, `start_simulation` or `run_simulation`."""
