"""Keeps the class weights of PyTorch's losses under DP-SGD, which would lose them in two ways.

A weighted mean divides by the weights of its batch, so the weight of a single example cancels. Here the divisor is the
harmonic mean of the class weights. It depends on no row, and is PyTorch's divisor for rows that the weights balance.

Clipping gives all large gradients one norm. Here each class gets a share of that norm, in proportion to its weight.
"""
import inspect

from torch.nn import functional
from torch.overrides import TorchFunctionMode

_LOSSES = (functional.cross_entropy, functional.nll_loss, functional.binary_cross_entropy_with_logits)
_SIGNATURES = {loss: inspect.signature(loss) for loss in _LOSSES}


class ClassWeights(TorchFunctionMode):
    """Applies to the losses that are computed in its `with` block. Unless `is_applied`, it only notes weights."""

    def __init__(self, is_applied=True):
        super().__init__()
        self.is_applied, self.has_dropped_weights = is_applied, False
        self._share = None

    def take_clip_share(self):
        """The share of the clipping norm for the one example whose loss was computed since the last call."""
        share, self._share = self._share, None
        return 1.0 if share is None else share

    def __torch_function__(self, function, _types, args=(), kwargs=None):
        if function not in _LOSSES:
            return function(*args, **(kwargs or {}))
        call = _SIGNATURES[function].bind(*args, **(kwargs or {}))
        call.apply_defaults()
        given = call.arguments
        is_mean = given["reduction"] == "mean" and given["size_average"] is None and given["reduce"] is None
        is_binary = "pos_weight" in given
        if is_binary:
            has_weights = given["pos_weight"] is not None and given["pos_weight"].numel() == 1
        else:
            has_weights = given["weight"] is not None and not given["target"].is_floating_point()

        if is_mean and has_weights:
            if self.is_applied:
                return self._binary_mean(function, given) if is_binary else self._weighted_mean(function, given)
            self.has_dropped_weights = True
        return function(**given)

    def _weighted_mean(self, function, given):
        weights, target = given["weight"], given["target"]
        own = weights[target[target != given["ignore_index"]].long()]
        self._note_share(own / weights.max())
        harmonic_mean = 1 / weights[weights > 0].reciprocal().mean()
        return function(**{**given, "reduction": "sum"}) / (max(1, len(own)) * harmonic_mean)

    def _binary_mean(self, function, given):
        positive = given["pos_weight"].item()
        self._note_share((1 + (positive - 1) * given["target"]) / max(1, positive))
        return function(**given)

    def _note_share(self, shares):
        if shares.numel() > 0:
            self._share = max(self._share or 0.0, shares.max().item())
