"""Vertical learning: each node has some columns, and the server has the labels."""
