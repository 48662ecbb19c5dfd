"""What a subject needs around it: its counterpart on the other side, and the form of its parameters."""
import numpy as np
from flwr.common import Parameters, ndarrays_to_parameters, parameters_to_ndarrays

from stock.task import first_model, has_trees

MODS = {
    "DifferentialPrivacyClientSideAdaptiveClipping": "adaptiveclipping_mod",
    "DifferentialPrivacyClientSideFixedClipping": "fixedclipping_mod",
    "SecAggPlusWorkflow": "secaggplus_mod",
    "SecAggWorkflow": "secagg_mod",
}


def takes_messages(subject: str) -> bool:
    return subject.startswith(("serverapp.", "clientapp."))


def server_and_mod(subject: str) -> tuple:
    """The name of the strategy or workflow, and that of the mod or None."""
    _, kind, name = subject.split(".")
    return ("FedAvg", name) if kind == "mod" else (name, MODS.get(name))


def _is_raw(subject: str) -> bool:
    return has_trees(subject) or subject.endswith("FedAvgAndroid")


def encode(subject: str, model: np.ndarray) -> Parameters:
    return Parameters([model.tobytes()], "") if _is_raw(subject) else ndarrays_to_parameters([model])


def decode(subject: str, parameters: Parameters) -> np.ndarray:
    if _is_raw(subject):
        return np.frombuffer(b"".join(parameters.tensors), first_model(subject).dtype)
    return parameters_to_ndarrays(parameters)[0]
