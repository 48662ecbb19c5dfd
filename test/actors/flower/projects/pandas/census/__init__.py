"""Means and counts of groups across tables, without a strategy."""
