"""`python by_flower.py TRAININGS` prints the last models of Flower's own server loop. It uses nothing of Orrery.

TRAININGS is JSON, and has a module and a run configuration for each name.
"""
import copy
import importlib
import json
import sys
import types

from flwr.app import Context, RecordDict
from flwr.supercore.task_identity import TaskIdentity


class Grid:
    """Delivers messages within this process."""

    run = types.SimpleNamespace(run_id=7)

    def __init__(self, client, run_config):
        self.client, self.contexts, self.last = client, {}, None
        self.replies = []
        for place in range(3):
            config = {"partition-id": place, "num-partitions": 3, "data-path": f"sites/{place}"}
            self.contexts[100 + place] = Context(7, 100 + place, config, RecordDict(), run_config)

    def get_node_ids(self):
        return list(self.contexts)

    def send_and_receive(self, messages, timeout=None):
        replies = []
        for message in sorted(messages, key=lambda one: one.metadata.dst_node_id):
            for record in message.content.array_records.values():
                self.last = [array.numpy().astype(float).ravel().tolist() for array in record.values()]
            replies.append(self.client(copy.deepcopy(message), self.contexts[message.metadata.dst_node_id]))
        return replies

    def push_messages(self, messages):
        """The strategies of Flower 1.47 push and pull."""
        for index, message in enumerate(messages):
            vars(message.metadata)["_message_id"] = f"m{index}"
        self.replies = self.send_and_receive(messages)
        return [message.metadata.message_id for message in messages]

    def pull_messages(self, _ids):
        return self.replies


def by_flower(module, run_config):
    TaskIdentity.task_id, TaskIdentity.run_id, TaskIdentity.node_id = 1, 7, 1
    project = importlib.import_module(module)
    grid = Grid(project.client, run_config)
    project.server(grid, Context(7, 1, {}, RecordDict(), run_config))
    return grid.last


if __name__ == "__main__":
    print(json.dumps({name: by_flower(*training) for name, training in json.loads(sys.argv[1]).items()}))
