"""Makes a NumPy or PyTorch model a trainer of Orrery: see `serve` and `serve_torch`.

Under Orrery, importing this package moves the protocol off standard input and output, so that any code may print.
"""
from . import channel  # First, before any library can print.
from .job import Job
from .pytorch import serve_torch
from .serving import serve

__all__ = ["Job", "serve", "serve_torch"]
