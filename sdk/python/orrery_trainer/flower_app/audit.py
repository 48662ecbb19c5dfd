"""Judges how a ServerApp learns. A baseline run learns the rules, and later runs are held to them.

`baseline` is the scenario's `flower.baseline`: true in the baseline run, and otherwise what that run has learned:
a *law* for each rule that applies. A *replay* runs the ServerApp again on the recorded replies, reordered or shifted.
With `probes`, the baseline run is also asked the questions of the folder `probes`.
"""
import contextlib
import os
import sys
from typing import Callable, Iterator

import flwr.server.server
import numpy as np

from .patches import replace
from .probes.client_calls import ClientCalls
from .probes.exchanges import Exchange, ProbedTraffic
from .probes.metrics import check_metrics
from .probes.verdicts import Probes
from .project import Project
from .rule_aggregation import COMBINATION, check_law, learn_law
from .rule_movement import check_movement
from .rule_noise import Shifted, check_noise, learn_noise
from .rule_order import Reordered, check_arrays_order, check_order
from .rule_recovery import check_frozen, check_rejoin, check_rest, has_fading_updates, learn_rejoin, learn_rest, locate
from .scheduler import local
from .traffic import Model, Step, Traffic


def _fit_clients(original: Callable, *arguments, **named) -> tuple:
    results, failures = original(*arguments, **named)
    traffic = getattr(local.thread.scheduler, "traffic", None)
    if traffic is None:
        return results, failures
    if traffic.batches:  # The strategy gets the results in this order, and not in that of their arrival.
        places = {getattr(proxy, "node_id", None): place for place, (proxy, _) in enumerate(results)}
        traffic.batches[-1].replies.sort(key=lambda reply: places.get(reply.node, 0))
    return traffic.arrange(results), failures


def watch_fit_results() -> None:
    """Lets a replay reorder the results of `flwr.server.Server`, whose threads each wait for one reply."""
    replace(flwr.server.server, "fit_clients", _fit_clients)


@contextlib.contextmanager
def _muted() -> Iterator[None]:
    """Keeps what a replay or a probe prints out of the run's log."""
    def redirect(targets: "list[int]") -> None:
        sys.stdout.flush()
        sys.stderr.flush()
        for descriptor, target in enumerate(targets, 1):
            os.dup2(target, descriptor)
            os.close(target)

    kept = [os.dup(1), os.dup(2)]
    redirect([os.open(os.devnull, os.O_WRONLY) for _ in kept])
    try:
        yield
    finally:
        redirect(kept)


def _judge(rule: str, step: Step, breach: "str | None") -> dict:
    return {"rule": rule, "round": step.batches[-1].round, "method": step.method, "breach": breach}


class Audit:
    """Applies the rules to one life of a ServerApp. `replay` runs the ServerApp again, through another `Traffic`."""

    def __init__(self, settings: dict, project: Project, config: dict, replay: Callable[[Traffic], None], may_restart: bool):
        self._is_baseline = settings["baseline"] is True
        self._off = {rule for rule, is_on in settings["rules"].items() if not is_on}
        learned = {} if self._is_baseline else settings["baseline"]
        self._laws = {rule: law for rule, law in learned.items() if rule not in self._off}
        has_probes = self._is_baseline and settings.get("probes", False)
        self.traffic = ProbedTraffic(samples_arrays=has_probes) if has_probes or "metrics" in self._laws else Traffic()
        self.traffic.counters = learned.get("counters", [])
        self.client_calls = ClientCalls(project, config, self.traffic) if has_probes else None
        self._replay = replay
        self._may_restart = may_restart
        self._judged_steps = self._reported_rounds = 0
        self._measured: list[Exchange] = []
        self._has_breach = False

    @property
    def needs_replay(self) -> bool:
        """Whether this run may need a replay. Most do not, since a known aggregate does not depend on the order."""
        law = self._laws.get("aggregation", {"of": []})
        return self._is_baseline or "noise" in law or ("order" in self._laws and law["of"] in ([], [COMBINATION]))

    def report(self, has_returned: bool, new_metrics: "list[dict]") -> dict:
        """The judgements that are new, and at the end of a baseline run what it has `learned` and `probed`."""
        if isinstance(self.traffic, ProbedTraffic):
            self._measured += self.traffic.note_metrics(new_metrics)
        with np.errstate(all="ignore"):
            if self._is_baseline:
                return self._learn() if has_returned else {}
            judged = [*self._judge_steps(has_returned), *(self._judge_end() if has_returned else [])]
            self._has_breach |= any(one["breach"] and one.get("nodes") != [] for one in judged)
            if has_returned and not self._has_breach:  # Replies that spoil the model often spoil the metrics too.
                judged += self._judge_metrics()
            sent = self._take_sent() if "resume" in self._laws else []
        return {key: news for key, news in (("judged", judged), ("sent", sent)) if news}

    def _list_round_models(self) -> "list[Model]":
        return list({batch.round: batch.step.model for batch in self.traffic.batches if batch.step}.values())

    def _take_sent(self) -> "list[dict]":
        """The models of the new rounds. The rule `resume` spans lives, so the simulator judges it."""
        models = self._list_round_models()[self._reported_rounds :]
        self._reported_rounds += len(models)
        law = self._laws["resume"]
        samples = ((model.whole or model) if len(model.layout) < law["arrays"] else model for model in models)
        places = (np.nan_to_num(locate(sample.values), posinf=0, neginf=0) for sample in samples)
        return [{"at": [float(f"{value:.7g}") or 0 for value in place], "rounds": law["rounds"]} for place in places]

    def _pair_steps(self, replay: Traffic) -> "list[tuple[Step, Step]]":
        """The steps of this run beside those of a replay, for as long as the same nodes replied."""
        replay.counters = self.traffic.counters
        with _muted():
            self._replay(replay)
        if not (replay.steps and replay.steps[0].model.equals(self.traffic.steps[0].model)):
            return []  # The app has read something that its first run has changed.

        pairs = []
        for step, other in zip(self.traffic.steps, replay.steps):
            if [reply.node for reply in step.replies] != [reply.node for reply in other.replies]:
                break
            if step.replies and step.has_moved and other.has_moved and step.model.layout == other.model.layout:
                pairs.append((step, other))
        return pairs

    def _check_order(self, pairs: "list[tuple[Step, Step]]", noise: float, probes: "Probes | None") -> "tuple[Step, str | None] | None":
        """Does what `check_order` does. With `probes`, it also judges each array on its own.

        An array that clients do not read may depend on the order, since each client keeps its own.
        """
        dependence = check_order(pairs, noise)
        is_sequential = dependence is not None and dependence[1] is None
        if probes is None or is_sequential or not (found := check_arrays_order(pairs, noise)):
            return dependence
        step, words, keys = found
        with _muted():
            are_read = not self.client_calls.keep_state or probes.loading.reads(keys)
        if are_read is None and dependence is not None:
            return dependence
        return step, words if are_read else None

    def _learn(self) -> dict:
        traffic, judged = self.traffic, []
        with _muted():
            probes = self.client_calls and Probes(traffic, self.client_calls, self._off)
        laws = {"nodes": len(traffic.batches[-1].online) if traffic.batches else 0, "rejoin": learn_rejoin(traffic.batches)}
        steps = [step for step in traffic.steps if step.has_moved]
        is_readable = bool(steps) and all(step.replies for step in steps) and all(one.is_shared for one in traffic.steps)
        if is_readable:
            laws["replies"] = min(len(step.replies) for step in steps)
            law = laws["aggregation"] = learn_law(steps)
            noise = learn_noise(self._pair_steps(Shifted())) if law and not law["of"] else None
            if noise:
                law["noise"] = noise
            if "order" not in self._off and laws["replies"] > 1 and (pairs := self._pair_steps(Reordered())):
                dependence = self._check_order(pairs, noise["scale"] if noise else 0, probes)
                laws["order"] = None if dependence else True
                judged.append(_judge("order", *(dependence or (steps[-1], None))))
            if law and len(steps) > 1 and all(len(step.batches) == 1 for step in steps):
                laws["recovery"] = {"rest": rest} if (rest := learn_rest(steps)) else {}
                if self._may_restart and not noise:  # Noise may be added after the save.
                    laws["resume"] = {"rounds": len(self._list_round_models()), "arrays": len(steps[0].model.layout)}
        if "movement" not in self._off and (movement := check_movement(traffic)):
            judged.append(movement)

        if probes:
            # Weights or an array that go by the order of replies are one mistake, which gets one name.
            breaks_order = any(one["rule"] == "order" and one["breach"] for one in judged)
            judged += [one for one in probes.list_judgements() if not (breaks_order and one["rule"] == "arrays")]

        kept = {rule: law for rule, law in laws.items() if law is not None and rule not in self._off}
        method, is_fading = (steps[0].method, has_fading_updates(steps)) if is_readable else ("", False)
        learned = {"baseline": kept, "method": method, "hasFadingUpdates": is_fading}
        return {"judged": judged, "learned": learned, **({"probed": probes.report()} if probes else {})}

    def _judge_steps(self, has_returned: bool) -> Iterator[dict]:
        steps, law = self.traffic.steps, self._laws.get("aggregation")
        ended = steps[self._judged_steps : None if has_returned else -1]
        self._judged_steps += len(ended)
        yield from (_judge("aggregation", step, check_law(law, step, steps[0])) for step in ended if law and step.has_moved)

    def _judge_metrics(self) -> Iterator[dict]:
        for exchange in self._measured:
            breach = check_metrics(self._laws["metrics"], exchange)
            yield {"rule": "metrics", "round": exchange.round, "method": "", "breach": breach}

    def _judge_end(self) -> Iterator[dict]:
        laws, batches, steps = self._laws, self.traffic.batches, self.traffic.steps
        if self.traffic.is_cut or not batches:
            return
        if "rejoin" in laws:
            unasked, within = check_rejoin(laws["rejoin"], batches), laws["rejoin"]["within"]
            breach = f"was online in the last {within} rounds, and was asked in 0 of them, expected at least 1"
            yield {"rule": "rejoin", "round": batches[-1].round, "method": "", "breach": breach, "nodes": unasked}
        if not steps:
            return

        usual, noise = laws.get("replies", 1), laws.get("aggregation", {}).get("noise")
        if noise and any(0 < len(step.replies) < usual for step in steps):
            if lack := check_noise(noise, usual, self._pair_steps(Shifted())):
                yield _judge("aggregation", *lack)
        if "order" in laws:
            pairs = self._pair_steps(Reordered()) if self.needs_replay else []
            yield _judge("order", *(check_order(pairs, usual * noise["scale"] if noise else 0) or (steps[-1], None)))
        if "recovery" in laws:
            rest = laws["recovery"].get("rest")
            yield _judge("recovery", steps[-1], check_frozen(steps[-1], usual) or (rest and check_rest(rest, steps, usual)))
