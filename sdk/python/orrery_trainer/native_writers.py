"""Reports the files that libraries save from compiled code, which raises no audit event."""
import functools
import os
import re
import sys
from typing import Callable
from urllib.parse import parse_qs, unquote, urlsplit

from .import_hooks import wrap_on_import

# By module: a function, and the name of its second parameter, which is the path.
_WRITERS = {
    "safetensors.numpy": ("save_file", "filename"),
    "safetensors.torch": ("save_file", "filename"),
    "torch.serialization": ("save", "f"),
    "torch.jit._serialization": ("save", "f"),
    "xgboost.core": ("Booster.save_model", "fname"),
}
_DATABASE_SUFFIXES = ("", "-journal", "-wal", "-shm")
# A larger database is read in its place if its connection cannot write.
COPIED_READ_ONLY_BYTES_MAX = 64 * 2**20
_OPENING_STATEMENT = re.compile(r"""\b(?:ATTACH(?:\s+DATABASE)?|VACUUM\s+(?:\w+\s+)?INTO)\s*('(?:[^']|'')*'|"[^"]*")""", re.I)


def _list_database_files(name: str) -> "list[str]":
    """The files that SQLite may write for a path or URI."""
    if name.startswith("file:"):
        address = urlsplit(name)
        name, options = unquote(address.path), parse_qs(address.query)
        is_read_only = options.get("mode") == ["ro"] or options.get("immutable") == ["1"]
        if is_read_only and os.path.isfile(name) and os.path.getsize(name) > COPIED_READ_ONLY_BYTES_MAX:
            return []
    return [] if name in ("", ":memory:") else [name + suffix for suffix in _DATABASE_SUFFIXES]


def watch_native_writers(before_write: Callable) -> None:
    """Calls `before_write` with the path of each such file, and with `destroys` if its content is replaced."""
    def report(path: object, destroys: bool) -> None:
        if isinstance(path, (str, bytes, os.PathLike)):
            before_write(path, destroys=destroys)

    def save(parameter: str, original: Callable, *arguments, **named) -> object:
        report(arguments[1] if len(arguments) > 1 else named.get(parameter), destroys=True)
        return original(*arguments, **named)

    def open_hdf5(original: Callable, file: object, name: object, mode: str = "r", *rest, **named) -> None:
        if mode != "r":
            report(name, destroys=mode == "w")
        original(file, name, mode, *rest, **named)

    def report_database(name: object) -> None:
        for path in _list_database_files(os.fsdecode(name)):
            before_write(path)

    def trace(statement: str) -> None:
        """SQLite calls this before it runs a statement, with the parameters filled in."""
        if found := _OPENING_STATEMENT.search(statement):
            report_database(found[1][1:-1].replace("''", "'"))

    def connect(original: Callable, *arguments, **named) -> object:
        connection = original(*arguments, **named)
        connection.set_trace_callback(trace)
        return connection

    sys.addaudithook(lambda event, arguments: event == "sqlite3.connect" and report_database(arguments[0]))
    wrap_on_import("sqlite3.dbapi2", "connect", connect)
    for module, (function, parameter) in _WRITERS.items():
        wrap_on_import(module, function, functools.partial(save, parameter))
    wrap_on_import("h5py._hl.files", "File.__init__", open_hdf5)
