"""Checks that a model is loaded onto the base that it was trained on."""
import json
import weakref

import numpy as np

from .base import UNUSED_COPY_OF_PEFT, absent_parameters, describe_adapter
from .digests import digest_of

SAMPLED_VALUES_MAX = 256


class BaseCheck:
    """Compares frozen tensors with the base that the metadata of a model file name.

    A digest cannot tell a wrong base from one in lower precision, so only the user can accept an `other_base`.
    """

    def __init__(self, path, metadata, other_base):
        self._path = path
        self._name = metadata.get("orrery.base")
        # The digest of a model in TypeScript is computed in another way, and cannot be compared.
        is_comparable = metadata.get("orrery.model") != "file"
        self._sha256 = None if other_base or not is_comparable else metadata.get("orrery.base.sha256")
        self._exceptions = json.loads(metadata.get("orrery.base.exceptions", "null"))
        self._adapter = json.loads(metadata.get("orrery.adapter", "{}"))
        # For each module, a digest of some of its values, and whether its base fitted when it had them.
        self._checked_modules = weakref.WeakKeyDictionary()

    def check_arrays(self, arrays, saved_names):
        """Raises `ValueError` unless the NumPy arrays that the file lacks are its base."""
        if self._sha256 is None:
            return
        base = {name: np.asarray(array) for name, array in arrays.items() if name not in saved_names}
        conversions = [_array_converter(dtype) for dtype in (None, np.float64, np.float32, np.float16)]
        if not any(digest_of(base, convert) == self._sha256 for convert in conversions):
            self._refuse()

    def check_module(self, module, saved_names):
        """Raises `ValueError` unless the tensors of a PyTorch module that the file lacks are its base."""
        self._check_adapter(module)
        if self._sha256 is None:
            return
        state = module.state_dict(keep_vars=True)
        absent = {name: value for name, value in state.items() if name not in saved_names and _is_readable(value)}
        # Each prediction loads the module again, and hashing a large base would take longer than the prediction.
        sample = digest_of(absent, _sample_values)
        checked_sample, fits = self._checked_modules.get(module, (None, False))
        if checked_sample != sample:
            fits = self._matches_digest(module, absent) or self._has_unrepeatable_digest(absent)
            self._checked_modules[module] = sample, fits
        if not fits:
            self._refuse()

    def _check_adapter(self, module):
        """Another version of peft has other settings, so only those are compared that both have."""
        for name, value in describe_adapter(module).items():
            if (trained := self._adapter.get(name, value)) != value:
                raise ValueError(
                    f"{self._path} was trained with {name}={trained}, and this model has {name}={value}, so its "
                    "predictions would be wrong. Make the model as the trainer did."
                )

    def _matches_digest(self, module, absent):
        import torch

        bases = [{name: absent[name] for name in names} for names in self._list_possible_bases(module, absent)]
        conversions = [_tensor_converter(dtype) for dtype in (None, torch.float32, torch.bfloat16, torch.float16)]
        return any(digest_of(base, convert) == self._sha256 for convert in conversions for base in bases)

    def _list_possible_bases(self, module, absent):
        """The sets of names that the base may consist of. Files of 0.4.0 and earlier do not record the `kinds`."""
        parameters = frozenset(absent_parameters(module, absent))
        if self._exceptions is not None:
            return [(parameters ^ set(self._exceptions)) & set(absent)]
        frozen = frozenset(name for name in parameters if not absent[name].requires_grad)
        buffers = {name for name in set(absent) - parameters if not name.endswith("num_batches_tracked")}
        finite_buffers = {name for name in buffers if absent[name].isfinite().all()}
        choices = [names | more for more in (set(), finite_buffers, buffers) for names in (parameters, frozen)]
        return list(dict.fromkeys(choices))

    def _has_unrepeatable_digest(self, absent):
        """Up to 0.4.0, the digest covered peft's unused copy of a new head, which is drawn. No right base matches it."""
        return self._exceptions is None and any(UNUSED_COPY_OF_PEFT in name for name in absent)

    def _refuse(self):
        lost = (
            " A file of Orrery 0.4.0 or earlier lacks frozen tensors that were drawn at random: train once more with "
            "training.start set to that file, and with the same training.seed."
        )
        raise ValueError(
            f"{self._path} was trained on the base {self._name!r} ({self._sha256[:12]}), and the frozen tensors of this "
            "model differ from it, so its predictions may be wrong. Load the same weights as the trainer. If you mean "
            "to use another base, such as the same one in lower precision, write TrainedModel(path, other_base=True)."
            + (lost if self._exceptions is None else "")
        )


def _array_converter(dtype):
    """A base that was widened after loading, as from float16 to float32, is still the right one."""
    return lambda array: array.astype(dtype) if dtype is not None and array.dtype.kind == "f" else array


def _tensor_converter(dtype):
    return lambda tensor: tensor.detach().to(dtype) if dtype is not None and tensor.is_floating_point() else tensor


def _is_readable(value):
    import torch

    return torch.is_tensor(value) and value.layout == torch.strided and not value.is_quantized and not value.is_meta


def _sample_values(tensor):
    import torch

    values = tensor.detach().reshape(-1)
    return values[:: max(1, len(values) // SAMPLED_VALUES_MAX)].clone(memory_format=torch.contiguous_format)
