"""An algorithm as two functions: `local` at each worker, and `combine` at the aggregator (docs/learning/algorithms.md)."""
import inspect
from collections.abc import Mapping


class Strategy:
    """The argument `strategy` of `serve` and `serve_torch`. A scenario chooses it with `training.strategy: trainer`.

    A function gets those of the following values that it names as parameters, and returns a dict.

    start(job, weights) -> the first values of any state but an addressed one, which is otherwise None
    local(job, weights, worker, is_state_lost, STATE…) -> the sums or replies, and the worker's state that changes
    combine(job, weights, mean, sum, replies, count, workers, share, rate, STATE…) -> "weights", and the state that changes
    predict(job, weights, STATE…) -> the outputs for `job.x`, where the weights alone do not predict

    options: numbers by name, which a scenario may change; each function gets one by its name
    server_state: the names that only `combine` keeps
    broadcast: the names that `combine` keeps, and that every worker gets
    addressed: the names under which `combine` keeps a dict by worker; each worker gets only its own value
    worker_state: the names that each worker keeps; "personal" is a model, which is scored and saved
    sums: what `local` returns to be added up. It is a list of names with the shape of the model, by default ["update"];
        or a dict of shapes, where a shape is "model", a tuple, or a dict of tuples; or a function of `job`, `weights`
        and options that gives such a dict. Trained "weights" may take the place of "update".
    replies: in place of `sums`, the names that `combine` sees singly, in any shape
    weighs: "rows" or "equally"

    >>> def combine(weights, mean):
    ...     return {"weights": {name: weights[name] + 0.5 * mean["update"][name] for name in weights}}
    >>> halved = Strategy(combine=combine)
    """

    def __init__(
        self, *, local=None, combine=None, start=None, predict=None, options=None, server_state=(), broadcast=(),
        addressed=(), worker_state=(), sums=None, replies=None, weighs="rows",
    ):
        functions = {"start": start, "local": local, "combine": combine, "predict": predict}
        self.functions = {name: function for name, function in functions.items() if function is not None}
        if local is None and combine is None:
            raise TypeError("a Strategy needs the function local or combine")
        if wrong := [name for name, function in self.functions.items() if not callable(function)]:
            raise TypeError(f"{wrong[0]} of a Strategy must be a function")
        lists = {"serverState": server_state, "broadcast": broadcast, "addressed": addressed, "workerState": worker_state}
        self._lists = {**lists, **({} if replies is None else {"replies": replies})}
        self._options, self._sums, self._weighs = dict(options or {}), sums, weighs
        states = {name for names in lists.values() for name in names}
        if taken := [name for name in self._options if name in states or name in GIVEN_NAMES]:
            raise ValueError(f"no option can have the name {taken[0]}, because the functions get another value under it")

    def describe(self, job, weights, chosen_options):
        """The declarations, as Orrery reads them from the first reply."""
        declared = {**self._lists, "options": self._options, "weighs": self._weighs, "functions": list(self.functions)}
        if self._sums is None:
            return declared
        if not callable(self._sums):
            return {**declared, "sums": self._sums}
        defaults = {name: value["default"] if isinstance(value, Mapping) else value for name, value in self._options.items()}
        offered = offer(job, {"weights": weights, "options": {**defaults, **chosen_options}})
        return {**declared, "sums": self._sums(**choose_arguments(self._sums, offered, "sums"))}

    def require_declared(self, job, given, declared_names):
        """A site gets the declarations from the coordinator, which must not turn a worker's state into a reply."""
        declared = self.describe(job, given["weights"], given["options"])
        sums = declared.get("sums", () if "replies" in declared else ("update",))
        own = [f"{kind} {name}" for kind, names in {**self._lists, "sums": sums}.items() for name in names]
        if sorted(own) != sorted(declared_names):
            raise ValueError("the strategy declares other names than this training began with")


GIVEN_NAMES = frozenset("job weights options worker is_state_lost mean sum replies count workers share rate".split())


def offer(job, given):
    """All that a function may name as a parameter."""
    renamed = {"is_state_lost" if name == "isStateLost" else name: value for name, value in given.items()}
    return {**given["options"], **renamed, "job": job}


def choose_arguments(function, offered, place):
    parameters = inspect.signature(function).parameters.values()
    if any(parameter.kind is parameter.VAR_KEYWORD for parameter in parameters):
        return offered
    if unknown := [one.name for one in parameters if one.name not in offered and one.default is one.empty]:
        raise TypeError(f"{place}: this function gets no {unknown[0]}, but any of {', '.join(sorted(offered))}")
    return {parameter.name: offered[parameter.name] for parameter in parameters if parameter.name in offered}


def in_model_order(value, names):
    """Orrery sorts names. With the model's own order, `zip(model.parameters(), control.values())` pairs the right ones."""
    if isinstance(value, list):
        return [in_model_order(item, names) for item in value]
    if not isinstance(value, dict):
        return value
    keys = [name for name in names if name in value] if value.keys() <= names.keys() else value
    return {key: in_model_order(value[key], names) for key in keys}
