"""Hides the real package, if that is installed."""
