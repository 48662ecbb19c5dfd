"""Runs the strategy, workflow or mod of Flower that the configuration names."""
