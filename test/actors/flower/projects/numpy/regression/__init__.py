"""Linear regression by FedAvg, with the Message API."""
