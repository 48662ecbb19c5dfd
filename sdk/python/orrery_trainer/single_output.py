"""The loss of a PyTorch model with one output: a number to predict, or the log-odds of the second of two classes."""
import contextlib

from torch.nn import functional

_RESHAPES = ("Squeeze", "Unsqueeze", "View", "Reshape", "Select", "Split", "ToCopy")


def ends_in_sigmoid(outputs):
    """Whether a sigmoid has made these outputs. It is False for outputs without a gradient."""
    step = outputs.grad_fn
    while step is not None and step.name().startswith(_RESHAPES):
        step = step.next_functions[0][0]
    return step is not None and step.name().startswith("Sigmoid")


def _refuse_probabilities(outputs):
    if ends_in_sigmoid(outputs):
        raise ValueError("a single output is read as log-odds: remove the model's last sigmoid, and use BCEWithLogitsLoss")


def _call_with_labels(loss, outputs, y):
    """A user's function may convert the labels itself, or need floats. It gets the first form that it accepts."""
    floats = y.to(outputs.dtype)
    if not getattr(loss, "__module__", "").startswith("torch."):
        for labels in (y, floats, floats.squeeze()):
            with contextlib.suppress(RuntimeError, ValueError):
                return loss(outputs, labels)
    return loss(outputs, floats.view_as(outputs))


def losses_of(outputs, y, loss, predict):
    """One loss a sample. `loss` is the user's, or None."""
    if predict != "classes":
        targets = y.view_as(outputs)
        return (outputs - targets).square() if loss is None else loss(outputs, targets).expand(len(y))
    _refuse_probabilities(outputs)
    if loss is None:
        return functional.binary_cross_entropy_with_logits(outputs.flatten(), y.to(outputs.dtype), reduction="none")
    return _call_with_labels(loss, outputs, y).flatten().expand(len(y))
