"""Makes the output of libraries repeatable."""
import types
from typing import Callable

from ..import_hooks import after_import
from .scheduler import local


def _number_object(value: object) -> int:
    if local.thread is None:
        return id(value)
    numbers = local.thread.object_numbers
    # The entry keeps the object alive, so that no other gets its address.
    return numbers.setdefault(id(value), (len(numbers) + 1, value))[0]


def number_keras_objects() -> None:
    """Keras writes the addresses of shared objects into a saved model. Serial numbers make that file repeatable."""
    after_import("keras.src.saving.serialization_lib", lambda module: setattr(module, "id", _number_object))


def _save_with_numbers(original: Callable) -> Callable:
    def save(*arguments: object, **named: object) -> None:
        numbers: dict[int, int] = {}

        def to_text(value: object) -> str:
            return str(numbers.setdefault(value, len(numbers)) if type(value) is int else value)

        types.FunctionType(original.__code__, {**original.__globals__, "str": to_text})(*arguments, **named)

    return save


def number_torch_storages() -> None:
    """A pickled tensor names its storage by `str` of its address. Serial numbers make those bytes repeatable."""
    after_import("torch.serialization", lambda module: setattr(module, "_legacy_save", _save_with_numbers(module._legacy_save)))
