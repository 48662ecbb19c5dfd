"""Checks on made-up rows that the gradients of single examples, which DP-SGD takes, add up to that of their batch.

Each check returns a warning, or None. A warning has no figures, so that every process of a trainer gives the same one.
"""
import contextlib
import copy
import traceback

import numpy as np
import torch
from torch.optim.optimizer import register_optimizer_step_pre_hook

from .class_weights import ClassWeights
from .job import rows_of
from .seeding import seed_all

ROWS_MIN, ROWS_MAX = 7, 33
UNCHECKED = "dp-sgd could not check that the gradients of single examples add up to the batch's"
DROPPED_WEIGHTS = (
    "dp-sgd loses the class weights of your training loop, because it takes and clips one example at a time. "
    "If they are not computed from a site's rows, keep them with serve_torch(..., public_class_weights=True)"
)


class _TrialEnded(BaseException):
    """Leaves a user's loop, also one that catches exceptions."""


def _make_up(arrays, job):
    """Rows with the shapes and types of `arrays`, and none of their values."""
    classes = job.classes if job.predict == "classes" else 2
    count, random = min(ROWS_MAX, max(ROWS_MIN, classes + 1)), np.random.default_rng(0)
    made_up = []
    for array in arrays:
        if job.is_text and isinstance(array, list) and isinstance(array[0], (str, tuple)):
            texts = [f"This is the made-up text number {number}." for number in range(count)]
            made_up.append(texts if isinstance(array[0], str) else [(text,) * len(array[0]) for text in texts])
            continue
        empty = torch.as_tensor(array[:0])
        shape = (count, *empty.shape[1:])
        if empty.is_floating_point():
            values = random.random(shape)
        else:
            values = np.arange(count) % classes if empty.ndim == 1 else random.integers(2, size=shape)
        made_up.append(torch.from_numpy(values).to(empty) if torch.is_tensor(array) else values.astype(array.dtype))
    return made_up


def _trial_batches(arrays):
    """The whole batch twice, which shows whether the loss is random, and then each example."""
    rows = np.arange(len(arrays[0]))
    return [rows_of(arrays, chosen) for chosen in (rows, rows, *rows[:, None])]


class _Comparison:
    """Collects the gradients of the trial batches, in their order."""

    def __init__(self, model):
        self._parameters = {name: one for name, one in model.named_parameters() if one.requires_grad}
        self._batch, self._repeated, self._sum = {}, {}, {}
        self._count = 0

    def take_gradient(self):
        into = (self._batch, self._repeated, self._sum)[min(self._count, 2)]
        self._count += 1
        for name, parameter in self._parameters.items():
            gradient = torch.zeros_like(parameter) if parameter.grad is None else parameter.grad.to_dense()
            into[name] = into.get(name, 0) + gradient.float()
            parameter.grad = None

    def _first_difference(self, gradients, divisor=1):
        precision = max(torch.finfo(parameter.dtype).eps for parameter in self._parameters.values())
        tolerance = max(1e-3, 8 * precision) * max(gradient.norm() for gradient in self._batch.values())
        distances = ((name, (gradients[name] / divisor - batch).norm()) for name, batch in self._batch.items())
        return next((name for name, distance in distances if not distance <= tolerance), None)

    def describe(self):
        if not self._sum:
            return f"{UNCHECKED}: the loop took no steps on made-up rows"
        if self._first_difference(self._repeated) is not None:
            return f"{UNCHECKED}: on made-up rows the loss is random, or not finite"
        name = self._first_difference(self._sum, self._count - 2)
        if name is None:
            return None
        if self._first_difference(self._sum) is None:
            return "your loss is a sum, and dp-sgd steps by the mean of a batch: use reduction='mean', and a rate for that"
        if not all(gradient.isfinite().all() for gradient in self._sum.values()):
            return "your loss has no finite gradient for some single examples, so dp-sgd learns nothing from them"
        return (
            f"dp-sgd trains another loss than yours: on made-up rows, the batch's gradient of {name} is not the mean of "
            "its examples' gradients. The loss or the model mixes examples, as a division by a batch's class weights "
            "does: divide by a constant, or use dp-fedavg"
        )


def _describe_failure(error):
    traceback.print_exc()
    return f"{UNCHECKED}: made-up rows raised {type(error).__name__}"


def check_loss(model, mean_loss, job):
    """For Orrery's loop. `mean_loss(model, x, y)` is the loss of a batch."""
    try:
        twin = copy.deepcopy(model).eval()
        comparison = _Comparison(twin)
        for x, y in _trial_batches(_make_up((job.x, job.y), job)):
            with ClassWeights():
                loss = mean_loss(twin, x, y)
            loss.backward()
            comparison.take_gradient()
        return comparison.describe()
    except Exception as error:
        return _describe_failure(error)


def check_loop(model, train, job, weights):
    """For a user's loop, which is called with made-up batches. Its optimizer finds no gradients, and moves nothing."""
    comparison, trial = _Comparison(model), copy.deepcopy(job)
    modes = [(module, module.training) for module in model.modules()]

    def batches(*arrays):
        model.eval()
        yield from _trial_batches(_make_up(trial._samples(arrays), job))
        raise _TrialEnded

    def before_step(optimizer, args, kwargs):
        if any(callable(given) for given in (*args[1:], *kwargs.values())):
            raise _TrialEnded
        comparison.take_gradient()
        optimizer.zero_grad(set_to_none=True)

    trial.batches, trial.adjust = batches, lambda _model: None
    try:
        with contextlib.suppress(_TrialEnded), register_optimizer_step_pre_hook(before_step), weights:
            train(model, trial)
        return DROPPED_WEIGHTS if weights.has_dropped_weights else comparison.describe()
    except Exception as error:
        return _describe_failure(error)
    finally:
        for module, is_training in modes:
            module.training = is_training
        model.zero_grad(set_to_none=True)
        seed_all(job.seed)
