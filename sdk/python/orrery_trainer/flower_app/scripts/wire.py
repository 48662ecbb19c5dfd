"""What a gRPC stream does to instructions and results: Flower's own conversion to protobuf and back."""
from typing import TypeVar

from flwr.common import serde

Value = TypeVar("Value")

# The names that Flower's `serde` gives to the types.
_SERDE_NAMES = {
    "GetPropertiesIns": "get_properties_ins",
    "GetPropertiesRes": "get_properties_res",
    "GetParametersIns": "get_parameters_ins",
    "GetParametersRes": "get_parameters_res",
    "FitIns": "fit_ins",
    "FitRes": "fit_res",
    "EvaluateIns": "evaluate_ins",
    "EvaluateRes": "evaluate_res",
}


def _find_serde_name(value: object) -> str:
    return next(_SERDE_NAMES[kind.__name__] for kind in type(value).__mro__ if kind.__name__ in _SERDE_NAMES)


def serialize(value: object) -> object:
    """The protobuf message of an instruction or result. Raises what Flower raises for a field that no stream carries."""
    return getattr(serde, f"{_find_serde_name(value)}_to_proto")(value)


def transmit(result: Value) -> Value:
    """A result as the server receives it, with plain dictionaries and a loss of 32 bits."""
    received = getattr(serde, f"{_find_serde_name(result)}_from_proto")(serialize(result))
    # Protobuf orders the keys of a map differently in each process, so that a run would not repeat.
    for field in vars(received).keys() & {"metrics", "properties"}:
        values = getattr(received, field)
        setattr(received, field, {key: values[key] for key in getattr(result, field) if key in values})
    return received
