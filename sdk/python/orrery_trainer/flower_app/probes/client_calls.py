"""Keeps some calls of a run's clients, and makes them again with a changed message.

A call is made again with the same node, state, seed and time, so any difference in its result comes from the change.
The repetitions together do no more work than the clients did in the run. Work is counted both in calls and in examples, and
not in real time, so that a probe has the same result on every machine.
"""
import re
import time
from collections import Counter, defaultdict
from dataclasses import dataclass
from typing import TYPE_CHECKING, Callable, NamedTuple

import numpy as np
from flwr.app import RecordDict

from ...aborts import Abort
from ..client import handle_message
from ..problems import Problem
from ..process import shared_modules
from ..project import Project
from ..records import decode, encode, metrics_of
from ..reuse import Answer
from .exchanges import ProbedTraffic, match_arrays, read_model

if TYPE_CHECKING:
    from ..scripts.simulation import Snapshot

CALLS_MAX = 4  # Of each kind.
BYTES_MAX = 2**28  # Of the calls of one kind. One call is kept whatever its size.
SCRIPT_STEPS_MAX = 8
EVALUATION_WORK = 1 / 3  # Of the work of a training on as many examples.
# A changed message may keep a client from ending. It gets twice the real time of the whole run, and this much more.
GRACE_S = 10


class Outcome(NamedTuple):
    """What a client has made of a message. `kept` is its state and files, and for a script also its next evaluation."""

    content: RecordDict
    kept: tuple

    @property
    def array_bytes(self) -> "list[bytes]":
        return [array.data for record in self.content.array_records.values() for array in record.values()]


@dataclass
class Call:
    """A node's first or second message of a `kind`. `repeat` takes another content, run config and time limit."""

    kind: str
    round: int
    partition: int
    is_first: bool
    data: bytes
    answers: "list[Answer]"  # To this message, and for a script to the evaluation after it.
    work: np.ndarray  # The calls and the examples that a repetition takes.
    repeat: "Callable[[bytes, dict, float], list[Answer]]"

    @property
    def content(self) -> RecordDict:
        """A new copy of the message's content."""
        return decode(self.data)[0]

    @property
    def outcome(self) -> Outcome:
        return _read_outcome(self.answers)


def _read_outcome(answers: "list[Answer]") -> Outcome:
    (_, (reply, state)), *later = answers
    content, files = decode(reply)
    return Outcome(content, (state, files, [parts for _, parts in later]))


def read_settings(content: RecordDict) -> "dict[tuple[str, str], float]":
    """The numbers that a message carries, by record and key. Some apps send them as text."""
    settings = {}
    for name, record in (*content.config_records.items(), *content.metric_records.items()):
        for key, value in record.items():
            if type(value) in (int, float) or (isinstance(value, str) and re.fullmatch(r"\d+(\.\d+)?(e-?\d+)?", value)):
                settings[name, key] = float(value)
    return settings


def _measure_work(kind: str, reply: RecordDict) -> np.ndarray:
    counts = (value for key, value in metrics_of(reply).items() if re.search("examples|samples", key))
    return np.array([1.0, max(1, next(counts, 1) or 1)]) * (1 if kind == "train" else EVALUATION_WORK)


def _is_worth_probing(kind: str, sent: RecordDict, reply: RecordDict) -> bool:
    """Whether a message has a model, and a training has given other weights of it. A client may sit a round out."""
    model = {key: view for key, view in read_model(sent).items() if view.dtype.kind == "f"}
    if kind == "evaluate":
        return bool(model)
    trained = match_arrays(read_model(reply), read_model(sent))
    return any(key in model and view.any() and not np.array_equal(view, model[key]) for key, view in trained.items())


class ClientCalls:
    """The calls of one run. A node's second message is preferred, since a client may do in its first what it omits later."""

    def __init__(self, project: Project, config: dict, traffic: ProbedTraffic):
        self.config = config
        self.are_scripts = hasattr(project, "scripts")
        self.are_processes = False  # Whether each client is a process that lives from message to message.
        self.sent_values: "defaultdict[tuple[str, str], set]" = defaultdict(set)  # Of each setting of a training.
        self.has_several_models = False  # Whether a later training began from another model than the first did.
        self._project, self._traffic = project, traffic
        self._limit_s = 0.0  # The real time that one call may take.
        self._has_state = False
        self._calls: "dict[str, dict[int, Call]]" = {"train": {}, "evaluate": {}}  # By kind and partition.
        self._counts: Counter = Counter()
        self._first_model: "list[bytes] | None" = None
        self._script_steps: "dict[int, list[dict]]" = {}
        self._script_work: "dict[int, np.ndarray]" = {}
        self._work_left = np.zeros(2)
        self._started = time.monotonic()
        self._run_s: "float | None" = None

    @property
    def keep_state(self) -> bool:
        """Whether clients may remember something of their earlier messages."""
        return self._has_state or self.are_processes or self._project.workspace.has_lasting_files or bool(shared_modules)

    def list_calls(self, kind: str) -> "list[Call]":
        """The cheapest call to make again, and then the costliest, whose node is the most likely to differ."""
        calls = list(self._calls[kind].values())
        calls = sorted([call for call in calls if not call.is_first] or calls, key=lambda call: (call.work[1], call.partition))
        return calls[:1] + calls[1:][-1:]

    def note_message(self, request: dict, body: bytes, snapshot: "Snapshot | None", answer: Answer, limit_s: float) -> None:
        """Notes a call of a ClientApp."""
        size = request["message"]["size"]
        state, self._limit_s = body[size:], limit_s

        def repeat(data: bytes, config: dict, limit_s: float) -> "list[Answer]":
            changed = {**request, "config": config, "message": {**request["message"], "size": len(data)}}
            return [handle_message(self._project, changed, data + state, limit_s, snapshot)[0]]

        self._note(request["message"]["type"], request["partition"], body[:size], answer, repeat)

    def note_script_step(self, request: dict, answer: Answer, limit_s: float) -> None:
        """Notes a message to a client script. To make that call again, the script starts again and gets all earlier ones."""
        from ..scripts.clients import ClientScripts

        partition, step = request["partition"], request["steps"][-1]
        event = step["replies"][0]
        self.are_processes, self._limit_s = True, limit_s
        if "closed" in event:
            return
        if not request["after"] and (partition in self._script_steps or len(self._script_steps) < CALLS_MAX):
            self._script_steps[partition] = request["steps"][:-1]
        steps = self._script_steps.get(partition)
        if steps is None or len(steps) >= SCRIPT_STEPS_MAX:
            self._note(event["type"], partition, event["data"], answer, None)
            return
        position = len(steps)
        steps.append(step)
        training = self._calls["train"].get(partition)
        follows_training = position > 0 and steps[-2]["replies"][0]["data"] is (training and training.data)

        def repeat(data: bytes, _: dict, limit_s: float) -> "list[Answer]":
            later = steps[position + 1 : position + len(call.answers)]
            scripts = ClientScripts(self._project)
            try:
                scripts.restart({**request, "steps": steps}, b"", limit_s)
                given = [*steps[:position], {**step, "replies": [{**event, "data": data}]}, *later]
                return [scripts.resume(partition, "", one, limit_s)[0] for one in given][position:]
            finally:
                scripts.end(partition)

        call = self._note(event["type"], partition, event["data"], answer, repeat)
        if event["type"] == "evaluate" and follows_training:
            training.answers.append(answer)
            training.work = self._script_work[partition]

    def _note(self, message_type: str, partition: int, data: bytes, answer: Answer, repeat: "Callable | None") -> "Call | None":
        head, (reply_data, state) = answer
        reply, files = decode(reply_data)
        self._has_state |= bool(state or files)
        kind = message_type.partition(".")[0]
        if kind not in self._calls or "error" in head or not reply_data or self._traffic.is_cut:
            return None

        sent, work = decode(data)[0], _measure_work(kind, reply)
        self._work_left += work
        if self.are_processes:  # The start of a script counts as much as its first message.
            if partition not in self._script_work:
                self._script_work[partition] = work
                self._work_left += work
            work = self._script_work[partition] = self._script_work[partition] + work
        if kind == "train":
            self._note_training(sent)
        self._counts[message_type, partition] += 1
        count = self._counts[message_type, partition]
        if repeat is None or count > 2 or not _is_worth_probing(kind, sent, reply):
            return None

        calls, number = self._calls[kind], self._traffic.exchanges[-1].round
        call = calls[partition] = Call(kind, number, partition, count == 1, data, [answer], work, repeat)
        while len(calls) > CALLS_MAX or (len(calls) > 1 and len(calls) * len(data) > BYTES_MAX):
            del calls[max(calls, key=lambda one: (calls[one].is_first, one))]
        return call

    def _note_training(self, sent: RecordDict) -> None:
        for place, value in read_settings(sent).items():
            self.sent_values[place].add(value)
        if not self.has_several_models and (model := [view.tobytes() for view in read_model(sent).values()]):
            self._first_model = self._first_model or model
            self.has_several_models = model != self._first_model

    def repeat(self, call: Call, content: RecordDict, config: "dict | None" = None) -> "Outcome | None":
        """The outcome of a call with this content and run config. None if the budget is spent, or the client does not end."""
        spent_s = time.monotonic() - self._started
        self._run_s = self._run_s or spent_s
        # All repetitions happen inside one call of the ServerApp, which must end before the simulator gives it up.
        if (call.work > self._work_left).any() or spent_s - self._run_s > self._limit_s / 2:
            return None
        self._work_left -= call.work
        limit_s = min(self._limit_s, 2 * self._run_s + GRACE_S)
        try:
            return _read_outcome(call.repeat(encode(content).data, {**self.config, **(config or {})}, limit_s))
        except (Problem, Abort) as trouble:
            if isinstance(trouble, Abort) and trouble.head["abort"] != "slowApp":
                raise
            return None

    def has_effect(self, kind: str, attempt: "Callable[[Call, bool], bool | None]") -> "bool | None":
        """Whether a change has an effect on one of two calls. `attempt` also learns whether the call is the second."""
        effects = []
        for index, call in enumerate(self.list_calls(kind)):
            effects.append(attempt(call, index > 0))
            if effects[-1]:
                return True
        return False if False in effects else None
