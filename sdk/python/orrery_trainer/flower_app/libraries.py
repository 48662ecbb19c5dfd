"""Makes the output of libraries repeatable."""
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
