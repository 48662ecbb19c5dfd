"""Adapts libraries when an app imports them, since importing them here would cost every app seconds."""
import functools
import sys
from importlib import machinery
from typing import Callable


class _AfterImport:
    """A finder for `sys.meta_path`."""

    def __init__(self):
        self.adapters: dict[str, list[Callable]] = {}

    def find_spec(self, name: str, path=None, _target=None) -> "machinery.ModuleSpec | None":
        spec = machinery.PathFinder.find_spec(name, path) if name in self.adapters else None
        # A project may have a module of the same name.
        if spec is None or type(spec.loader) is not machinery.SourceFileLoader:
            return None
        execute = spec.loader.exec_module

        def execute_and_adapt(module) -> None:
            execute(module)
            for adapt in self.adapters[name]:
                adapt(module)

        spec.loader.exec_module = execute_and_adapt
        return spec


_finder = _AfterImport()


def after_import(module: str, adapt: Callable) -> None:
    """Calls `adapt` with a library's module, before its importer gets it, or now if it is loaded."""
    _finder.adapters.setdefault(module, []).append(adapt)
    if module in sys.modules:
        adapt(sys.modules[module])
    if _finder not in sys.meta_path:
        sys.meta_path.insert(0, _finder)


def wrap_on_import(module: str, function: str, wrapper: Callable) -> None:
    """Calls `wrapper(original, …)` in the place of a library's function or `Class.method`."""
    def wrap(loaded) -> None:
        *classes, name = function.split(".")
        owner = functools.reduce(getattr, classes, loaded)
        original = getattr(owner, name)

        @functools.wraps(original)
        def wrapped(*arguments, **named):
            return wrapper(original, *arguments, **named)

        setattr(owner, name, wrapped)
        package = sys.modules.get(module.rpartition(".")[0])
        if package is not None and vars(package).get(name) is original:
            setattr(package, name, wrapped)

    after_import(module, wrap)
