"""Linear regression by FedAvg, with server_fn and NumPyClient."""
