"""Ways to learn. With `bug`, each has one mistake that raises no exception."""
import json
import time
from typing import NamedTuple

import numpy as np

SIZES = [20, 90, 50, 140]


class Result(NamedTuple):
    node: int
    values: np.ndarray
    examples: int
    site: int


def average(results) -> np.ndarray:
    return np.average([one.values for one in results], axis=0, weights=[one.examples for one in results])


class Mean:
    """Sound federated averaging."""

    def __init__(self, bug: bool):
        self.bug, self.kept, self.round = bug, {}, 0

    def begin(self, model: np.ndarray, nodes: list) -> list:
        self.model, self.round = model, self.round + 1
        self.asked = self.choose(nodes)
        return self.asked

    def end(self, results: list) -> np.ndarray:
        self.failed = set(self.asked) - {one.node for one in results}
        model = (self.aggregate(results) if results else self.skip()).astype("float32")
        sites, error = [one.site for one in results], float(np.std(model - average(results))) if results else 0
        print("ROUND", json.dumps({"sites": sites, "weight": float(model[0]), "error": error}), flush=True)
        return model

    def choose(self, nodes):
        return nodes

    def exchange(self, grid, messages, timeout):
        return grid.send_and_receive(messages, timeout=timeout)

    def train(self, site, model, number):
        return model + site.descend(model)

    def aggregate(self, results):
        return average(results)

    def skip(self):
        return self.model


class SampledCount(Mean):
    def aggregate(self, results):
        return sum(one.values for one in results) / len(self.asked if self.bug else results)


class UpdatesOverAllRows(Mean):
    def train(self, site, model, number):
        return site.descend(model)

    def aggregate(self, results):
        rows = sum(SIZES) if self.bug else sum(one.examples for one in results)
        return self.model + 0.8 * sum(one.examples * one.values for one in results) / rows


class CachedReplies(Mean):
    def aggregate(self, results):
        self.kept = {**(self.kept if self.bug else {}), **{one.node: one for one in results}}
        return average(self.kept.values())


class LateReplies(Mean):
    def exchange(self, grid, messages, timeout):
        self.kept = {**(self.kept if self.bug else {}), **dict.fromkeys(grid.push_messages(messages))}
        time.sleep(15)
        replies = list(grid.pull_messages(self.kept))
        for reply in replies:
            del self.kept[reply.metadata.reply_to_message_id]
        return replies


class ZippedByArrival(Mean):
    def aggregate(self, results):
        sizes = SIZES[: len(results)] if self.bug else [SIZES[one.site] for one in results]
        return np.average([one.values for one in results], axis=0, weights=sizes)


class ZippedAfterSorting(ZippedByArrival):
    def aggregate(self, results):
        return super().aggregate(sorted(results, key=lambda one: one.site))


class NoiseForAll(Mean):
    def aggregate(self, results):
        updates = [one.values - self.model for one in results]
        total = sum(update * min(1, 2 / np.linalg.norm(update)) for update in updates)
        return self.model + self.release(total, np.random.normal(size=total.size), len(results))

    def release(self, total, noise, count):
        return total / count + noise / (len(SIZES) if self.bug else count)


class NodesListedOnce(Mean):
    def choose(self, nodes):
        return self.kept.setdefault("nodes", nodes) if self.bug else nodes


class Blacklist(Mean):
    failed = ()

    def choose(self, nodes):
        self.kept = {**(self.kept if self.bug else {}), **dict.fromkeys(self.failed)}
        return [node for node in nodes if node not in self.kept] or nodes


class ZeroedAdam(Mean):
    def aggregate(self, results):
        update = average(results) - self.model
        self.kept = {"m": 0.5 * self.kept.get("m", 0) + update, "v": 0.9 * self.kept.get("v", 0) + update**2}
        return self.model + 0.3 * self.kept["m"] / (np.sqrt(self.kept["v"]) + 1e-9)

    def skip(self):
        return 0 * self.model if self.bug else self.model


class MomentumOverAsked(Mean):
    def aggregate(self, results):
        update = sum(one.values - self.model for one in results) / len(self.asked if self.bug else results)
        self.kept["velocity"] = 0.6 * self.kept.get("velocity", 0) + update
        return self.model + 0.7 * self.kept["velocity"]


class LostState(Mean):
    """The server keeps each site's last update. With the bug, a site sends only the change since its last message."""

    def train(self, site, model, number):
        update = site.descend(model)
        return update - self.bug * site.swap(update)

    def aggregate(self, results):
        self.kept.update({one.site: self.bug * self.kept.get(one.site, 0) + one.values for one in results})
        return self.model + np.mean([self.kept[one.site] for one in results], axis=0)


class StuckAfterFailure(Mean):
    def aggregate(self, results):
        self.kept["is_partial"] = bool(self.failed) or (self.bug and self.kept.get("is_partial"))
        return self.model if self.kept["is_partial"] else average(results)


class Untrained(Mean):
    def train(self, site, model, number):
        return model if self.bug else super().train(site, model, number)


class ResultDropped(Mean):
    def aggregate(self, results):
        return self.model if self.bug else average(results)


class RetriedRound(Mean):
    """After an error it asks all nodes again. With the bug, those that replied twice count twice."""

    def exchange(self, grid, messages, timeout):
        replies = list(grid.send_and_receive(messages, timeout=timeout))
        if all(reply.has_content() for reply in replies):
            return replies
        again = [type(one)(one.content, one.metadata.dst_node_id, "train") for one in messages]
        return self.bug * replies + list(grid.send_and_receive(again, timeout=timeout))


class PaddedMedian(Mean):
    def aggregate(self, results):
        padding = [0 * self.model] * len(self.failed) * self.bug
        return np.median([one.values for one in results] + padding, axis=0)


class ShrinkingSample(Mean):
    def choose(self, nodes):
        self.kept["size"] = min(len(nodes), self.kept.get("size", 99) if self.bug else 99)
        return nodes[: self.kept["size"]]


class PairwiseMean(Mean):
    def aggregate(self, results):
        mean = results[0].values
        for count, one in enumerate(results[1:], 2):
            mean = mean + (one.values - mean) / (2 if self.bug else count)
        return mean


# These are sound, although they look like some of the bugs.


class FixedDenominator(NoiseForAll):
    def release(self, total, noise, count):
        return (total + noise) / len(SIZES)


class SummedGradients(Mean):
    def train(self, site, model, number):
        return -site.descend(model)

    def aggregate(self, results):
        return self.model - 0.2 * sum(one.values for one in results)


class SequentialMixing(Mean):
    def aggregate(self, results):
        model = self.model
        for one in results:
            model = 0.7 * model + 0.3 * one.values
        return model


class FallingRate(Mean):
    def train(self, site, model, number):
        return model + 0.6**number * site.descend(model)
