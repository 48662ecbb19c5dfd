"""Loads each data set of the Hugging Face Hub once.

Apps keep their data set in a global, which lasts for one message. `datasets.load_dataset` asks the Hub several times
even for data that it has on disk, so a hunt would send thousands of requests.
"""
import copy
import os
import random
from typing import Callable

from ..import_hooks import wrap_on_import
from .scheduler import unscheduled
from .workspace import Workspace

DATA_SETS_MAX = 256
# With one of these options, the data may be a node's own files, or is fetched as it is read.
_UNSHARED_OPTIONS = ("data_dir", "data_files", "streaming")


def load_hub_data_once(workspace: Workspace) -> None:
    """Makes equal calls of `load_dataset` get copies of one result. The copies share its immutable tables."""
    outcomes: dict[str, object] = {}

    def load(original: Callable, path: str, name: "str | None" = None, *rest, **named) -> object:
        if named.get("cache_dir"):
            named["cache_dir"] = workspace.share(os.path.expanduser(named["cache_dir"]))
        is_local = os.path.exists(path) or str(path).startswith((".", os.sep))
        if rest or is_local or any(named.get(option) for option in _UNSHARED_OPTIONS):
            return original(path, name, *rest, **named)

        key = repr((path, name, sorted(named.items())))
        if key not in outcomes:
            if len(outcomes) >= DATA_SETS_MAX:
                outcomes.clear()
            outcomes[key] = _download(lambda: original(path, name, **named))
        if isinstance(outcomes[key], OSError):
            raise outcomes[key].with_traceback(None)
        return copy.deepcopy(outcomes[key])

    wrap_on_import("datasets.load", "load_dataset", load)


def _download(load: Callable[[], object]) -> object:
    """The data set or the error. Locks and retries get real time, and their draws leave the app's generator alone."""
    state = random.getstate()
    try:
        with unscheduled():
            return load()
    except OSError as error:
        error.is_from_hub = True
        return error
    finally:
        random.setstate(state)
