"""Computes a client's call once for all runs of a hunt, unless the client has looked at what differs between them."""
import sys
from collections import OrderedDict
from typing import Callable

from flwr.app import Context, Metadata

from .problems import OWN_FOLDER, is_flower
from .scheduler import local

ANSWERS_MAX = 50_000
BYTES_MAX = 512 * 2**20
# Changes the second, minute, hour and day.
OTHER_TIME_US = 90_061_000_000

Answer = tuple[dict, list[bytes]]


class Answers:
    """Answers by question. The least recently used are dropped first."""

    def __init__(self) -> None:
        self._answers: OrderedDict[str, Answer] = OrderedDict()
        self._bytes = 0

    def find(self, *questions: str) -> "Answer | None":
        for question in filter(self._answers.__contains__, questions):
            self._answers.move_to_end(question)
            return self._answers[question]
        return None

    def keep(self, question: str, answer: Answer) -> None:
        if self._answers.setdefault(question, answer) is answer:
            self._bytes += sum(map(len, answer[1]))
        while self._bytes > BYTES_MAX or len(self._answers) > ANSWERS_MAX:
            _, (_, parts) = self._answers.popitem(last=False)
            self._bytes -= sum(map(len, parts))


def _noting_ids(read: Callable) -> Callable:
    def note(owner: object, *arguments: object) -> object:
        path = sys._getframe(1).f_code.co_filename
        addresses_reply = is_flower(path) and path.endswith("/message.py")
        if local.thread and not addresses_reply and not path.startswith(OWN_FOLDER):
            local.thread.scheduler.has_seen_ids = True
        return read(owner, *arguments)

    return note


def watch_ids() -> None:
    """Makes a process note that its app has read the id of its node or of a message."""
    for name in ("message_id", "reply_to_message_id", "src_node_id", "dst_node_id"):
        field = getattr(Metadata, name)
        setattr(Metadata, name, field.getter(_noting_ids(field.fget)))
    for kind in (Context, Metadata):
        kind.__reduce_ex__ = _noting_ids(object.__reduce_ex__)

    read_id = _noting_ids(lambda context: vars(context)["node_id"])
    Context.node_id = property(read_id, lambda context, node: vars(context).update(node_id=node))
