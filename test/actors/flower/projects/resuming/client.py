"""The client as a script."""
import sys

import flwr as fl
from app import Halving

fl.client.start_client(server_address=sys.argv[1], client=Halving(int(sys.argv[2])).to_client())
