"""The model of tools/bench/large-models.ts, which both sides share. Run as a script, it is Orrery's trainer."""
import json
from pathlib import Path

import numpy

JOB = json.loads(Path(__file__).with_name("job.json").read_text())
SHAPE = (10, 100_000)


def first_weights() -> dict[str, numpy.ndarray]:
    random = numpy.random.default_rng(1)
    return {f"layer{index:03}": random.random(SHAPE, numpy.float32) for index in range(JOB["millions"])}


def train(weights: dict[str, numpy.ndarray], worker: int, round_number: int) -> dict[str, numpy.ndarray]:
    """Moves every weight at little cost, differently for each worker and round."""
    if JOB["changes"]:
        random = numpy.random.default_rng([worker, round_number])
        for name in sorted(weights):
            weights[name] += 0.001 * random.random(SHAPE[1], numpy.float32)
    return weights


def score(weights: dict[str, numpy.ndarray]) -> float:
    """Stands in for an accuracy, and shows that both sides reach the same model."""
    return float(numpy.mean([array[-1, -10:] for array in weights.values()]))


if __name__ == "__main__":
    from orrery_trainer import serve

    serve(
        lambda job: first_weights(),
        lambda weights, job: (train(weights, int(job.worker.split("-")[1]), job.round), {"loss": 1}),
        lambda weights, job: {"loss": 1, "accuracy": score(weights)},
        operations=1000,
    )
