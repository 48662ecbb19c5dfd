"""Stands for TensorFlow, which has a generator of its own."""
from random import Random

random = Random()
random.set_seed = random.seed
