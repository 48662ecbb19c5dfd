"""The rounds of a recorded run as vectors, and the arithmetic with which probes explain them."""
from typing import Callable, Iterable, NamedTuple

import numpy as np

from ..rule_aggregation import JUDGING_ERROR, WEIGHTED
from ..traffic import Reply
from .exchanges import SAMPLED_ROUNDS, Exchange, ProbedTraffic, Samples, are_equal

# In units of the arrays' precision. A mistake is named only if it explains the models this closely.
MISTAKE_ERROR = 32
MEANS_MAX = 6
MEAN, MEDIAN = "mean", "median"


class Round(NamedTuple):
    """The sampled weights of the model `before` and `after` a round, and a row of `rows` for each reply."""

    number: int
    before: np.ndarray
    after: np.ndarray
    rows: np.ndarray
    metrics: "list[dict]"
    rounding: np.ndarray  # The error that one rounding may cause in each weight.

    @property
    def replies(self) -> "list[Reply]":
        return [Reply(0, row, metrics, False) for row, metrics in zip(self.rows, self.metrics)]

    def weigh(self, mean: str) -> np.ndarray:
        """The weight of each reply in a mean."""
        if mean == MEAN:
            return np.ones(len(self.rows))
        return np.array([metrics.get(mean.removeprefix(WEIGHTED)) or 0.0 for metrics in self.metrics])

    def aggregate(self, name: str) -> np.ndarray:
        """The median, or one of the means."""
        if name == MEDIAN:
            return np.median(self.rows, axis=0)
        weights = self.weigh(name)
        return weights @ self.rows / weights.sum()

    def ends_at(self, model: "np.ndarray | float", error: int = JUDGING_ERROR) -> bool:
        """Whether this is the model after the round, but for rounding."""
        return bool((np.abs(model - self.after) <= error * self.rounding).all())


class Training(NamedTuple):
    """Successive rounds. `columns` has the indices of each array in the vectors, and `arrays` its first sample."""

    rounds: "list[Round]"
    columns: "dict[str, np.ndarray]"
    arrays: Samples

    def select(self, keys: "Iterable[str]") -> "list[Round]":
        """The rounds with only these arrays."""
        chosen = np.concatenate([self.columns[key] for key in keys])
        return [
            Round(one.number, one.before[chosen], one.after[chosen], one.rows[:, chosen], one.metrics, one.rounding[chosen])
            for one in self.rounds
        ]

    def count_weights(self, keys: "Iterable[str]") -> int:
        return sum(int(np.prod(self.arrays[key].shape)) for key in keys)

    def list_means(self) -> "list[str]":
        """The means that the replies allow, first those by a number of examples."""
        metrics = [one for training_round in self.rounds for one in training_round.metrics]
        keys = [key for key in metrics[0] if all((one.get(key) or 0) > 0 for one in metrics)]
        counts = [WEIGHTED + key for key in keys if "examples" in key]
        others = [WEIGHTED + key for key in keys if "examples" not in key]
        return [*counts, MEAN, *others][:MEANS_MAX]

    def show_difference(self, keys: "list[str]", expect: "Callable[[Round], np.ndarray]") -> "tuple[int, str]":
        """The first round that does not end as expected, and its worst weight in words."""
        rounds = self.select(keys)
        wrong = next((one for one in rounds if not one.ends_at(expect(one))), rounds[-1])
        expected = expect(wrong)
        index = int(np.abs(wrong.after - expected).argmax())
        key, place = [(key, place) for key in keys for place in self.arrays[key].places][index]
        return wrong.number, f"weight {place} of array {key!r} is {wrong.after[index]:.6g}, expected {expected[index]:.6g}"


def fit_factor(rounds: "list[Round]", rests: "list[np.ndarray | float]", terms: "list[np.ndarray]") -> "float | None":
    """The one factor with which each round ends at `rest + factor × term`, if there is any."""
    targets = np.concatenate([one.after - rest for one, rest in zip(rounds, rests)])
    stacked = np.concatenate(terms)
    if not stacked.any():
        return None
    factor = float(targets @ stacked / (stacked @ stacked))
    fits = all(one.ends_at(rest + factor * term, MISTAKE_ERROR) for one, rest, term in zip(rounds, rests, terms))
    return factor if fits else None


def _find_last_model(traffic: ProbedTraffic, trainings: "list[Exchange]") -> Samples:
    """The model after the last training. An app may instead return the best of its earlier ones."""
    last = traffic.exchanges[-1]
    model = traffic.result or (last.sent if last.kind == "evaluate" else {})
    return {} if any(are_equal(model, one.sent) for one in trainings) else model


def _make_round(exchange: Exchange, following: Samples, keys: "list[str]") -> Round:
    def join(model: Samples) -> np.ndarray:
        return np.concatenate([model[key].values for key in keys])

    models = [exchange.sent, following, *(answer.arrays for answer in exchange.answers)]
    roundings = []
    for key in keys:
        sizes = np.abs([model[key].values for model in models]).max(axis=0)
        roundings.append(max(model[key].epsilon for model in models) * (sizes + sizes.mean()))
    rows = np.array([join(answer.arrays) for answer in exchange.answers])
    metrics = [answer.metrics for answer in exchange.answers]
    return Round(exchange.round, join(exchange.sent), join(following), rows, metrics, np.concatenate(roundings))


def read_training(traffic: ProbedTraffic) -> "Training | None":
    """The first rounds, for as long as all nodes get one model and reply with floating-point arrays of it."""
    trainings = [one for one in traffic.exchanges if one.kind == "train"]
    if not trainings or not trainings[0].answers:
        return None
    first = trainings[0]
    followers = [*(one.sent for one in trainings[1:]), _find_last_model(traffic, trainings)]
    keys = [key for key, sample in first.answers[0].arrays.items() if sample.epsilon and key in followers[0]]

    def has_keys(model: Samples) -> bool:
        return all(key in model and np.array_equal(model[key].places, first.sent[key].places) for key in keys)

    rounds = []
    for exchange, following in zip(trainings[:SAMPLED_ROUNDS], followers):
        models = [exchange.sent, following, *(answer.arrays for answer in exchange.answers)]
        if not (keys and exchange.is_regular and exchange.answers and all(map(has_keys, models))):
            break
        made = _make_round(exchange, following, keys)
        if not np.isfinite(made.rounding).all():
            break
        rounds.append(made)
    if not rounds:
        return None
    ends = np.cumsum([len(first.sent[key].places) for key in keys])
    return Training(rounds, dict(zip(keys, np.split(np.arange(ends[-1]), ends[:-1]))), first.sent)
