"""A base: frozen tensors that stay in the trainer's process. Only their digest leaves it."""
import hashlib
import re
from functools import partial

import numpy as np

from .digests import bytes_of, digest_of
from .drawn import DRAWN_MARKS, DrawnFinder, fits_float32

# peft trains a copy of each of its `modules_to_save`, and keeps the frozen original under this name.
UNUSED_COPY_OF_PEFT = ".original_module."
# These settings of peft matter only before or during a training.
SETTINGS_OF_TRAINING = re.compile("^init_|dropout|inference_mode")


def describe_base(name, tensors, drawn_names):
    """The key `base` of a reply, for frozen NumPy arrays or PyTorch tensors by name. Drawn ones are no part of it."""
    if not isinstance(name, str) or not 1 <= len(name) <= 200:
        raise ValueError('base must be a name of 1 to 200 characters, such as "distilbert/distilgpt2"')
    if not tensors:
        raise ValueError(f"no tensor is frozen, so the base {name!r} is empty: freeze some, or leave base out")
    restorable = {key: tensor for key, tensor in tensors.items() if key not in drawn_names}
    described = {"name": name, "sha256": digest_of(restorable)}
    if len(restorable) < len(tensors):
        described["sha256WithDrawn"] = digest_of(tensors)  # The files of 0.4.0 and earlier have this digest.
    return described


def describe_module_base(name, model, state):
    """The key `base` of a reply, for a module and its `TorchState`.

    A loader takes the parameters that the file lacks for the base. `exceptions` names the tensors for which that is wrong.
    """
    drawn_names = {*state.drawn.values(), *state.views}
    described = describe_base(name, state.base, drawn_names)
    absent = set(model.state_dict()) - set(state.marks) - drawn_names
    restorable = set(state.base) - drawn_names
    exceptions = sorted(absent_parameters(model, absent) ^ restorable)
    # Even an empty list tells the loader that peft's copies were checked, and are not drawn.
    if exceptions or any(UNUSED_COPY_OF_PEFT in key for key in restorable):
        described["exceptions"] = exceptions
    return described


def describe_adapter(model):
    """The numbers and flags of a module's one adapter of peft, as short texts by name. Empty for any other module."""
    adapters = getattr(model, "peft_config", None)
    if not isinstance(adapters, dict) or len(adapters) != 1:
        return {}
    (config,) = adapters.values()
    settings = {}
    for name, value in vars(config).items():
        if name == "alpha_pattern":
            pairs = repr(sorted((layer, float(alpha)) for layer, alpha in (value or {}).items()))
            settings[name] = pairs if len(pairs) <= 64 else hashlib.sha256(pairs.encode()).hexdigest()
        elif isinstance(value, (int, float)) and not SETTINGS_OF_TRAINING.search(name):
            settings[name] = str(value).removesuffix(".0")
    return settings


def absent_parameters(model, absent_names):
    """Those of the names in a module's state that belong to parameters, and not to buffers."""
    state = model.state_dict(keep_vars=True)
    parameters = {id(parameter) for parameter in model.parameters()}
    return {name for name in absent_names if id(state[name]) in parameters}


def base_tensors(model, kinds):
    """Those of a module with the kind frozen, and its parameters that have no kind and need no gradient."""
    state = model.state_dict(keep_vars=True)
    found = {id(parameter): "frozen" for parameter in model.parameters() if not parameter.requires_grad}
    found.update({id(state[name]): kind for name, kind in kinds.items()})
    return {name: tensor for name, tensor in state.items() if found.get(id(tensor)) == "frozen"}


def base_digest(model, kinds=None):
    """The digest of a module's base. If none of its tensors is drawn, a model file has it as "orrery.base.sha256"."""
    return digest_of(base_tensors(model, kinds or {}))


def restore_array(first, stored, is_bytes):
    """A stored tensor in the type and shape of the array `first` that it replaces."""
    if is_bytes:
        return stored.astype(np.uint8).view(first.dtype).reshape(first.shape)
    return stored.astype(first.dtype)


class ArrayBase:
    """The frozen arrays of a NumPy trainer. Its functions get them among their weights, and Orrery gets only the drawn ones."""

    def __init__(self, name):
        self._name, self._frozen = name, {}
        # The name of each drawn array among the frozen ones, by the name under which Orrery stores it.
        self._drawn = {}

    def wrap(self, build, train, evaluate, predict):
        """The trainer's functions as the server calls them, which is without the base."""
        def given_base(function):
            return function and (lambda weights, job: function(self.add_to(weights), job))

        return partial(self._build, build), partial(self._train, train), given_base(evaluate), given_base(predict)

    def add_to(self, weights):
        """The weights of a request with all frozen arrays. Drawn arrays get their own names, types and shapes again."""
        restored = {
            key: _read_only(restore_array(self._frozen[key], weights[stored], stored != key))
            for stored, key in self._drawn.items()
        }
        others = {key: value for key, value in weights.items() if key not in self._drawn}
        return {**self._frozen, **restored, **others}

    def remove_from(self, vector, place):
        """A Vector of the job at `place`, as Orrery stores it. The difference of two models has zeros for the base."""
        for key, array in self._frozen.items():
            if key not in vector or key in self._drawn.values():
                continue
            if _differs(vector[key], array) and np.any(vector[key]):
                remedy = "leave that array out of the Vector, or return it as it was given"
                raise ValueError(f"{place}: the job changed {key}, which is part of the base: {remedy}")
        return {**self._without_frozen(vector), **self._encode_drawn(vector)}

    def _build(self, build, job):
        finder = DrawnFinder(job, probes_first=True)
        weights, marks = build(job)
        self._frozen = {key: _read_only(np.asarray(weights[key])) for key in weights if marks[key].get("kind") == "frozen"}
        self._drawn = finder.find(self._frozen, fits_float32)
        job.stated["base"] = describe_base(self._name, self._frozen, set(self._drawn.values()))
        stored = {**self._without_frozen(weights), **self._encode_drawn(weights)}
        return stored, {**marks, **dict.fromkeys(self._drawn, DRAWN_MARKS)}

    def _train(self, train, weights, job):
        whole = self.add_to(weights)
        base = {key: whole[key] for key in self._frozen}
        result = train(whole, job)
        if not isinstance(result, tuple) or len(result) != 2 or not hasattr(result[0], "items"):
            return result  # The server explains what is wrong with such a result.
        for key, array in base.items():
            if _differs(result[0].get(key, array), array):
                raise ValueError(f"train changed {key}, which is part of the base")
        return {**self._without_frozen(result[0]), **{stored: weights[stored] for stored in self._drawn}}, result[1]

    def _without_frozen(self, named):
        return {key: value for key, value in named.items() if key not in self._frozen}

    def _encode_drawn(self, named):
        """The drawn arrays among `named`, under the names and in the form in which Orrery stores them."""
        return {
            stored: np.asarray(named[key]) if stored == key else bytes_of(np.asarray(named[key], self._frozen[key].dtype))
            for stored, key in self._drawn.items()
            if key in named
        }


def _differs(returned, given):
    return returned is not given and not np.array_equal(returned, given)


def _read_only(array):
    view = array.view()
    view.flags.writeable = False
    return view
