"""The tensors of a PyTorch module as Orrery's float32 arrays, and the kind of each."""
import copy
import warnings

import numpy as np

from .base import base_tensors

EXACT_INTEGER_MAX = 2 ** 24


def _is_integer(tensor):
    return not (tensor.is_floating_point() or tensor.is_complex())


def _array(tensor):
    """A complex number becomes two, in a last axis. The array may share the tensor's memory."""
    import torch

    tensor = tensor.detach().resolve_conj()
    return (torch.view_as_real(tensor) if tensor.is_complex() else tensor).float().cpu().numpy()


def tensor_like(tensor, array):
    """An array of Orrery's in the type of `tensor`, and on its device."""
    import torch

    values = torch.as_tensor(array)
    if tensor.is_complex():
        values = torch.complex(values[..., 0], values[..., 1])
    return values.to(tensor.device, tensor.dtype)


def _can_travel(name, value):
    import torch

    if not torch.is_tensor(value) or value.layout != torch.strided or value.is_quantized or value.numel() == 0:
        return False
    if _is_integer(value):  # PyTorch loads a file that lacks num_batches_tracked.
        return not name.endswith("num_batches_tracked") and np.abs(_array(value)).max() < EXACT_INTEGER_MAX
    return value.requires_grad or np.isfinite(_array(value)).all()  # An attention mask may hold infinities.


def weights_of(model):
    """The arrays that Orrery federates. `safetensors.numpy.save_file` makes a file for `training.start` of them."""
    state = model.state_dict(keep_vars=True)
    return {name: _array(value).copy() for name, value in state.items() if _can_travel(name, value)}


def named_as(state, weights):
    """Gives the numbered tensors of a Flower client's list the names of a module's state."""
    if all(name.isdigit() and name not in state for name in weights) and len(weights) == len(state):
        return {own: weights[name] for own, name in zip(state, sorted(weights, key=int))}
    return weights


def load_weights(model, weights):
    """Loads the tensors of a model.safetensors into a module, which keeps its own values of all others.

    The tensors 0000, 0001 and so on, of a Flower client's list, are loaded in order.
    """
    state = model.state_dict()
    weights = named_as(state, weights)
    state.update({name: tensor_like(state[name], array) for name, array in weights.items()})
    model.load_state_dict(state)
    return model


def _kind(module, attribute, tensor):
    """None for a trained tensor, and where only training tells whether it changes."""
    if _is_integer(tensor):
        return "counter" if tensor.numel() == 1 else "frozen"
    is_tracking = getattr(module, "track_running_stats", False) and module.training
    # A loop of the user's may put the normalisation of a frozen layer into evaluation mode.
    if is_tracking and all(parameter.requires_grad for parameter in module.parameters()):
        return {"running_mean": "statistic", "running_var": "variance"}.get(attribute)
    return None


class TorchState:
    """Moves weights into a module and out of it. Nothing that one call leaves in its tensors reaches the next."""

    def __init__(self, model, kinds, has_base=False):
        model.train()
        self._model = model
        state = model.state_dict(keep_vars=True)
        if unknown := sorted(set(kinds) - set(state)):
            raise ValueError(f"kinds names {unknown}, and the model has {sorted(state)}")
        persistent = {id(value) for value in state.values()}
        self.base = base_tensors(model, kinds) if has_base else {}
        self._base_versions = {name: tensor.requires_grad_(False)._version for name, tensor in self.base.items()}
        modules = dict(model.named_modules(remove_duplicate=False))
        declared = {id(state[name]): kind for name, kind in kinds.items()}  # Tied tensors have several names.
        state = {name: value for name, value in state.items() if name not in self.base}
        self.marks, sources = {}, {}
        for name, tensor in state.items():
            if declared.get(id(tensor)) == "local" or not _can_travel(name, tensor):
                continue
            path, _, attribute = name.rpartition(".")
            module = modules.get(path)
            marks = self.marks[name] = {"normalisation": "Norm" in type(module).__name__, "trainable": tensor.requires_grad}
            if (source := sources.setdefault(id(tensor), name)) != name:
                marks["sameAs"] = source
            elif kind := declared.get(id(tensor)) or _kind(module, attribute, tensor):
                marks.update(kind=kind, trainable=kind == "trained")
                if kind != "trained" and tensor.requires_grad:
                    tensor.requires_grad_(False)
            if _is_integer(tensor):
                marks["optional"] = True
        may_be_local = (name for name in state if name not in self.marks or "optional" in self.marks[name])
        self._first = {name: copy.deepcopy(state[name]) for name in may_be_local}
        self._transient = {name: buffer.clone() for name, buffer in model.named_buffers() if id(buffer) not in persistent}

    def first_weights(self):
        state = self._model.state_dict()
        return {name: _array(state[name]) for name in self.marks}

    def load(self, weights):
        state = self._model.state_dict()
        if unknown := [name for name in weights if name not in self.marks]:
            raise ValueError(f"the training has the tensors {unknown[:5]}, which this model lacks or keeps in its base")
        given = {name: tensor_like(state[name], weights[self.marks[name].get("sameAs", name)]) for name in weights}
        local = {name: copy.deepcopy(value) for name, value in self._first.items() if name not in given}
        self._model.load_state_dict({**local, **given}, strict=not self.base)
        for name, buffer in self._model.named_buffers():
            # A buffer that has grown is a cache, whose size the module remembers.
            if name in self._transient and buffer.shape == self._transient[name].shape:
                buffer.data = self._transient[name].clone()

    def trained_weights(self, given):
        for name, tensor in self.base.items():
            if tensor.requires_grad or tensor._version != self._base_versions[name]:
                raise ValueError(f"train changed {name}, which is part of the base: leave it trainable in make_model")
        state = self._model.state_dict()
        return {name: self._trained(name, state[name], array) for name, array in given.items()}

    def _trained(self, name, tensor, given):
        trained = _array(tensor)
        if self.marks[name].get("kind") == "frozen":
            if not np.array_equal(trained, _array(tensor_like(tensor, given))):
                warnings.warn(f'{name} counts as frozen, so its change is dropped; kinds={{"{name}": "counter"}} or "statistic" keeps it')
            return given
        if tensor.element_size() < 4:  # Loading has rounded the given values, which is no part of the update.
            return given + (trained - _array(tensor_like(tensor, given)))
        return trained
