"""The Grid of a simulated ServerApp. The `superlink` role decides which nodes and replies it sees, and when."""
import copy
import math
from typing import Callable, Iterable

from flwr.app import ConfigRecord, Error, Message, Metadata, RecordDict
from flwr.common.constant import ErrorCode
from flwr.serverapp import Grid
from flwr.serverapp.strategy import strategy, strategy_utils

from .patches import replace
from .patience import Patience
from .problems import Problem
from .project import LINK_NODE_ID, RUN_ID
from .records import Blob, decode, encode, metrics_of
from .scheduler import EPOCH_S, VirtualThread, local
from .traffic import Traffic

try:
    from flwr.supercore.run import Run
except ImportError:  # Earlier releases.
    from flwr.common.typing import Run

# A real poll takes time, so a loop that polls without sleeping is not endless.
FREE_POLLS = 1000
POLL_S = 0.1
PULL_EVERY_S = 3  # As in `send_and_receive` of Flower's HttpGrid.
STRATEGY_PULL_EVERY_S = 1  # As in `send_and_receive` of Flower 1.47's strategies.
HEARTBEAT_S = 30
PUSHED_MAX = 5000
TTL_US_MAX = 10**15

# The SuperLink of Flower 1.42 answers a lost message with an error. That of 1.47 stays silent, and lacks these codes.
LINK_REPORTS = "everything" if hasattr(ErrorCode, "MESSAGE_UNAVAILABLE") else "nothing"
MESSAGE_UNAVAILABLE = 3
REPLY_MESSAGE_UNAVAILABLE = 4

# How Flower's reasons begin. The module that has them takes longer to import than all the rest of Flower.
_REASONS = {
    MESSAGE_UNAVAILABLE: "Error: Message Unavailable",
    REPLY_MESSAGE_UNAVAILABLE: "Error: Reply Message Unavailable",
    ErrorCode.NODE_UNAVAILABLE: "Error: Node Unavailable",
}
_OFFLINE_REASON = "The destination node is unavailable."
_UNAVAILABLE = {"error": {"code": MESSAGE_UNAVAILABLE}, "fromLink": True}


def make_metadata(fields: dict, source: int, destination: int, reply_to: str = "") -> Metadata:
    """Flower's metadata for a message's `id`, `type`, `group`, `createdUs` and `ttlUs`."""
    return Metadata(
        run_id=RUN_ID, message_id=fields["id"], src_node_id=source, dst_node_id=destination,
        reply_to_message_id=reply_to, group_id=fields["group"], message_type=fields["type"],
        created_at=EPOCH_S + fields["createdUs"] / 1e6, ttl=fields["ttlUs"] / 1e6,
    )


def _round_of(message: Message) -> dict:
    """Strategies put the round into a ConfigRecord, and workflows and `server_fn` apps into the group."""
    in_records = [record.get("server-round") for record in message.content.values() if isinstance(record, ConfigRecord)]
    texts = map(str, [*in_records, message.metadata.group_id])
    return next(({"round": int(text)} for text in texts if text.isdecimal() and len(text) < 10), {})


class VirtualGrid(Grid):
    """Collects what the app pushes, and keeps replies until it pulls them."""

    def __init__(self):
        self.reports = LINK_REPORTS  # See `LossReports` in link-state.ts.
        self.nodes: list[int] = []
        self.unregistered: list[int] = []
        self.later: "dict | None" = None  # The `nodes` that the app sees after `afterCalls` further calls.
        self.now_us = 0  # The simulator's time. The app's clock is behind it while it catches up on polls.
        self.replies: dict[str, dict] = {}
        self.pushed: list[tuple[dict, Blob]] = []
        self.pulled: list[str] = []
        self.metrics: list[dict] = []
        self.awaited: dict[VirtualThread, list[str]] = {}
        self.problem: "Problem | None" = None
        self.patience = Patience()
        self.traffic: "Traffic | None" = None  # Only where learning is judged.
        self._sent: dict[str, dict] = {}
        self._known_nodes: set[int] = set()
        self._count = 0
        self._run = Run.create_empty(RUN_ID)

    def set_nodes(self, nodes: "list[int]", threads: "list[VirtualThread]") -> None:
        for thread in threads:
            thread.has_stale_nodes |= nodes != self.nodes
        self.nodes = nodes
        self._known_nodes.update(nodes)
        if self.traffic:
            self.traffic.note_nodes(nodes, self.now_us)

    def receive(self, reply: dict) -> None:
        if reply.get("withdrawn"):  # The node is back before the app has learned that it was unavailable.
            self.replies.pop(reply["to"], None)
        elif reply["to"] in self._sent:
            self.replies[reply["to"]] = {"createdUs": self.now_us, **reply}

    def set_run(self, run: Run) -> None:
        self._run = run

    @property
    def run(self) -> Run:
        return copy.copy(self._run)

    def create_message(self, content: RecordDict, message_type: str, dst_node_id: int, group_id: str, ttl=None) -> Message:
        return Message(content, dst_node_id, message_type, ttl=ttl, group_id=group_id)

    def get_node_ids(self) -> "list[int]":
        thread = self._poll()
        if self.later is not None:
            if self.later["afterCalls"] == 0:
                self.set_nodes(self.later["nodes"], thread.scheduler.threads)
            self.later = {**self.later, "afterCalls": self.later["afterCalls"] - 1}
        thread.has_stale_nodes = False
        return list(self.nodes)

    def get_nodes(self) -> list:
        from flwr.proto.node_pb2 import NodeInfo  # Earlier releases have no such method.

        until_s = EPOCH_S + self.now_us / 1e6 + 2 * HEARTBEAT_S
        facts = {"status": "online", "online_until": until_s, "heartbeat_interval": HEARTBEAT_S}
        return [NodeInfo(node_id=node, **facts) for node in self.get_node_ids()]

    def push_messages(self, messages: Iterable[Message]) -> "list[str]":
        return self._push(messages, self.reports)

    def _push(self, messages: Iterable[Message], reports: str) -> "list[str]":
        thread, messages = self._thread(), list(messages)
        for message in messages:
            if not message.metadata.ttl > 0:
                raise ValueError(f"Invalid message: {message}")
        if len(self.pushed) + len(messages) > PUSHED_MAX:
            raise Problem("limit", f"the ServerApp pushed more than {PUSHED_MAX} messages at once. Let it wait for replies")

        ids, blobs, is_reported = [], {}, reports == "everything"
        for message in messages:
            if is_reported and message.metadata.dst_node_id not in self._known_nodes:
                ids.append("")  # A SuperLink refuses the message.
                continue
            thread.polls, thread.scheduler.now_us = 0, max(thread.scheduler.now_us, self.now_us)
            self._count += 1
            metadata, name = message.metadata, f"m{self._count}"
            vars(metadata).update(_message_id=name, _run_id=RUN_ID, _src_node_id=LINK_NODE_ID)
            fields = {
                "id": name, "node": metadata.dst_node_id, "type": metadata.message_type, "group": metadata.group_id,
                "ttlUs": math.ceil(min(metadata.ttl * 1e6, TTL_US_MAX)), **_round_of(message),
                **({} if is_reported else {"reports": reports}),
            }
            if id(message.content) not in blobs:
                blobs[id(message.content)] = encode(message.content)
            self.pushed.append((fields, blobs[id(message.content)]))
            if self.traffic:
                self.traffic.note_push(fields, message.content)
            if is_reported and metadata.dst_node_id in self.unregistered:
                ids.append("")  # The role gets the message only to show its refusal in the trace.
                continue
            self._sent[name] = {**fields, "expiresUs": self.now_us + fields["ttlUs"]}
            self.patience.note_push(fields, self.now_us)
            ids.append(name)
        return ids

    def pull_messages(
        self, reply_to_message_ids: "Iterable[str] | None" = None, *, message_ids: "Iterable[str] | None" = None
    ) -> "list[Message]":
        """Without ids, it gives every reply. `message_ids` is the name of the first argument in Flower 1.42."""
        now_us = self._poll().scheduler.now_us
        ids = list(next(given for given in (reply_to_message_ids, message_ids, self._sent) if given is not None))
        for name in ids:
            reply = self.replies.get(name, {})
            if self._expiry_us(name) < now_us:
                self.replies.pop(name, None)
            elif "ttlUs" in reply and reply["createdUs"] + reply["ttlUs"] < now_us:
                del self.replies[name]
                if self.reports == "everything":
                    self.replies[name] = {"error": {"code": REPLY_MESSAGE_UNAVAILABLE}, "fromLink": True}
        return self._take(ids, now_us)

    def send_and_receive(self, messages: Iterable[Message], *, timeout: "float | None" = None) -> "list[Message]":
        """Returns as soon as all replies are there, where a real Grid would notice them at its next poll."""
        return self._await_replies(self.push_messages(messages), timeout, PULL_EVERY_S)

    def ask_for_strategy(self, messages: Iterable[Message], timeout: float) -> "list[Message]":
        """Stands for the loop in which the strategies of Flower 1.47 poll for replies, and notice offline nodes."""
        ids = self._push(messages, "offline") if self.reports == "nothing" else self.push_messages(messages)
        return self._await_replies(ids, timeout, STRATEGY_PULL_EVERY_S)

    def _await_replies(self, ids: "list[str]", timeout: "float | None", pull_every_s: int) -> "list[Message]":
        thread = self._thread()
        scheduler = thread.scheduler
        pulls = math.inf if timeout in (None, math.inf) else math.ceil(timeout / pull_every_s)
        if pulls <= 0:
            return []
        end_us = scheduler.now_us + (pulls - 1) * pull_every_s * 1e6  # The time of the last pull.
        if not any(ids):
            self._poll()

        while scheduler.now_us < end_us:
            missing = [name for name in ids if name not in self.replies and self._expiry_us(name) >= scheduler.now_us]
            if not missing:
                break
            until_us = min(end_us, 1 + min(map(self._expiry_us, missing)))
            self.awaited[thread] = missing
            thread.wait(lambda: all(name in self.replies for name in missing), (until_us - scheduler.now_us) / 1e6)
            del self.awaited[thread]

        replies = self._take(ids, scheduler.now_us)
        if ids:
            self.patience.note_timeout((pulls - 1) * pull_every_s * 1e6, len(set(ids)) - len(replies))
        if len(replies) < len(set(ids)):
            thread.wait(seconds=pull_every_s)
        return self.traffic.arrange(replies) if self.traffic else replies

    def _thread(self) -> VirtualThread:
        if local.thread is None:
            cause = "the ServerApp uses its Grid on a thread that a library started, which cannot be simulated"
            self.problem = Problem("limit", f"{cause}. Use threading.Thread or ThreadPoolExecutor")
            raise RuntimeError(cause)
        return local.thread

    def _poll(self) -> VirtualThread:
        thread = self._thread()
        polls = thread.polls + 1
        if polls > FREE_POLLS:
            thread.wait(seconds=POLL_S)
        thread.polls = polls
        return thread

    def _expiry_us(self, name: str) -> float:
        """When the link will report that a message has expired."""
        if self.reports == "nothing":
            return math.inf
        return self._sent[name]["expiresUs"] if name in self._sent else -1

    def _take(self, ids: "list[str]", now_us: int) -> "list[Message]":
        wanted = dict.fromkeys(ids)
        arrived = [name for name in self.replies if name in wanted]
        expired = [name for name in wanted if name not in self.replies and self._expiry_us(name) < now_us]
        replies = [self._take_reply(name, now_us) for name in arrived + expired]
        self.patience.note_pull(ids, replies, now_us)
        if self.traffic:
            self.traffic.note_pull(replies, now_us)
        return replies

    def _take_reply(self, name: str, now_us: int) -> Message:
        reply, sent = self.replies.pop(name, _UNAVAILABLE), self._sent.pop(name, None)
        if sent is not None:
            self.pulled.append(name)

        error, created_us = reply.get("error"), reply.get("createdUs", now_us)
        is_from_link = reply.get("fromLink", False)
        if is_from_link and self.reports == "nothing":  # The strategy itself writes this reply, in the node's name.
            is_from_link, error = False, {**error, "reason": _OFFLINE_REASON}
        if is_from_link and error["code"] == MESSAGE_UNAVAILABLE:
            sent = {"type": "system", "group": "", "expiresUs": 0}

        ttl_us = reply.get("ttlUs", max(0, sent["expiresUs"] - created_us))
        fields = {**sent, "id": f"reply-{name}", "createdUs": created_us, "ttlUs": ttl_us}
        metadata = make_metadata(fields, LINK_NODE_ID if is_from_link else sent["node"], LINK_NODE_ID, name)
        if error is None:
            content, _ = decode(reply["data"])
            if not local.thread.scheduler.result_holders:
                self.metrics.append(metrics_of(content))
            return Message(content=content, metadata=metadata)
        reason = _REASONS.get(error["code"]) if is_from_link else None
        return Message(error=Error(error["code"], reason or error.get("reason")), metadata=metadata)


def _ask_for_strategy(original: Callable, grid: Grid, messages: Iterable[Message], timeout: float) -> "list[Message]":
    return grid.ask_for_strategy(messages, timeout) if isinstance(grid, VirtualGrid) else original(grid, messages, timeout)


def watch_strategy_waits() -> None:
    """Lets the simulator see which replies a strategy of Flower 1.47 awaits, and lets a replay reorder them."""
    for module in (strategy, strategy_utils):
        if hasattr(module, "send_and_receive"):
            replace(module, "send_and_receive", _ask_for_strategy)
