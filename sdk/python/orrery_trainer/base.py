"""A base: frozen tensors that stay in the trainer's process. Only their digest leaves it."""
import hashlib
import json

import numpy as np


def described(name, tensors):
    """The key `base` of a reply, for NumPy arrays or PyTorch tensors by name."""
    if not isinstance(name, str) or not 1 <= len(name) <= 200:
        raise ValueError('base must be a name of 1 to 200 characters, such as "distilbert/distilgpt2"')
    if not tensors:
        raise ValueError(f"no tensor is frozen, so the base {name!r} is empty: freeze some, or leave base out")
    return {"name": name, "sha256": digest_of(tensors)}


def digest_of(tensors):
    digest = hashlib.sha256()
    for name, tensor in sorted(tensors.items()):
        digest.update(json.dumps([name, str(tensor.dtype).removeprefix("torch."), list(tensor.shape)]).encode())
        digest.update(_bytes(tensor))
    return digest.hexdigest()


def _bytes(tensor):
    if isinstance(tensor, np.ndarray):
        return np.ascontiguousarray(tensor).reshape(-1).view(np.uint8)
    import torch

    return tensor.detach().cpu().contiguous().reshape(-1).view(torch.uint8).numpy()


def base_tensors(model, kinds):
    """Those of a module with the kind frozen, and its parameters that have no kind and need no gradient."""
    state = model.state_dict(keep_vars=True)
    found = {id(parameter): "frozen" for parameter in model.parameters() if not parameter.requires_grad}
    found.update({id(state[name]): kind for name, kind in kinds.items()})
    return {name: tensor for name, tensor in state.items() if found.get(id(tensor)) == "frozen"}


def base_digest(model, kinds=None):
    """The digest of a module's base, which a model file that fits it has as "orrery.base.sha256" in its metadata."""
    return digest_of(base_tensors(model, kinds or {}))


def with_array_base(name, build, train, evaluate, predict):
    """The functions of a NumPy trainer, which keep its frozen arrays to themselves."""
    frozen = {}

    def without_base(named):
        return {key: value for key, value in named.items() if key not in frozen}

    def built(job):
        weights, marks = build(job)
        frozen.clear()
        for key in (key for key in weights if marks[key].get("kind") == "frozen"):
            frozen[key] = np.asarray(weights[key]).view()
            frozen[key].flags.writeable = False
        job.stated["base"] = described(name, frozen)
        return without_base(weights), marks

    def trained(weights, job):
        result = train({**frozen, **weights}, job)
        if not isinstance(result, tuple) or len(result) != 2 or not hasattr(result[0], "items"):
            return result  # The server says what is wrong with it.
        for key, array in frozen.items():
            if result[0].get(key, array) is not array and not np.array_equal(result[0][key], array):
                raise ValueError(f"train changed {key}, which is part of the base")
        return without_base(result[0]), result[1]

    def with_base(function):
        return function and (lambda weights, job: function({**frozen, **weights}, job))

    return built, trained, with_base(evaluate), with_base(predict)
