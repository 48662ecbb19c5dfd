"""Boosted trees, aggregated by bagging."""
