"""Reports the files that libraries save from compiled code, which raises no audit event."""
import functools
import os
from typing import Callable

from .libraries import wrap_on_import

# By module: a function, and the name of its second parameter, which is the path.
_WRITERS = {
    "safetensors.numpy": ("save_file", "filename"),
    "safetensors.torch": ("save_file", "filename"),
    "torch.serialization": ("save", "f"),
    "torch.jit._serialization": ("save", "f"),
    "xgboost.core": ("Booster.save_model", "fname"),
}


def watch_native_writers(before_write: Callable) -> None:
    """Calls `before_write` with the path of each such file."""
    def report(path: object) -> None:
        if isinstance(path, (str, bytes, os.PathLike)):
            before_write(path)

    def save(parameter: str, original: Callable, *arguments, **named) -> object:
        report(arguments[1] if len(arguments) > 1 else named.get(parameter))
        return original(*arguments, **named)

    def open_hdf5(original: Callable, file: object, name: object, mode: str = "r", *rest, **named) -> None:
        if mode != "r":
            report(name)
        original(file, name, mode, *rest, **named)

    for module, (function, parameter) in _WRITERS.items():
        wrap_on_import(module, function, functools.partial(save, parameter))
    wrap_on_import("h5py._hl.files", "File.__init__", open_hdf5)
