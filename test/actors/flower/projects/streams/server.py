"""Notes in result.json what a server sees of the transport of `start_server`. Each case gets two clients of its own."""
import dataclasses
import json
import sys
import time
from pathlib import Path

import flwr as fl
import numpy as np
from flwr import common
from flwr.common import EvaluateIns, FitIns, Parameters

NOTHING = Parameters([], "numpy.ndarray")
manager, cases = fl.server.SimpleClientManager(), sys.argv[2:]
seen, by_case = {}, {}
of_other_cases = set()


def ask(proxy, timeout=None, **config):
    try:
        return dict(proxy.fit(FitIns(NOTHING, config), timeout, 1).metrics)
    except Exception as error:
        return type(error).__name__


def await_others(known, count):
    """The proxies once the known ones are gone, and so many others are there."""
    while True:
        present = [proxy for proxy in list(manager.all().values()) if proxy not in of_other_cases]
        if len(present) == count and not any(proxy in known for proxy in present):
            return present
        time.sleep(0.1)


def errors(first, second):
    seen["the second call"] = ask(first)
    seen["the length of a cid"] = len(first.cid)
    seen["a loss"] = first.evaluate(EvaluateIns(NOTHING, {}), None, 1).loss
    seen["a list in the config"] = ask(first, values=[1])
    seen["an exception"] = ask(first, raises=True)
    seen["a list among the metrics"] = ask(second, lists=True)
    seen["the clients that are left"] = await_others([first, second], 0)
    seen["a call of a client that is gone"] = ask(first)


def name_types(value):
    """The type of a value, with those of all its fields."""
    if dataclasses.is_dataclass(value):
        return {"type": type(value).__name__, **{key: name_types(field) for key, field in vars(value).items()}}
    if type(value) is dict:
        return {key: name_types(field) for key, field in value.items()}
    return [name_types(item) for item in value] if type(value) is list else type(value).__name__


def types(first, second):
    config = {"types": True, "int": 1, "float": np.float64(0.5), "str": "a", "bytes": b"a"}
    model = common.ndarrays_to_parameters([np.zeros((2, 3), np.float32)])
    results = {
        "get_properties": first.get_properties(common.GetPropertiesIns(config), None, 1),
        "get_parameters": first.get_parameters(common.GetParametersIns(config), None, 1),
        "fit": first.fit(FitIns(model, config), None, 1),
        "evaluate": first.evaluate(EvaluateIns(model, config), None, 1),
    }
    seen.update({name: name_types(result) for name, result in results.items()})
    seen["the configs that a client gets"] = [
        results["get_properties"].properties["config"],
        str(common.parameters_to_ndarrays(results["get_parameters"].parameters)[0][0]),
        results["fit"].metrics["config"],
        results["evaluate"].metrics["config"],
    ]
    seen["the parameters that a client gets"] = [results[name].metrics["parameters"] for name in ("fit", "evaluate")]
    seen["a proxy"] = name_types({"cid": first.cid, "properties": first.properties})
    seen["a fraction as the number of examples"] = ask(second, count=1.5)


def refusals(first, second):
    def try_call(call, instruction):
        try:
            return name_types(call(instruction, None, 1))
        except Exception as error:
            return type(error).__name__

    seen["a list for get_properties"] = try_call(first.get_properties, common.GetPropertiesIns({"values": [1]}))
    seen["a list for get_parameters"] = try_call(first.get_parameters, common.GetParametersIns({"values": [1]}))
    seen["a text as a tensor"] = try_call(first.fit, FitIns(Parameters(["a"], "numpy.ndarray"), {}))
    seen["a number of 32 bits in the config"] = ask(first, rate=np.float32(0.5))
    seen["a list among the properties"] = try_call(first.get_properties, common.GetPropertiesIns({"lists": True}))
    seen["too many examples"] = ask(second, count=2**63)


def deadlines(first, second):
    seen["a time-out"] = ask(first, 1, sleep=4)
    seen["a time-out of a client that retries"] = ask(second, 1, sleep=4, retries=True)
    seen["the clients that return"] = [ask(proxy) for proxy in await_others([first, second], 1)]


def kills(first, second):
    seen["a killed client"] = ask(first, sleep=1000)
    (restarted,) = set(await_others([first], 2)) - {second}
    seen["a restarted client"] = ask(restarted)
    seen["a paused client"] = ask(second, sleep=2)


class Probe(fl.server.Server):
    def fit(self, num_rounds, timeout):
        proxies = sorted(await_others([], 2 * len(cases)), key=lambda proxy: ask(proxy, number=True)["number"])
        for case, pair in zip(cases, zip(proxies[::2], proxies[1::2])):
            of_other_cases.update(manager.all().values())
            of_other_cases.difference_update(pair)
            globals()[case](*pair)
            by_case[case] = dict(seen)
            seen.clear()
        return fl.server.History(), 0


fl.server.start_server(server_address=sys.argv[1], server=Probe(client_manager=manager))
Path("result.json").write_text(json.dumps(by_case))
