"""DP-SGD (Abadi et al., CCS 2016) for a PyTorch module, through Opacus. Only a private training imports this file.

The guarantee needs each example's gradient to depend on no other example. Orrery's loop takes the gradients of a batch
from Opacus where a trial shows that. A user's loop gets one example at a time, so that no loss can mix them.

A step samples persons. Each contributes the mean of their rows' clipped gradients, whose norm is at most the clip.
"""
import contextlib
import copy
import warnings

import numpy as np
import torch
from torch.optim.optimizer import register_optimizer_step_post_hook, register_optimizer_step_pre_hook

from .class_weights import ClassWeights
from .gradient_check import check_loop, check_loss
from .job import count_of, rows_of
from .secret_random import SecretRandom
from .seeding import seed_all

try:
    from opacus import GradSampleModule
    from opacus.optimizers import DPOptimizer
except ModuleNotFoundError as error:
    raise ModuleNotFoundError(f"dp-sgd needs Opacus: pip install opacus ({error})") from None

# The gradients of a batch are computed in parts of at most so many numbers.
GRADIENT_NUMBERS_MAX = 2 ** 23
LOOP_RULE = "under dp-sgd, train must go through job.batches() once, and call one optimizer's step() for each batch"

warnings.filterwarnings("ignore", "Full backward hook is firing")  # The first layer's input needs no gradient.


def _trained_parameters(model):
    return [parameter for parameter in model.parameters() if parameter.requires_grad]


def refuse_unfit(model):
    for name, module in model.named_modules():
        is_batch_norm = isinstance(module, torch.nn.modules.batchnorm._BatchNorm)
        if is_batch_norm and _trained_parameters(module):
            remedy = "use GroupNorm or LayerNorm, as opacus.validators.ModuleValidator.fix(model) does"
            raise ValueError(f"dp-sgd cannot train the batch normalisation {name}, which mixes examples: {remedy}")
    if any(parameter.is_complex() for parameter in _trained_parameters(model)):
        raise ValueError("dp-sgd cannot train complex parameters: use dp-fedavg")


def _take_gradient(parameters):
    """The gradient of the last backward pass as a matrix of one row. The parameters are left without one."""
    parts = [torch.zeros_like(parameter) if parameter.grad is None else parameter.grad.to_dense() for parameter in parameters]
    for parameter in parameters:
        parameter.grad = None
    return torch.cat([part.reshape(1, -1) for part in parts], 1)


class _NoisyMean(DPOptimizer):
    """Opacus clips and sums, in float64. The noise is ours, because PyTorch's generator keeps 32 bits of a seed."""

    def __init__(self, length, privacy, count):
        self._vector = torch.zeros(length, dtype=torch.float64, requires_grad=True)
        self._random = SecretRandom(privacy["secret"], "noise")
        super().__init__(
            torch.optim.SGD([self._vector], lr=0),
            noise_multiplier=privacy["noiseMultiplier"],
            max_grad_norm=privacy["clip"],
            expected_batch_size=privacy["samplingRate"] * count,
        )

    def add(self, gradients, clip_shares, row_shares: np.ndarray):
        """A gradient that is not finite counts as zero, because a refusal would betray its example."""
        gradients = gradients.cpu().double()
        norms = gradients.norm(dim=1)
        if any(share < 1 for share in (*clip_shares, *row_shares)):
            bounds = self.max_grad_norm * gradients.new_tensor(clip_shares or [1]).nan_to_num(1).clamp(0, 1)
            gradients *= ((bounds / norms.clamp(min=1e-30)).clamp(max=1) * torch.from_numpy(row_shares))[:, None]
        is_finite = norms.isfinite()
        self._vector.grad_sample = gradients if is_finite.all() else gradients[is_finite]
        self.clip_and_accumulate()

    def add_noise(self):
        noise = torch.from_numpy(self._random.normal(len(self._vector)))
        self._vector.grad = self._vector.summed_grad + self.noise_multiplier * self.max_grad_norm * noise

    def take(self):
        self._vector.grad_sample = self._vector.new_zeros(0, len(self._vector))
        self.pre_step()
        mean = self._vector.grad
        self.zero_grad(set_to_none=True)
        return mean


class _Round:
    """The noisy steps of one call. Only they may change the model."""

    def __init__(self, model, job, base):
        self._model, self._job, self._adjust = model, job, job.adjust
        self.parameters = _trained_parameters(model)
        self.length = sum(parameter.numel() for parameter in self.parameters)
        self.count, self.mean, self.row_shares = None, None, None
        self.rows_of_persons = job._arrays.get("rowsOfPersons")
        self._sampling, self._seeds = (SecretRandom(job._privacy["secret"], purpose) for purpose in ("sampling", "seeds"))
        self._base = base
        self._expected = {name: tensor.detach().clone() for name, tensor in self._tensors()}

    def _tensors(self):
        state = self._model.state_dict(keep_vars=True)
        return [(name, value) for name, value in state.items() if torch.is_tensor(value) and name not in self._base]

    def samples(self, count):
        """For each step, all rows of the sampled persons. Where Orrery names none, each of the `count` rows is one."""
        privacy = self._job._privacy
        if self.count is not None:
            raise ValueError(LOOP_RULE)
        rows = np.ones(count, np.int64) if self.rows_of_persons is None else self.rows_of_persons
        if rows.sum() != count:
            raise ValueError("dp-sgd needs one example for each row of job.x")
        self.count, self.mean = count, _NoisyMean(self.length, privacy, len(rows))
        self.row_shares, ends = 1 / np.repeat(rows, rows), np.cumsum(rows)

        def draw() -> np.ndarray:
            persons = self._sampling.poisson_sample(len(rows), privacy["samplingRate"])
            sizes = rows[persons]
            return np.arange(sizes.sum()) + np.repeat(ends[persons] - np.cumsum(sizes), sizes)

        return (draw() for _ in range(privacy["steps"]))

    def reseed(self):
        """With a known seed, one example's presence would shift the dropout of the others in a known way."""
        seed = self._seeds.seed()
        seed_all(seed)
        self._job.random = np.random.default_rng(seed)
        if self.parameters[0].device.type != "cpu":
            torch.manual_seed(seed)

    def before_step(self):
        self._refuse_changes()
        parts = self.mean.take().split([parameter.numel() for parameter in self.parameters])
        for parameter, part in zip(self.parameters, parts):
            parameter.grad = part.float().view(parameter.shape).to(parameter)
        self._adjust(self._model)

    def after_step(self):
        self._job.steps += 1
        self._model.zero_grad(set_to_none=True)
        trained = {id(parameter) for parameter in self.parameters}
        self._expected.update({name: tensor.detach().clone() for name, tensor in self._tensors() if id(tensor) in trained})

    def _refuse_changes(self):
        for name, tensor in self._tensors():
            if not torch.equal(tensor, self._expected[name]):
                raise ValueError(f"{name} changed outside of a noisy step, or is not finite; under dp-sgd only step() may move it")

    def confirm(self):
        """States the mechanism in the reply. The metrics of the training have no noise, and are left out."""
        if self._job.steps != self._job._privacy["steps"]:
            raise ValueError(LOOP_RULE)
        self._refuse_changes()
        self._job.stated["privacy"] = {
            "mechanism": "dp-sgd",
            "clip": self.mean.max_grad_norm,
            "noiseMultiplier": self.mean.noise_multiplier,
            "samplingRate": self._job._privacy["samplingRate"],
            "steps": self._job.steps,
        }
        if self.rows_of_persons is not None:
            self._job.stated["privacy"]["persons"] = len(self.rows_of_persons)
        return {"loss": None, "samples": self.count}


def _copy_rows(array):
    is_text = isinstance(array, list) and isinstance(array[0], (str, tuple))
    return list(array) if is_text else torch.as_tensor(array).cpu().float().clone()


def _are_same_rows(first, second):
    if isinstance(first, list) or isinstance(second, list):
        return type(first) is type(second) and first == second
    return torch.equal(first.flatten(), second.flatten())


class _OwnLoop:
    """A user's optimizer finds no gradient until the last example of a sample, and then the noisy mean."""

    def __init__(self, steps, job, weights):
        self._steps, self._job, self._weights = steps, job, weights
        self._is_awaited, self._is_counted, self._is_last, self._settings = False, False, False, None
        self._row_shares = None
        is_grouped = steps.rows_of_persons is not None and steps.rows_of_persons.max() > 1
        self._grouped = [_copy_rows(array) for array in job._samples(())] if is_grouped else None

    def _refuse_other_rows(self, arrays: tuple) -> None:
        """Persons are known by the places of their rows, which the loop's own arrays may have changed."""
        for array in arrays:
            values = _copy_rows(array)
            if not any(len(array) == len(given) and _are_same_rows(values, given) for given in self._grouped):
                remedy = "call job.batches() on the unchanged job.x and job.y, and convert each batch inside the loop"
                raise ValueError(f"dp-sgd cannot tell to which persons the rows of your own arrays belong: {remedy}")

    def batches(self, *arrays):
        arrays = self._job._samples(arrays)
        if self._grouped is not None:
            self._refuse_other_rows(arrays)
        for sample in self._steps.samples(count_of(arrays)):
            # An empty sample needs its noisy step too. The loop then gets an example that does not count.
            shown = sample if len(sample) else np.zeros(1, np.int64)
            for place in range(len(shown)):
                self._is_awaited, self._is_counted, self._is_last = True, len(sample) > 0, place == len(shown) - 1
                self._row_shares = self._steps.row_shares[shown[place:place + 1]]
                self._steps.reseed()
                self._weights.take_clip_share()  # That of an earlier example must not reach this one.
                for parameter in self._steps.parameters:
                    parameter.grad = None
                yield rows_of(arrays, shown[place:place + 1])
                if self._is_awaited:
                    raise ValueError(LOOP_RULE)

    def before_step(self, optimizer, args, kwargs):
        if not self._is_awaited or any(callable(given) for given in (*args[1:], *kwargs.values())):
            raise ValueError(f"{LOOP_RULE}, without a closure")
        self._is_awaited = False
        self._refuse_unfit(optimizer.param_groups)
        gradient = _take_gradient(self._steps.parameters)
        if self._is_counted:
            self._steps.mean.add(gradient, [self._weights.take_clip_share()], self._row_shares)
        if self._is_last:
            self._steps.before_step()

    def _refuse_unfit(self, groups):
        known = {id(parameter) for parameter in self._steps.parameters}
        if any(parameter.grad is not None and id(parameter) not in known for group in groups for parameter in group["params"]):
            raise ValueError("under dp-sgd the optimizer may move only those parameters that make_model left trainable")
        # A scheduler would count examples, whose number is secret.
        settings = repr([{**group, "params": None} for group in groups])
        self._settings = self._settings or settings
        if settings != self._settings:
            raise ValueError("under dp-sgd the optimizer's settings must stay within a round: take the rate from job.rate")

    def after_step(self, *_):
        if self._is_last:
            self._steps.after_step()


def _gradients_singly(model, loss_sum, x, y):
    rows = []
    for row in range(len(y)):
        loss_sum(model, x[row:row + 1], y[row:row + 1]).backward()
        rows.append(_take_gradient(_trained_parameters(model)))
    return torch.cat(rows)


def _gradients_by_opacus(model, loss_sum, x, y):
    hooked = GradSampleModule(model, loss_reduction="sum")
    try:
        loss_sum(model, x, y).backward()
        return torch.cat([parameter.grad_sample.reshape(len(y), -1) for parameter in _trained_parameters(model)], 1)
    finally:
        hooked.to_standard_module()
        model.zero_grad(set_to_none=True)


def choose_gradients(model, forward, job):
    """Tries Opacus on made-up examples and weights: it must give the gradients that each example has alone."""
    shape, device = (3, *job.shape), job.x.device
    x = torch.randn(shape) if job.vocabulary is None else torch.randint(job.vocabulary, shape)
    trial = lambda net, x, y: (forward(net, x).reshape(len(x), -1) * y).sum(), x.to(device), torch.randn(3, job.classes).to(device)
    try:
        twin = copy.deepcopy(model)
        for parameter in _trained_parameters(twin):
            torch.nn.init.normal_(parameter, std=0.1)
        for module in twin.modules():
            if isinstance(module, torch.nn.modules.dropout._DropoutNd):
                module.eval()
        alone = _gradients_singly(twin, *trial)
        if (_gradients_by_opacus(twin, *trial) - alone).norm() < 1e-4 * alone.norm():
            return _gradients_by_opacus
        reason = "they differ from those of single examples"
    except Exception as error:
        reason = str(error)[:200]
    warnings.warn(f"dp-sgd takes one example at a time, because Opacus gives no gradients of this model's batches: {reason}")
    return _gradients_singly


class PrivateTraining:
    """Trains one model, and checks its gradients before the first step."""

    def __init__(self, model, base):
        self._model, self._base = model, base
        self._is_checked, self._warning, self._gradients = False, None, None

    def _check_once(self, job, check):
        if not self._is_checked:
            self._is_checked, self._warning = True, check()
        if self._warning is not None:
            job.stated["warning"] = self._warning

    def train_in_own_loop(self, train, job, has_public_weights):
        """A loop sees all rows. Class weights that it computed from them would let one row change every gradient."""
        steps, weights = _Round(self._model, job, self._base), ClassWeights()
        self._check_once(job, lambda: check_loop(self._model, train, job, ClassWeights(has_public_weights)))
        loop = _OwnLoop(steps, job, weights)
        # The terms of a strategy are added after the noise, so that they are not clipped.
        job.batches, job.adjust = loop.batches, lambda _model: None
        with register_optimizer_step_pre_hook(loop.before_step), register_optimizer_step_post_hook(loop.after_step):
            with weights if has_public_weights else contextlib.nullcontext():
                train(self._model, job)
        return steps.confirm()

    def train_in_batches(self, forward, losses, is_users_loss, optimizer, job):
        """`losses(outputs, y)` gives one loss a sample."""
        model = self._model
        self._gradients = self._gradients or choose_gradients(model, forward, job)
        self._check_once(job, lambda: check_loss(model, lambda net, x, y: losses(forward(net, x), y).mean(), job))
        steps = _Round(model, job, self._base)
        rows = min(256, max(1, GRADIENT_NUMBERS_MAX // steps.length))
        for sample in steps.samples(len(job.y)):
            for first in range(0, len(sample), rows):
                steps.reseed()
                part = sample[first:first + rows]
                loss_sum = _LossSum(forward, losses, is_users_loss)
                gradients = self._gradients(model, loss_sum, *rows_of((job.x, job.y), part))
                steps.mean.add(gradients, loss_sum.clip_shares, steps.row_shares[part])
            steps.before_step()
            optimizer.step()
            steps.after_step()
        return steps.confirm()


class _LossSum:
    """A user's loss gets one example at a time, because it may weigh an example by the others of its batch."""

    def __init__(self, forward, losses, is_users_loss):
        self._forward, self._losses, self._is_users_loss = forward, losses, is_users_loss
        self.clip_shares = []

    def __call__(self, model, x, y):
        outputs, total = self._forward(model, x), 0
        if not self._is_users_loss:
            return self._losses(outputs, y).sum()
        with ClassWeights() as weights:
            for example in zip(outputs.split(1), y.split(1)):
                total = total + self._losses(*example).sum()
                self.clip_shares.append(weights.take_clip_share())
        return total
