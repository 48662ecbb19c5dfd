"""A trainer with the network of the built-in model `mlp`, at 32 hidden units."""
from orrery_trainer import serve_torch
from torch import nn

serve_torch(lambda job: nn.Sequential(nn.Linear(job.inputs, 32), nn.ReLU(), nn.Linear(32, job.classes)))
