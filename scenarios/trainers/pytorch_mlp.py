from orrery_trainer import serve_torch
from torch import nn

def make_model(job):
    return nn.Sequential(nn.Flatten(), nn.Linear(job.inputs, 64), nn.BatchNorm1d(64), nn.ReLU(), nn.Linear(64, job.classes))

serve_torch(make_model)
