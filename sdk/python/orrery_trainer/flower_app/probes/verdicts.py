"""Makes the probes at the end of a baseline run."""
from typing import Callable

from .arrays import Clients, probe_arrays
from .client_calls import ClientCalls
from .exchanges import ProbedTraffic
from .loading import Loading
from .memory import probe_memory
from .metrics import probe_metrics
from .promises import find_promise
from .rounds import read_training
from .settings import probe_settings
from .verdict import Verdict


class Probes:
    """Makes the probe of each rule that is not in `off`, and keeps the verdicts."""

    def __init__(self, traffic: ProbedTraffic, calls: ClientCalls, off: "set[str]"):
        self._means: list[str] = []
        self._counters = traffic.counters
        self.loading = loading = Loading(calls)
        training, promise = read_training(traffic), find_promise(traffic.strategy)
        clients = Clients(calls.keep_state, loading.sends_weights, loading.reads)

        def judge_metrics() -> Verdict:
            verdict, self._means = probe_metrics(traffic.exchanges)
            return verdict

        # Those that need the budget for a breach come before those that mostly spend it on warnings.
        probes: dict[str, Callable[[], Verdict]] = {
            "memory": lambda: probe_memory(training, promise, calls.keep_state),
            "arrays": lambda: probe_arrays(training, promise, clients),
            "metrics": judge_metrics,
            "settings": lambda: probe_settings(calls),
            "loading": loading.judge,
        }
        self._verdicts = {rule: probe() for rule, probe in probes.items() if rule not in off}
        if "memory" in self._verdicts and self._verdicts["memory"].is_breach:
            self._verdicts.pop("arrays", None)  # It would name the same mistake less exactly.
        self._method = traffic.steps[0].method if traffic.steps else ""

    def list_judgements(self) -> "list[dict]":
        """The data of `flower-judged` for each breach."""
        return [
            {"rule": rule, "round": verdict.round, "method": self._method if rule in ("memory", "arrays") else "", "breach": verdict.words}
            for rule, verdict in self._verdicts.items()
            if verdict.is_breach
        ]

    def report(self) -> dict:
        """The data of `flower-probed`."""
        sound = ((rule, verdict) for rule, verdict in self._verdicts.items() if not verdict.is_breach)
        answers = [{"rule": rule, "words": verdict.words, "warnings": list(verdict.warnings)} for rule, verdict in sound]
        laws = {"counters": self._counters, "metrics": self._means}
        return {"answers": answers, "laws": {key: names for key, names in laws.items() if names}}
