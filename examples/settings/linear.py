"""A linear model for PyTorch. Under a lease, Opacus clips its gradients, and the trainer adds noise."""
from orrery_trainer import serve_torch
from torch import nn

serve_torch(lambda job: nn.Linear(job.inputs, job.classes))
