"""Records what a ServerApp can see of its SuperLink and SuperNodes."""
