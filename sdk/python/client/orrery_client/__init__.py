"""The client of Node API v1. The types of its answers are in `orrery_client.api`."""

from .api import NodeClient
from .errors import (
    Backpressure, BadAnswer, Declined, NoAnswer, NodeApiError, QuotaExceeded, RateLimited, Refused, TryLater, Unauthorized, Unwell,
)
from .trainings import fetch_training, wait_for_training

__all__ = [
    "Backpressure", "BadAnswer", "Declined", "NoAnswer", "NodeApiError", "NodeClient", "QuotaExceeded", "RateLimited", "Refused",
    "TryLater", "Unauthorized", "Unwell", "fetch_training", "wait_for_training",
]
