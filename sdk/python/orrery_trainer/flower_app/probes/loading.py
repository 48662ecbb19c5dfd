"""The probe `loading`: does a client's reply depend on the model that it was sent?

A personalised client keeps some arrays to itself, or evaluates a model of its own. It needs a state for that. So a
training that depends on no array is always a breach, and an unread matrix or evaluation only if clients keep no state.
"""
import re

import numpy as np
from flwr.app import Array, RecordDict

from ..records import metrics_of
from .client_calls import Call, ClientCalls, Outcome
from .exchanges import match_arrays, read_model, read_numbers
from .verdict import Verdict, breach, inapplicable, name_arrays

# Weights are shifted by this multiple of their size. An accuracy changes only if many predictions do.
SHIFTS = {"train": 0.5, "evaluate": 3.0}
# Trained weights keep at least this share of a shift, while an update leads back from it.
WEIGHTS_SHARE_MIN = 0.1
# An array that keeps no more of its shift may not have been read.
UNREAD_SHARE_MAX = 0.25


def _shift(call: Call, keys: "list[str] | None") -> RecordDict:
    """The content of a call with these arrays shifted, or with all floating-point ones."""
    content, generator = call.content, np.random.Generator(np.random.PCG64(0))
    for record in content.array_records.values():
        for key, view in read_numbers({key: array.data for key, array in record.items()}).items():
            if view.dtype.kind == "f" and (keys is None or key in keys):
                size = SHIFTS[call.kind] * (float(np.abs(view).mean()) or 1.0)
                signs = 2 * generator.integers(2, size=view.shape, dtype=np.int8) - 1
                record[key].data = Array(np.asarray(view + view.dtype.type(size) * signs, view.dtype)).data
    return content


def _differs(call: Call, outcome: Outcome) -> bool:
    """A client may measure the model that it got, and still train another. So only its arrays count for a training."""
    if call.kind == "train":
        return outcome.array_bytes != call.outcome.array_bytes
    return metrics_of(outcome.content) != metrics_of(call.outcome.content)


def _is_measured(calls: "list[Call]") -> bool:
    """Whether evaluations report a loss or an accuracy, and not a placeholder such as 0.5."""
    def read_scores(call: Call) -> "list[float]":
        metrics = metrics_of(call.outcome.content)
        return [value for key, value in metrics.items() if value and re.search("loss|acc|mse|mae", key.lower())]

    return any(float(f"{score:.4g}") != score for call in calls for score in read_scores(call))


class Loading:
    """Shifts the whole model of a training at once, since the other probes need to know what replies hold."""

    def __init__(self, calls: ClientCalls):
        self._calls = calls
        self.sends_weights = False  # And not updates.
        self._unmoved: dict[str, int] = {}  # The dimensions of each array whose reply did not keep its shift.
        # A single round may be a computation that needs no model, such as a mean or a closed form.
        self._depends = calls.has_effect("train", self._shift_model) if calls.has_several_models else None

    def _shift_model(self, call: Call, _: bool) -> "bool | None":
        content = _shift(call, None)
        outcome = self._calls.repeat(call, content)
        if outcome is None:
            return None
        sent, shifted = read_model(call.content), read_model(content)
        replied, changed = (match_arrays(read_model(one.content), sent) for one in (call.outcome, outcome))
        shares = {}
        for key in (key for key in replied if key in changed and replied[key].dtype.kind == "f"):
            shift = np.subtract(shifted[key], sent[key], dtype=float).ravel()
            change = np.subtract(changed[key], replied[key], dtype=float).ravel()
            shares[key] = shift @ change / (shift @ shift) if shift.any() else 1.0
        # The shift of one array also changes the others, which matters least in the largest.
        largest = max(shares, key=lambda key: sent[key].size, default=None)
        self.sends_weights = largest is not None and bool(shares[largest] > WEIGHTS_SHARE_MIN)
        self._unmoved = {key: sent[key].ndim for key, share in shares.items() if abs(share) <= UNREAD_SHARE_MAX}
        return _differs(call, outcome)

    def _reads(self, kind: str, keys: "list[str] | None") -> "bool | None":
        def attempt(call: Call, _: bool) -> "bool | None":
            outcome = self._calls.repeat(call, _shift(call, keys))
            return outcome and _differs(call, outcome)

        return self._calls.has_effect(kind, attempt)

    def reads(self, keys: "list[str]") -> "bool | None":
        """Whether clients train or evaluate with these arrays. None if that is unknown."""
        calls = self._calls.list_calls("train")
        if not calls or (self._calls.keep_state and calls[0].is_first):  # A client may take its own from its first model.
            return None
        in_training = self._reads("train", keys)
        return in_training or self._reads("evaluate", keys) or in_training

    def judge(self) -> Verdict:
        """The verdict, for which further calls are made as far as the budget allows."""
        calls = self._calls
        if self._depends is None:
            return inapplicable("it needs two rounds or more in which clients return new weights of a model")
        if not self._depends:
            call = calls.list_calls("train")[0]
            words = f"the client of partition {call.partition} returns the same arrays, bit for bit, for another model"
            return breach(call.round, f"{words}\nit does not load the arrays that it is sent, or trains another copy than it loads")

        words, warnings = "a client's training depends on the model that it is sent", []
        evaluations = calls.list_calls("evaluate")
        evaluates_model = self._reads("evaluate", None) if _is_measured(evaluations) else None
        if evaluates_model:
            words = "a client's training and evaluation depend on the model that it is sent"
        elif evaluates_model is False:
            same = f"the client of partition {evaluations[0].partition} evaluates another model to the same metrics"
            if not calls.keep_state:
                cause = "it does not load the arrays that it is sent, and has no state that could hold a model of its own"
                return breach(evaluations[0].round, f"{same}\n{cause}")
            words += ", and it evaluates a model of its own"
            if calls.are_processes:
                warnings.append(f"{same}. That is right only for a personalised model.")

        # A vector may hold statistics, which a client rightly computes anew.
        matrices = [key for key, dimensions in self._unmoved.items() if dimensions > 1]
        keys = matrices or list(self._unmoved)
        if keys and not calls.keep_state and self._reads("train", keys) is False:
            unread = f"clients return the {name_arrays(keys)}, but their training does not read what they are sent, and they keep no state"
            if matrices:
                return breach(calls.list_calls("train")[0].round, f"{unread}\nthose weights begin anew in each round")
            warnings.append(f"{unread}. If they train those weights, these begin anew in each round.")
        return Verdict(words, tuple(warnings))
