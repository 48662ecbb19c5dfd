"""What of a strategy cannot work in Orrery, and what has no effect.

What a user's code will do with later results cannot be known at the start. So a departure is named wherever such code
could meet it, and not only where a trial has shown it.
"""
import re

from .flower_code import FOLDER, WHOLE_APP, unsupported
from .flower_strategies import ListStrategy, is_flowers

SEED_AT_IMPORT = re.compile(rb"^[\w.]*seed\w*\(", re.MULTILINE)
AVERAGING = {"FedAvg", "FaultTolerantFedAvg"}
OF_THE_MEAN = AVERAGING | {"FedAvgM", "FedAdam", "FedAdagrad", "FedYogi"}
MINIMUMS = ("min_available_clients", "min_fit_clients", "min_evaluate_clients", "min_available_nodes", "min_train_nodes", "min_evaluate_nodes")
POOLING = ("fit_metrics_aggregation_fn", "evaluate_metrics_aggregation_fn", "train_metrics_aggr_fn", "evaluate_metrics_aggr_fn")
ADVICE_FOR_ALL = (
    "Orrery leads the rounds: training.quorum says how many updates suffice, an update with malformed or unusual metrics "
    f"can be left out, and a client keeps only what its training writes to context.state. {WHOLE_APP}"
)


def _aggregates_as(strategy, names):
    author = strategy.author(strategy.aggregation)
    return is_flowers(author) and author.__name__ in names


def _has_own_code(layer):
    """Whether a strategy is of a user's class, or has had a method replaced."""
    return not is_flowers(type(layer)) or any(callable(getattr(type(layer), key, None)) for key in vars(layer))


def refuse_unfit(strategy, plan, asked):
    """`asked` is what the scenario says, as in the first request."""
    name, aggregates = type(strategy.own).__name__, "strategy" in asked
    if private := strategy.stock_class("DifferentialPrivacy", "DPFedAvg"):
        raise unsupported(f"the noise of {private} would be no secret, since members recompute it: use training.privacy")
    for key in MINIMUMS:
        if strategy.setting(key, 0) > plan["workers"]:
            raise ValueError(f"{name} waits for {key}={strategy.setting(key)}, and the scenario has {plan['workers']} workers")
    if _aggregates_as(strategy, AVERAGING):
        return
    if not aggregates and not asked["choosesAggregation"]:
        raise unsupported(f"the project's ServerApp aggregates with {name}: add strategy: flower:{plan['server']}, or strategy: fedavg for the mean")
    is_known = is_flowers(strategy.author(strategy.aggregation))
    if aggregates and not asked["getsEach"] and is_known and not _aggregates_as(strategy, OF_THE_MEAN):
        raise ValueError(f"{name} needs each update, and behind masks or training.aggregate it gets only their aggregate: take a rule of training.aggregate in its place")
    has_start = "start" in asked and not asked["isResumed"]
    if aggregates and has_start and isinstance(strategy, ListStrategy) and strategy.first and not strategy.is_of_class:
        raise ValueError(f"{name} may step from its own initial_parameters: remove either them or training.start")


def advice_on(strategy, plan, asked, unkept):
    """One sentence for each part without an effect."""
    name, started = type(strategy.own).__name__, strategy.started

    def is_own(method):
        return hasattr(strategy.own, method) and not is_flowers(strategy.author(method))

    has_own_code = any(map(_has_own_code, strategy.layers))

    if started.get("is_of_main"):
        yield "main runs only up to its first strategy.start(): what follows, such as more training or saving, is not run."
    if "strategy" in asked and (started.get("is_of_main") or "config" in started):
        yield "the server's main, server_fn or script runs again in each aggregator: what it writes, it writes again."

    rounds = started.get("num_rounds", getattr(started.get("config"), "num_rounds", plan["rounds"]))
    if rounds != plan["rounds"]:
        yield f"num_rounds={rounds} has no effect: training.rounds is {plan['rounds']}."
    if "timeout" in started or getattr(started.get("config"), "round_timeout", None):
        yield "the server's time-out has no effect: set training.roundTimeout."
    if "train" in strategy.asks_some:
        yield f"{name} chooses some clients to train, which has no effect: set training.selection."
    elif has_own_code:
        yield f"any choice of clients by {name} has no effect: a client that it leaves out still trains, and counts."
    if "evaluate" in strategy.asks_some:
        yield f"{name} chooses some clients to evaluate, which has no effect: all sites evaluate."
    if has_own_code or strategy.setting("on_evaluate_config_fn"):
        yield f"{name} configures all evaluations before the first round, so they cannot depend on results."
    if has_own_code or not strategy.setting("accept_failures", True) or strategy.setting("completion_rate_fit"):
        yield f"{name} is told of no failures: training.quorum says how many updates a round needs."
    if started.get("evaluate_fn") or strategy.setting("evaluate_fn") or is_own("evaluate"):
        yield "the server's own evaluation (evaluate_fn) is not run: the sites evaluate."
    pooling = [key for key in POOLING if strategy.setting(key) and not is_flowers(strategy.setting(key))]
    for key in pooling + list(filter(is_own, ["aggregate_evaluate"])):
        yield f"{key} has no effect on Orrery's metrics, which are averaged by their counts."
    if is_own("start") or started.get("server") or started.get("client_manager"):
        yield "your own start(), Server or ClientManager is not run: Orrery leads the rounds."
    if "strategy" not in asked:
        if has_own_code:
            yield f"{name}.{strategy.configuration} sees only the first weights, unless you add strategy: flower:{plan['server']}."
        if not _aggregates_as(strategy, AVERAGING):
            yield f"{name} gives only first weights and configuration: the scenario says how to aggregate."
        return
    if not _aggregates_as(strategy, OF_THE_MEAN) and not asked["sharesMetrics"]:
        given = "results" if asked["getsEach"] else "one result, the aggregate of all updates,"
        yield f"in this scenario, {name}.{strategy.aggregation} gets {given} without the clients' metrics."
    if unkept:
        yield f"changes within these attributes of {name} do not reach other aggregators: {', '.join(unkept)}."


def advice_on_project(plan, asked, files):
    """`files` are those of the project that its code has imported."""
    scripts = [FOLDER / name for name in files if name.endswith(".py")]
    seeding = next((path for path in scripts if SEED_AT_IMPORT.search(path.read_bytes())), None)
    if seeding:
        yield f"{seeding.name} sets a seed when it is imported, and each call is seeded anew: set it in the function that draws."
    beside = (path.with_name(name) for path in scripts for name in ("server.py", "server_app.py"))
    server = next((path for path in beside if path.is_file()), None)
    if server and not plan["server"] and not asked["choosesAggregation"]:
        yield f"{server.name} is not used, so the sites' mean is taken: name it as strategy: flower:…, or write strategy: fedavg."
