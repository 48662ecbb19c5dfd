"""The network, and generated points whose class is their quadrant's sign."""
import torch
from torch import nn


def make_network():
    return nn.Sequential(nn.Linear(2, 8), nn.BatchNorm1d(8), nn.Tanh(), nn.Linear(8, 2))


def load_data(partition):
    points = torch.randn(32 + 16 * partition, 2, generator=torch.Generator().manual_seed(partition))
    return torch.utils.data.TensorDataset(points, (points.prod(1) > 0).long())
