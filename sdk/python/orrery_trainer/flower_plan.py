"""The first request: the model, its first weights, and the plan that every later request carries."""
import inspect
import json

import numpy as np
from flwr.app import ConfigRecord

from .flower_advice import ADVICE_FOR_ALL, advice_on, advice_on_project, refuse_unfit
from .flower_arrays import floats, marks_of, names_of, numbered, ties_of, watching_state_dicts
from .flower_client import UNORDERED
from .flower_code import files_of, quietly, read_project, unsupported
from .flower_orders import order_of, schedule_of
from .flower_rounds import attributes_of, refuse_hidden_state, training_orders
from .flower_server import built_in, find_server, is_built_in, strategy_of
from .job import Job
from .seeding import seed_all
from .serving import own_files

NO_WEIGHTS = "name a ServerApp or Strategy with first weights as strategy: flower:MODULE:NAME, or a file as training.start"


def plan_training(client, head):
    asked, config, advice, seen = head["flower"], head.get("config", {}), [ADVICE_FOR_ALL], []
    run_config, project_server = read_project()
    plan = {key: asked[key] for key in ("workers", "rounds", "sharesMetrics", "isResumed")}
    plan.update(seed=Job(head, {}).seed, config=config, runConfig={**run_config, **config}, isOrdered=True)
    plan.update(server=asked.get("strategy", project_server), options=asked.get("options", {}), aggregates="strategy" in asked)
    seed_all(plan["seed"])
    takes_lists = _takes_lists(client, head, advice)
    if plan["server"] and is_built_in(plan["server"]):
        plan["server"] = built_in(plan["server"], takes_lists)
    with quietly():
        with watching_state_dicts(seen):
            found = plan["server"] and find_server(plan)
        with watching_state_dicts(seen):  # That import may have been the first of PyTorch.
            strategy = strategy_of(found, plan) if found and not inspect.isclass(found) else None
            arrays = strategy.first if strategy else {}
            if not arrays and project_server not in (None, plan["server"]):
                arrays = _borrow(project_server, plan, advice)
                strategy = strategy and strategy_of(found, plan)  # With the borrowed configuration.
            arrays = arrays or _arrays_without_server(client, plan, head, takes_lists)
        if inspect.isclass(found):
            strategy = strategy_of(found, plan, arrays)
        advice += _plan_rounds(strategy, plan, asked, arrays)
    names = names_of(arrays, seen)
    if [tensor["name"] for tensor in asked.get("start", ())] == names_of(arrays, []):
        names = names_of(arrays, [])
    plan["arrays"] = [(key, name, array.dtype.name) for name, (key, array) in zip(names, arrays.items())]
    if any(array.dtype == np.float64 for array in arrays.values()):
        advice.append("arrays of float64 travel as float32, which keeps 7 digits.")
    named = dict(zip(names, arrays.values()))
    marks = {name: marks_of(name, array, named, asked) for name, array in named.items()}
    for view, source in ties_of(named, seen).items():
        marks[view]["viewOf"] = plan.setdefault("ties", {})[view] = source
    tensors = [{"name": name, "shape": array.shape, **marks[name]} for name, array in named.items()]
    files = sorted({*own_files(), *files_of(client.reference), *files_of(plan["server"] or client.reference), "pyproject.toml"})
    advice += advice_on_project(plan, asked, files)
    reply = {"tensors": tensors, "plan": json.dumps(plan), "files": files, "advice": [f"Flower: {line}" for line in advice]}
    return reply, [floats(name, array, array.shape) for name, array in named.items()]


def _takes_lists(client, head, advice):
    """None for a module that reads a site's files when it is imported, at a coordinator that has none."""
    try:
        return client.takes_lists
    except OSError as error:
        if "site" in head or not files_of(client.reference):
            raise
        advice.append(f"{client.reference} is not checked here, where it lacks a site's data: {error}")
        return None


def _borrow(project_server, plan, advice):
    """A strategy that replaces the project's starts with the weights and the configuration of the project's."""
    own = {**plan, "server": project_server, "options": {}}
    try:
        strategy = strategy_of(find_server(own), own)
    except Exception as error:  # That may be why it is replaced.
        advice.append(f"{project_server} gives neither first weights nor configuration: {error}")
        return {}
    advice.append(f"{project_server} gives only first weights and configuration: its strategy is replaced.")
    if strategy.setting("on_fit_config_fn") or strategy.setting("on_evaluate_config_fn"):
        advice.append(f"the functions that configure clients in {project_server} are not called: set training.trainerConfig.")
    plan["config"] = {**strategy.configs.evaluate, **strategy.configs.train, **plan["config"]}
    return strategy.first


def _arrays_without_server(client, plan, head, takes_lists):
    start = head["flower"].get("start")
    seed_all(plan["seed"])
    try:
        arrays = client.first_arrays(plan, head)
    except Exception as error:
        if "site" in head:
            raise
        if start is None:
            raise ValueError(f"without a site's data the client gives no first weights: {NO_WEIGHTS}. It raised {error!r}") from error
        arrays = {}
    if arrays:
        return arrays
    if start is None:
        raise unsupported(f"the client has no get_parameters: {NO_WEIGHTS}")
    # Orrery takes the values from the file.
    arrays = {tensor["name"]: np.zeros(tensor["shape"], "int64" if tensor["isInteger"] else "float32") for tensor in start}
    plan["isOrdered"] = list(arrays) == names_of(numbered(arrays), [])
    if takes_lists and not plan["isOrdered"]:
        raise ValueError(UNORDERED)
    return numbered(arrays.values()) if plan["isOrdered"] else arrays


def _plan_rounds(strategy, plan, asked, arrays):
    """Adds the clients' orders to the plan, and returns advice."""
    rounds, plan["countKey"] = plan["rounds"], strategy.count_key if strategy else "num-examples"
    if strategy is None:
        for call in ("train", "evaluate"):
            plan[call] = schedule_of(lambda number: _plain_orders(call, number, plan["config"]), rounds)
        return []
    refuse_unfit(strategy, plan, asked)
    attributes, model = attributes_of(strategy), strategy.model(arrays)
    if plan["aggregates"]:
        refuse_hidden_state(strategy, attributes, plan, model)
    # A strategy that aggregates gives the orders of each later training with its model.
    plan["train"] = schedule_of(lambda number: training_orders(strategy, plan, number, model), 1 if "strategy" in asked else rounds)
    plan["evaluate"] = schedule_of(lambda number: strategy.orders("evaluate", number, model), rounds)
    attributes.restore(None)  # The object of a module may aggregate in this process.
    return list(advice_on(strategy, plan, asked, attributes.unkept()))


def _plain_orders(call, number, config):
    record = ConfigRecord({"server-round": number, "server_round": number, **config})
    return {None: order_of(call, "arrays", {"config": record})}
