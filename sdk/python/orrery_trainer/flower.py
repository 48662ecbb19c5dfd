"""`python -m orrery_trainer.flower flower:REFERENCE` serves unchanged Flower code.

The first request plans the training. Every later one carries that plan, so a site never loads the server's code.
"""
import json
import os
import sys

from .flower_version import require_flower
from .serving import answer_requests


class FlowerServer:
    def __init__(self, reference):
        os.environ.setdefault("FLWR_TELEMETRY_ENABLED", "0")  # Flower reads it when it is imported.
        from . import flower_client, flower_code, flower_plan, flower_rounds

        flower_code.enter_project()
        self._client = flower_client.Client(reference)
        self._aggregator = flower_rounds.Aggregator()
        self._plan = flower_plan.plan_training

    def answer(self, head, arrays):
        if "flower" in head:
            return self._plan(self._client, head)
        client = self._client
        calls = {"initialize": client.check, "train": client.train, "evaluate": client.evaluate, "aggregate": self._aggregator.step}
        return calls[head["call"]](json.loads(head["plan"]), head, arrays)


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit("Orrery starts this trainer. Name your app in a scenario: training: { trainer: flower:client_app:app }")
    try:
        require_flower()
    except ImportError as error:
        sys.exit(str(error))
    answer_requests(FlowerServer(sys.argv.pop().removeprefix("flower:")))
