"""Ways to train a linear layer behind a normalisation. With `bug`, each has one mistake that raises no exception."""
from typing import NamedTuple

import numpy as np

SIZES = [20, 90, 50, 140]
WEIGHT, BIAS, RUNNING_MEAN, BATCHES = range(4)
NAMES = ["weight", "bias", "running_mean", "batches"]


class Result(NamedTuple):
    arrays: list
    examples: int
    site: int


class Score(NamedTuple):
    loss: float
    accuracy: float
    examples: int


def make_model(seed: int = 0) -> list:
    weight = 0.1 * np.random.default_rng(seed).normal(size=(12, 4))
    return [weight.astype("float32"), np.zeros(4, "float32"), np.zeros(12, "float32"), np.array(0)]


def average(results: list, weights: "list | None" = None) -> list:
    weights = weights or [one.examples for one in results]
    return [np.average(arrays, axis=0, weights=weights) for arrays in zip(*(one.arrays for one in results))]


def average_scores(scores: list) -> tuple:
    return tuple(np.average([(one.loss, one.accuracy) for one in scores], axis=0, weights=[one.examples for one in scores]))


class Site:
    """A client's data. `memory` is a dictionary of lists of arrays that lasts from message to message."""

    def __init__(self, number: int, memory: dict, run_config: dict):
        self.number, self.examples, self.memory, self.run_config = number, SIZES[number], memory, run_config
        self.inputs = np.random.default_rng(number).normal(0.3 * number, size=(self.examples, 12))
        self.targets = self.inputs @ np.random.default_rng(9).normal(size=(12, 4)) + 0.5 * number

    def predict(self, model: list) -> np.ndarray:
        return (self.inputs - model[RUNNING_MEAN]) @ model[WEIGHT] + model[BIAS]

    def descend(self, model: list, rate: float, steps: int = 3, mu: float = 0, anchor: "list | None" = None) -> list:
        """Changes the arrays of `model` in place, as an optimizer does."""
        anchor = anchor or model
        for _ in range(steps):
            errors = (self.predict(model) - self.targets) / self.examples
            model[WEIGHT] -= rate * ((self.inputs - model[RUNNING_MEAN]).T @ errors + mu * (model[WEIGHT] - anchor[WEIGHT]))
            model[BIAS] -= rate * errors.sum(axis=0)
            model[RUNNING_MEAN] += 0.1 * (self.inputs.mean(axis=0) - model[RUNNING_MEAN])
        return [*model[:BATCHES], np.array(model[BATCHES] + steps, "int64")]

    def score(self, model: list) -> Score:
        predictions = self.predict(model)
        accuracy = np.mean(predictions.argmax(axis=1) == self.targets.argmax(axis=1))
        return Score(float(np.mean((predictions - self.targets) ** 2)), float(accuracy), self.examples)


def copy(model: list) -> list:
    return [array.copy() for array in model]


class Averaging:
    """Sound federated averaging."""

    def __init__(self, bug: bool):
        self.bug, self.kept = bug, []

    def configure(self, number: int) -> dict:
        return {"lr": 0.1}

    def train(self, site: Site, model: list, config: dict) -> list:
        return site.descend(model, config["lr"])

    def evaluate(self, site: Site, model: list) -> Score:
        return site.score(model)

    def aggregate(self, model: list, results: list) -> list:
        return average(results)

    def summarize(self, scores: list) -> tuple:
        return average_scores(scores)


# Clients and the model that they are sent.


class NeverLoaded(Averaging):
    def train(self, site, model, config):
        return site.descend(make_model(np.random.randint(99)) if self.bug else model, config["lr"])


class LoadedOnce(Averaging):
    def train(self, site, model, config):
        site.memory["model"] = site.descend(site.memory.get("model", model) if self.bug else model, config["lr"])
        return site.memory["model"]


class WeightNotLoaded(Averaging):
    """As with `strict=False` and a key that has been renamed."""

    def train(self, site, model, config):
        model[WEIGHT] = make_model()[WEIGHT] if self.bug else model[WEIGHT]
        return site.descend(model, config["lr"])


class EvaluatesFreshModel(Averaging):
    def evaluate(self, site, model):
        return site.score(make_model() if self.bug else model)


# Single arrays, and the weights of the mean.


class StatisticsOfFirstSite(Averaging):
    def aggregate(self, model, results):
        mean, first = average(results), min(results, key=lambda one: one.site)
        mean[RUNNING_MEAN] = first.arrays[RUNNING_MEAN] if self.bug else mean[RUNNING_MEAN]
        return mean


class BiasNotAggregated(Averaging):
    def aggregate(self, model, results):
        mean = average(results)
        mean[BIAS] = model[BIAS] if self.bug else mean[BIAS]
        return mean


class UnweightedBias(Averaging):
    def aggregate(self, model, results):
        mean = average(results)
        mean[BIAS] = average(results, [1] * len(results))[BIAS] if self.bug else mean[BIAS]
        return mean


class SummedStatistics(Averaging):
    def aggregate(self, model, results):
        mean = average(results)
        mean[RUNNING_MEAN] = sum(one.arrays[RUNNING_MEAN] for one in results) if self.bug else mean[RUNNING_MEAN]
        return mean


class CountsSortedApart(Averaging):
    def aggregate(self, model, results):
        results = sorted(results, key=lambda one: one.site)
        counts = [one.examples for one in results]
        return average(results, sorted(counts) if self.bug else counts)


class TotalOfAllRows(Averaging):
    """The total also counts the rows that sites hold out."""

    def aggregate(self, model, results):
        return [array * (0.8 if self.bug else 1) for array in average(results)]


class WeightsTakenForUpdates(Averaging):
    def train(self, site, model, config):
        trained = site.descend(copy(model), config["lr"])
        return trained if self.bug else [np.asarray(new - old) for new, old in zip(trained, model)]

    def aggregate(self, model, results):
        return [old + 0.5 * update for old, update in zip(model, average(results))]


# Earlier rounds.


class RepliesNeverCleared(Averaging):
    def aggregate(self, model, results):
        self.kept = self.kept * self.bug + results
        return average(self.kept)


class UpdatesNeverCleared(Averaging):
    def aggregate(self, model, results):
        self.kept = self.kept * self.bug + [[new - old for new, old in zip(average(results), model)]]
        return [old + 0.7 * sum(updates) for old, updates in zip(model, zip(*self.kept))]


class SumNeverReset(Averaging):
    def aggregate(self, model, results):
        self.kept = self.kept * self.bug + [average(results)]
        return [sum(means) for means in zip(*self.kept)]


class MedianNeverCleared(Averaging):
    def aggregate(self, model, results):
        self.kept = self.kept * self.bug + results
        return [np.median(arrays, axis=0) for arrays in zip(*(one.arrays for one in self.kept))]


# Metrics.


class MetricsOfLastRound(Averaging):
    def summarize(self, scores):
        self.kept.append(average_scores(scores))
        return self.kept[max(0, len(self.kept) - 2) if self.bug else -1]


class MetricsNeverCleared(Averaging):
    def summarize(self, scores):
        self.kept = self.kept * self.bug + scores
        return average_scores(self.kept)


class AccuracyOverReplies(Averaging):
    def summarize(self, scores):
        divisor = len(scores) if self.bug else sum(one.examples for one in scores)
        return average_scores(scores)[0], round(sum(one.accuracy * one.examples for one in scores) / divisor, 3)


class MetricsOverAllSites(Averaging):
    """The mistake shows only while replies are missing."""

    def summarize(self, scores):
        share = sum(one.examples for one in scores) / sum(SIZES) if self.bug else 1
        return tuple(share * value for value in average_scores(scores))


# Settings.


class ScheduleIgnored(Averaging):
    def configure(self, number):
        return {"lr": 0.2 / number}

    def train(self, site, model, config):
        return site.descend(model, site.run_config["learning-rate"] if self.bug else config["lr"])


class MisspeltRate(Averaging):
    def train(self, site, model, config):
        return site.descend(model, config.get("learning_rate" if self.bug else "lr", 0.01))


class ProximalTermOfItself(Averaging):
    def configure(self, number):
        return {"lr": 0.1, "proximal_mu": 0.5}

    def train(self, site, model, config):
        return site.descend(model, config["lr"], mu=config["proximal_mu"], anchor=model if self.bug else copy(model))


class EpochsIgnored(Averaging):
    def configure(self, number):
        return {"lr": 0.1, "local-epochs": "2"}

    def train(self, site, model, config):
        return site.descend(model, config["lr"], steps=1 if self.bug else int(config["local-epochs"]))


class BiasMixedByArrival(Averaging):
    def aggregate(self, model, results):
        mean = average(results)
        mean[BIAS] = average(results, SIZES[: len(results)])[BIAS] if self.bug else mean[BIAS]
        return mean


# These are sound, although they look like some of the bugs.


class PersonalArray(Averaging):
    """As in FedPer, FedRep and FedBN, a client keeps an array to itself. It still sends it, and the server averages it."""

    personal = BIAS

    def load(self, site, model):
        model[self.personal] = site.memory.get("own", [model[self.personal]])[0]
        return model

    def train(self, site, model, config):
        trained = site.descend(self.load(site, model), config["lr"])
        site.memory["own"] = [trained[self.personal]]
        return trained

    def evaluate(self, site, model):
        return site.score(self.load(site, model))


class StatisticsSkipped(PersonalArray):
    """FedBN, in which the server leaves the statistics as they were."""

    personal = RUNNING_MEAN

    def aggregate(self, model, results):
        mean = average(results)
        mean[RUNNING_MEAN] = model[RUNNING_MEAN]
        return mean


class HeadOfAnyReply(PersonalArray):
    """FedPer, in which the server fills the place of the head with that of the first reply."""

    def aggregate(self, model, results):
        mean = average(results)
        mean[BIAS] = results[0].arrays[BIAS]
        return mean


class Ditto(Averaging):
    """`mu` acts only on the personal model, which is also the one that is evaluated."""

    def configure(self, number):
        return {"lr": 0.1, "mu": 0.5}

    def train(self, site, model, config):
        site.memory["own"] = site.descend(site.memory.get("own", copy(model)), config["lr"], mu=config["mu"], anchor=model)
        return site.descend(model, config["lr"])

    def evaluate(self, site, model):
        return site.score(site.memory["own"])


class FrozenArray(Averaging):
    def train(self, site, model, config):
        trained = site.descend(copy(model), config["lr"])
        trained[WEIGHT] = model[WEIGHT]
        return trained


class RateFromRunConfig(Averaging):
    def train(self, site, model, config):
        return site.descend(model, site.run_config["learning-rate"])


class SelectedReplies(Averaging):
    def aggregate(self, model, results):
        return average([one for one in results if one.site != 1])

    def summarize(self, scores):
        return average_scores([one for one in scores if one.examples != SIZES[1]])


class Momentum(Averaging):
    def aggregate(self, model, results):
        updates = [new - old for new, old in zip(average(results), model)]
        self.kept = [0.99 * velocity + update for velocity, update in zip(self.kept or [0] * len(model), updates)]
        return [old + velocity for old, velocity in zip(model, self.kept)]


class DynamicRegularization(Averaging):
    """The server of FedDyn rightly has a sum that it never resets."""

    def aggregate(self, model, results):
        mean = average(results, [1] * len(results))
        self.kept = [drift + new - old for drift, new, old in zip(self.kept or [0] * len(model), mean, model)]
        return [new + drift for new, drift in zip(mean, self.kept)]


class ErrorFeedback(Averaging):
    """Clients send the change of their update, as in EF21."""

    def train(self, site, model, config):
        update = [np.asarray(new - old) for new, old in zip(site.descend(copy(model), config["lr"]), model)]
        last, site.memory["update"] = site.memory.get("update", [0] * len(model)), update
        return [np.asarray(new - old) for new, old in zip(update, last)]

    def aggregate(self, model, results):
        self.kept.append(average(results))
        return [old + sum(changes) for old, changes in zip(model, zip(*self.kept))]


class UnusedThreshold(Averaging):
    def configure(self, number):
        return {"lr": 0.1, "patience": 8}


class UnusedFirstRate(Averaging):
    def configure(self, number):
        return {"lr": 0.1, "lr0": 0.2}


class ManySettings(Averaging):
    def configure(self, number):
        return {"lr": 0.1, **dict.fromkeys("abcdefghijkl", 0.5)}


class BiasNotLoaded(Averaging):
    """Clients without a state begin their bias anew in each round, which some simple forms of FedBN do on purpose."""

    def train(self, site, model, config):
        model[BIAS] = make_model()[BIAS]
        return site.descend(model, config["lr"])

    def evaluate(self, site, model):
        model[BIAS] = make_model()[BIAS]
        return site.score(model)
