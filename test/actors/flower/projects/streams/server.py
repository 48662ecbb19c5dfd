"""Notes in result.json what a server sees of the transport of `start_server`, in one case."""
import json
import sys
import time
from pathlib import Path

import flwr as fl
from flwr.common import EvaluateIns, FitIns, Parameters

NOTHING = Parameters([], "numpy.ndarray")
manager, seen = fl.server.SimpleClientManager(), {}


def ask(proxy, timeout=None, **config):
    try:
        return dict(proxy.fit(FitIns(NOTHING, config), timeout, 1).metrics)
    except Exception as error:
        return type(error).__name__


def await_others(known, count):
    """The proxies once the known ones are gone, and so many others are there."""
    while any(proxy.cid in manager.all() for proxy in known) or len(manager) != count:
        time.sleep(0.1)
    return list(manager.all().values())


def errors(first, second):
    seen["the second call"] = ask(first)
    seen["the length of a cid"] = len(first.cid)
    seen["a loss"] = first.evaluate(EvaluateIns(NOTHING, {}), None, 1).loss
    seen["a list in the config"] = ask(first, values=[1])
    seen["an exception"] = ask(first, raises=True)
    seen["a list among the metrics"] = ask(second, lists=True)
    seen["the clients that are left"] = await_others([first, second], 0)
    seen["a call of a client that is gone"] = ask(first)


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
        globals()[sys.argv[2]](*sorted(await_others([], 2), key=lambda proxy: ask(proxy)["index"]))
        return fl.server.History(), 0


fl.server.start_server(server_address=sys.argv[1], server=Probe(client_manager=manager))
Path("result.json").write_text(json.dumps(seen))
