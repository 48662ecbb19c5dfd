"""Gets the strategy out of a ServerApp, a script, a function or a class."""
import contextlib
import inspect
from unittest.mock import patch

import flwr.server.strategy
import flwr.serverapp.strategy
from flwr.app import Context, RecordDict
from flwr.server import ServerAppComponents
from flwr.serverapp import ServerApp

from .flower_code import RUN_ID, SERVER_NODE_ID, Started, load, unsupported
from .flower_strategies import STRATEGIES, Grid, ListStrategy, MessageStrategy
from .seeding import seed_all


def is_built_in(reference):
    return reference.isidentifier()


def built_in(name, takes_lists):
    """The reference of a strategy of Flower's. Where both kinds have the name, it is of the client's kind."""
    modules = [flwr.server.strategy, flwr.serverapp.strategy]
    for module in modules if takes_lists else reversed(modules):
        if name in module.__all__:
            return f"{module.__name__}:{name}"
    raise ValueError(f"Flower has no strategy {name}: expected one such as FedAdam, or MODULE:NAME")


def find_server(plan):
    seed_all(plan["seed"])
    return load(plan["server"])


def strategy_of(found, plan, arrays=None):
    """A class is called with the scenario's options, and with `arrays` as its initial_parameters."""
    seed_all(plan["seed"])
    options, config = dict(plan["options"]), plan["config"]
    context = Context(RUN_ID, SERVER_NODE_ID, {}, RecordDict(), dict(plan["runConfig"]))
    if inspect.isclass(found) and issubclass(found, STRATEGIES):
        if _takes_first_weights(found):
            options["initial_parameters"] = ListStrategy.model(arrays)
        found = Started({"strategy": found(**options), "is_of_class": True})
    elif options:
        raise TypeError(f"{plan['server']} is no class of strategy, so it takes no options: set them under trainerConfig")
    elif isinstance(found, ServerApp):
        found, config = _started_by(found, context, plan["workers"]), {}
    elif inspect.isfunction(found):
        found = found(context) if inspect.signature(found).parameters else found()
    if isinstance(found, ServerAppComponents):
        found = Started(vars(found))
    started = found.arguments if isinstance(found, Started) else {"strategy": found}
    strategy = started["server"].strategy if started.get("server") else started.get("strategy")
    if strategy is None and found is not None:
        strategy = flwr.server.strategy.FedAvg()
    if not isinstance(strategy, STRATEGIES):
        raise TypeError(f"{plan['server']} gives a {type(strategy).__name__}: expected a ServerApp or a Strategy")
    kind = ListStrategy if isinstance(strategy, STRATEGIES[0]) else MessageStrategy
    return kind(strategy, started, plan["workers"], config)


def _takes_first_weights(kind):
    for base in kind.__mro__:
        parameters = inspect.signature(base.__init__).parameters
        if "initial_parameters" in parameters or all(one.kind != one.VAR_KEYWORD for one in parameters.values()):
            return "initial_parameters" in parameters
    return False


def _started_by(app, context, workers):
    """Runs a ServerApp up to the start of its strategy."""
    if app._main is None:
        if app._server_fn:
            return app._server_fn(context)
        return ServerAppComponents(app._server, app._config, app._strategy, app._client_manager)
    kinds = [flwr.serverapp.strategy.Strategy]
    with contextlib.ExitStack() as patches:
        for kind in kinds:
            kinds += [inner for inner in kind.__subclasses__() if inner not in kinds]
            if "start" in vars(kind):
                patches.enter_context(patch.object(kind, "start", _start))
        try:
            app(Grid(workers), context)
        except Started as started:
            return started
    raise unsupported("the ServerApp ends without strategy.start(), and a training runs only the rounds of a Strategy")


def _start(strategy, *arguments, **options):
    names = ("grid", "initial_arrays", "num_rounds", "timeout", "train_config", "evaluate_config", "evaluate_fn")
    raise Started({"strategy": strategy, "is_of_main": True, **dict(zip(names, arguments)), **options})
