"""Makes a NumPy or PyTorch model a trainer of Orrery: see `serve` and `serve_torch`.

Under Orrery, importing this package moves the protocol off standard input and output, so that any code may print.
"""
from . import channel  # First, before any library can print.
from .base import base_digest
from .drawn import is_probe
from .job import Job
from .metrics import score_regression
from .pytorch import serve_torch
from .seeding import seed_imports
from .serving import enter_copy, serve
from .strategy import Strategy
from .torch_state import load_weights, weights_of
from .trained_model import TrainedModel

__all__ = [
    "Job",
    "Strategy",
    "TrainedModel",
    "base_digest",
    "load_weights",
    "score_regression",
    "serve",
    "serve_torch",
    "weights_of",
]

if channel.is_under_orrery:
    seed_imports(1 if is_probe else 0)
    enter_copy()
