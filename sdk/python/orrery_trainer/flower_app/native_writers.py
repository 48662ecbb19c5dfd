"""Reports the files that libraries save from compiled code, which raises no audit event."""
import functools
import os
from importlib import machinery
from typing import Callable

# By module: a function, and the name of its second parameter, which is the path.
_WRITERS = {
    "torch.serialization": ("save", "f"),
    "torch.jit._serialization": ("save", "f"),
    "xgboost.core": ("Booster.save_model", "fname"),
}


class NativeWriters:
    """A finder for `sys.meta_path` that wraps each of these functions when its module is imported."""

    def __init__(self, before_write: Callable):
        self._before_write = before_write

    def find_spec(self, name: str, path=None, _target=None) -> "machinery.ModuleSpec | None":
        spec = machinery.PathFinder.find_spec(name, path) if name in _WRITERS else None
        if spec is None:
            return None
        execute = spec.loader.exec_module

        def execute_and_wrap(module) -> None:
            execute(module)
            self._wrap(module, *_WRITERS[name])

        spec.loader.exec_module = execute_and_wrap
        return spec

    def _wrap(self, module, function: str, parameter: str) -> None:
        *classes, name = function.split(".")
        owner = functools.reduce(getattr, classes, module)
        original = getattr(owner, name)

        @functools.wraps(original)
        def save(*arguments, **named):
            path = arguments[1] if len(arguments) > 1 else named.get(parameter)
            if isinstance(path, (str, os.PathLike)):
                self._before_write(path)
            return original(*arguments, **named)

        setattr(owner, name, save)
