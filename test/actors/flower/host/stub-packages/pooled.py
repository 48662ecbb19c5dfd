"""Stands for a library whose thread outlives a message, as one of flwr-datasets does."""
from concurrent.futures import ThreadPoolExecutor

pool = ThreadPoolExecutor(1)


def compute():
    return pool.submit(abs, -1).result(timeout=60)
