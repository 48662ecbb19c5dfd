"""Notes how long a ServerApp waits for replies, so that the virtual time of its clients can be fitted to that."""
import math

# A longer wait leaves time for any client of the default speed.
SHORT_WAIT_US = 120_000_000


class Patience:
    """Counts the replies that an app got, and those for which it stopped waiting."""

    def __init__(self) -> None:
        self._open: dict[str, tuple[int, int]] = {}  # When each message was pushed, and last asked for.
        self._latest: dict[int, str] = {}  # By node.
        self._has_pulled = False
        self._replies = self._missed = self._pushed_us = 0
        self._wait_us = math.inf

    def note_push(self, fields: dict, now_us: int) -> None:
        pushed_us, asked_us = self._open.get(self._latest.get(fields["node"]), (0, 0))
        if asked_us > pushed_us:  # The app has gone on without this node's reply.
            self.note_timeout(asked_us - pushed_us, 1)
        self._open[fields["id"]], self._latest[fields["node"]] = (now_us, now_us), fields["id"]
        self._pushed_us, self._wait_us = now_us, min(self._wait_us, fields["ttlUs"])

    def note_pull(self, ids: "list[str]", replies: list, now_us: int) -> None:
        self._has_pulled |= bool(ids)
        for name in self._open.keys() & ids:
            self._open[name] = (self._open[name][0], now_us)
        for reply in replies:
            self._open.pop(reply.metadata.reply_to_message_id, None)
            self._replies += reply.has_content()
            self._missed += reply.metadata.message_type == "system"  # The message has expired.

    def note_timeout(self, wait_us: float, missed: int) -> None:
        self._wait_us = min(self._wait_us, wait_us or math.inf)  # No client is fast enough for a single poll.
        self._missed += missed

    def report(self) -> dict:
        """Empty for an app that got replies, and waits long enough."""
        # An asynchronous app ends while it still asks for some replies. It has not given up on them.
        given_up = [
            asked_us - pushed_us
            for pushed_us, asked_us in self._open.values()
            if asked_us > pushed_us and (asked_us <= self._pushed_us or self._replies == 0)
        ]
        wait_us = min(self._wait_us, max(given_up, default=math.inf), SHORT_WAIT_US)
        if not self._has_pulled or (self._replies > 0 and wait_us == SHORT_WAIT_US):
            return {}
        return {"patience": {"waitUs": int(wait_us), "replies": self._replies, "missed": max(self._missed, len(given_up))}}
