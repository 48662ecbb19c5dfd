"""Checks the installed Flower before anything imports it."""
import importlib.metadata
import re
import sys

OLDEST = (1, 23)


def require_flower(oldest: tuple = OLDEST) -> str:
    """Gives the version of flwr. Raises ImportError, with the remedy, if it is missing or too old."""
    wanted = "flwr>={}.{}".format(*oldest)
    remedy = f'Run pip install "{wanted}", or set ORRERY_PYTHON to the Python of the project'
    found = (one for name in ("flwr", "flwr-nightly") for one in importlib.metadata.distributions(name=name))
    version = next((one.version for one in found), None)
    if version is None:
        raise ImportError(f"flwr is not installed for {sys.executable}. {remedy}")
    if tuple(map(int, re.findall(r"\d+", version)[:2])) < oldest:
        raise ImportError(f"flwr {version} is too old. {remedy}")
    return version
