"""Stands for Hugging Face's loader. Its result says how often the data has been loaded."""
import collections
import os
import random
import time

loads = collections.Counter()


def load_dataset(path, name=None, data_files=None, cache_dir=None):
    loads[path] += 1
    random.random()  # Like the jitter of a retry.
    while path == "hub/slow":
        time.sleep(0.01)
    if path == "hub/absent":
        raise ConnectionError(f"load {loads[path]} failed")
    if path.endswith("/lost"):
        raise FileNotFoundError(path)
    if cache_dir:
        os.makedirs(cache_dir)
    return [f"load {loads[path]}"]
