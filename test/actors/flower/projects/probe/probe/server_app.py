"""Each case yields what it sees. A printed line tells the test when to cause the fault for which the case then waits."""
import json
import time
from pathlib import Path

from flwr.app import ConfigRecord, Context, Message, RecordDict
from flwr.common.constant import ErrorCode
from flwr.serverapp import Grid, ServerApp

app = ServerApp()
SUPERLINK_ID = 1
UNKNOWN_ID = 123
IS_SILENT = not hasattr(ErrorCode, "MESSAGE_UNAVAILABLE")


def make(node, kind="query", ttl=None, **order):
    return Message(RecordDict({"order": ConfigRecord(order)}), node, kind, ttl=ttl, group_id="7")


def outcome(reply):
    if reply.has_content():
        return f"reply {reply.content['facts']['count']}"
    return f"error {reply.error.code} of the {'link' if reply.metadata.src_node_id == SUPERLINK_ID else 'node'}"


def wait_for(find):
    while not (found := find()):
        time.sleep(1)
    return found


class Probe:
    def __init__(self, grid):
        self.grid = grid

    def nodes(self):
        return set(self.grid.get_node_ids())

    def push(self, node, **order):
        return list(self.grid.push_messages([make(node, **order)]))

    def pull(self, ids):
        return [outcome(reply) for reply in self.grid.pull_messages(ids)]

    def ask(self, node, **order):
        [reply] = self.grid.send_and_receive([make(node, **order)])
        return reply

    def try_asking(self, node, seconds=10, **order):
        """For a message that may get no reply. A SuperLink that is not silent always gives one."""
        replies = list(self.grid.send_and_receive([make(node, **order)], timeout=seconds if IS_SILENT else None))
        return outcome(replies[0]) if replies else "no reply"

    def facts(self, node):
        return dict(self.ask(node).content["facts"])

    def delivery(self):
        [node] = self.nodes()
        message = make(node)
        ids = list(self.grid.push_messages([message]))
        [reply] = wait_for(lambda: list(self.grid.pull_messages(ids)))
        about = reply.metadata
        yield "a pushed message gets its id", ids == [message.metadata.message_id]
        yield "a reply names its message and node", [about.reply_to_message_id, about.src_node_id] == [*ids, node]
        yield "type, group and receiver of a reply", [about.message_type, about.group_id, about.dst_node_id]
        yield "the list of nodes", [[one.node_id == node, one.status, one.heartbeat_interval] for one in self.grid.get_nodes()]
        yield "a second pull", self.pull(ids)

        first, second = self.push(node), self.push(node)
        yield "the fourth message", self.facts(node)
        yield "queued messages", self.pull(first) + self.pull(second)

        yield "an unknown id", self.pull(["0" * 64])
        yield "the id of a message to an unknown node", [bool(name) for name in self.push(UNKNOWN_ID)]
        yield "no messages", list(self.grid.send_and_receive([]))
        yield "a message to an unknown node", self.try_asking(UNKNOWN_ID)

    def errors(self):
        [node] = self.nodes()
        reply = self.ask(node, fail="no data")
        yield "an exception", [outcome(reply), reply.error.reason]
        yield "the message after an exception", outcome(self.ask(node))
        yield "an error that the app returns", outcome(self.ask(node, refuse=42))
        yield "a type without a handler", outcome(self.ask(node, kind="train"))

    def deadlines(self):
        [node] = self.nodes()
        slow = make(node, sleep=30)
        began = time.time()
        yield "a time-out", [outcome(reply) for reply in self.grid.send_and_receive([slow], timeout=1)]
        yield "a time-out lasts until the next poll", time.time() - began >= 2.9

        yield "a message that expires in the queue", self.try_asking(node, ttl=1)
        yield "the next message", outcome(self.ask(node))
        yield "a late reply", self.pull([slow.metadata.message_id])

        brief = self.push(node, reply_ttl=20)
        self.ask(node)
        time.sleep(20)
        yield "an expired reply", self.pull(brief)
        yield "a message that expires at its node", self.try_asking(node, seconds=300, ttl=8, sleep=9)

    def membership(self):
        paused, killed = sorted(self.nodes(), key=lambda node: self.facts(node)["partition"])
        answered, running, queued = self.push(killed), self.push(killed, sleep=3600), self.push(killed)

        [restarted] = wait_for(lambda: self.nodes() - {paused, killed})
        yield "silent nodes stay listed at first", {paused, killed} <= self.nodes()
        yield "their messages at first", self.pull(running + queued)
        yield "a restarted node", self.facts(restarted)

        wait_for(lambda: self.nodes() == {restarted})
        yield "the messages of a killed node", self.pull(running + queued)
        yield "its reply that was not pulled in time", self.pull(answered)
        yield "a message to an offline node", self.try_asking(paused, ttl=5 if IS_SILENT else None)

        waiting = self.push(paused)
        print("probe: two nodes are offline")
        wait_for(lambda: paused in self.nodes())
        yield "a message that waited for a paused node", wait_for(lambda: self.pull(waiting))
        [late] = wait_for(lambda: self.nodes() - {paused, restarted})
        yield "a late node", self.facts(late)

    def exits(self):
        [node] = self.nodes()
        replies = self.grid.send_and_receive([make(node, sleep=3600)], timeout=90 if IS_SILENT else None)
        yield "a crashed ClientApp", [text for reply in replies for text in (outcome(reply), reply.error.reason)]
        time.sleep(10)  # Outlasts the simulated fault.
        yield "the message after a crash", outcome(self.ask(node))

        ids = list(self.grid.push_messages([make(node, sleep=3600), make(node)]))
        wait_for(lambda: not self.nodes())
        # A node goes offline first, and unregisters a moment later.
        wait_for(lambda: self.try_asking(node) != f"error {ErrorCode.NODE_UNAVAILABLE} of the link")
        yield "the messages of a node that has left", self.pull(ids)
        yield "a new message to it", self.try_asking(node)
        yield "the id of such a message", [bool(name) for name in self.push(node)]

    def keys(self):
        [node] = self.nodes()
        self.ask(node)
        running, queued = self.push(node, sleep=3600), self.push(node)

        wait_for(lambda: not self.nodes())
        print("probe: the node is offline")
        yield "a restarted node keeps its id", wait_for(self.nodes) == {node}
        yield "a queued message", wait_for(lambda: self.pull(queued))
        yield "the next message", outcome(self.ask(node))
        yield "the message that was running", self.pull(running)


@app.main()
def main(grid: Grid, context: Context) -> None:
    case = getattr(Probe(grid), context.run_config["case"])
    Path("result.json").write_text(json.dumps({"isSilent": IS_SILENT, "seen": dict(case())}))
