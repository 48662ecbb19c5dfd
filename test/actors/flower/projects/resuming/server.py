"""The server as a script. Only a real process is given a round in which it kills itself."""
import sys

import flwr as fl
from app import Resuming

strategy = Resuming(sys.argv[2], *map(int, sys.argv[3:]))
fl.server.start_server(server_address=sys.argv[1], strategy=strategy, config=strategy.config)
