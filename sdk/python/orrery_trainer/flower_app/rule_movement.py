"""The rule `movement`: without faults, an app that sets out to train a model changes it."""
import sys
import traceback
from typing import Callable

from flwr.app import Message, RecordDict
from flwr.server import SimpleClientManager
from flwr.server.workflow import SecAggPlusWorkflow

from .patches import replace
from .scheduler import local
from .traffic import Step, Traffic


def _find_traffic() -> "Traffic | None":
    return local.thread and getattr(local.thread.scheduler, "traffic", None)


def _sample(original: Callable, manager: SimpleClientManager, num_clients: int, *arguments, **named) -> list:
    chosen = original(manager, num_clients, *arguments, **named)
    callers = (frame.f_code.co_name for frame, _ in traceback.walk_stack(sys._getframe()))
    if not chosen and num_clients > 0 and "configure_fit" in callers:
        _find_traffic().failed_samples.append(f"{num_clients} of {manager.num_available()} nodes")
    return chosen


def _setup_stage(original: Callable, workflow: object, grid: object, context: object, state: object) -> bool:
    goes_on = original(workflow, grid, context, state)
    if state.nid_to_proxies:  # A strategy that only evaluates selects no node.
        needed = max(2, state.threshold)
        _find_traffic().secure_rounds.append(f"it needs {needed} nodes at each stage, and sampled {len(state.nid_to_proxies)}")
    return goes_on


def _unmask_stage(original: Callable, *arguments, **named) -> bool:
    is_complete = original(*arguments, **named)
    _find_traffic().has_unmasked |= bool(is_complete)
    return is_complete


def watch_halts() -> None:
    """Notes the rounds that Flower gives up with only a line in its log. They may send no message at all."""
    replace(SimpleClientManager, "sample", _sample, _find_traffic)
    replace(SecAggPlusWorkflow, "setup_stage", _setup_stage, _find_traffic)
    replace(SecAggPlusWorkflow, "unmask_stage", _unmask_stage, _find_traffic)


def _check_steps(steps: "list[Step]") -> "str | None":
    """Why the model of a training has never changed, if that is so."""
    if not all(step.is_training and step.is_shared for step in steps):
        return None
    first = steps[0]
    # The mean of equal replies differs from them by rounding, so the models alone do not show this.
    if all(step.replies and all(reply.is_unchanged for reply in step.replies) for step in steps):
        return "the clients return the weights that they get"
    # Without a final model, only a second round of replies to the first model shows that it has stayed.
    has_stayed = first.model.equals(first.following) if first.following else len(first.replies) > len(first.batches[0].online)
    return "the model is still the first one: the server takes nothing from the replies" if has_stayed else None


def check_movement(traffic: Traffic) -> "dict | None":
    """The judgement of a run that has ended; None if it does not show whether there is a training."""
    def judge(number: int, breach: "str | None", method: str = "") -> dict:
        return {"rule": "movement", "round": number, "method": method, "breach": breach}

    steps, secure, samples = traffic.steps, traffic.secure_rounds, traffic.failed_samples
    if secure and not traffic.has_unmasked and len(steps) <= 1:
        return judge(len(secure), f"secure aggregation has halted in every round: {secure[-1]}")
    if samples and not traffic.batches:
        remedy = "lower min_fit_clients, or raise nodes.supernode"
        return judge(len(samples), f"no round has trained: the strategy could not sample {samples[-1]}\n{remedy}")
    if len(steps) <= 1 and not any(step.following or step.replies for step in steps):
        return None
    return judge(steps[-1].batches[-1].round, None if traffic.has_unsampled_move else _check_steps(steps), steps[-1].method)


class MovementWatch(Traffic):
    """Applies the rule to a run that has no audit. It reports only a breach, so the results of other runs stay the same.

    The watch ends as soon as the model has moved, or a node or a reply is lost, which may be why it does not.
    """

    def note_nodes(self, nodes: "list[int]", now_us: int) -> None:
        self.is_cut |= not self._online.issubset(nodes)
        super().note_nodes(nodes, now_us)

    def note_push(self, fields: dict, content: RecordDict) -> None:
        self.is_cut |= len(self.steps) > 1 and _check_steps(self.steps[:-1]) is None
        super().note_push(fields, content)

    def note_pull(self, replies: "list[Message]", now_us: int) -> None:
        self.is_cut |= any(reply.has_error() for reply in replies)
        super().note_pull(replies, now_us)

    def report(self) -> dict:
        """What to add to the last result of a ServerApp that has returned."""
        is_whole = not self.is_cut and all(batch.answers >= len(batch.asked) for batch in self.batches)
        judgement = check_movement(self) if is_whole else None
        return {"judged": [judgement]} if judgement and judgement["breach"] else {}
