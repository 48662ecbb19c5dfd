"""Finds the metrics and the global model of a ServerApp, in the objects where Flower's two APIs keep them."""
import io
import zipfile
from typing import Callable, Iterator

import numpy as np
from flwr.app import ArrayRecord
from flwr.server import History, LegacyContext, Server
from flwr.server.workflow.constant import MAIN_PARAMS_RECORD
from flwr.serverapp.strategy import Result

from .patches import replace
from .records import numbers_in, scalars_of
from .scheduler import local


def _note(original: Callable, holder: object, *arguments, **named) -> None:
    original(holder, *arguments, **named)
    process = local.thread.scheduler
    process.result_holders.append(holder)
    process.round_offsets[id(holder)] = process.earlier_rounds


def watch_results() -> None:
    """Makes a process note each such object that its app creates."""
    for kind in (Result, History, Server, LegacyContext):
        replace(kind, "__init__", _note)


def _rows_of(holder: object, counts: dict) -> Iterator[tuple]:
    def unseen(rows) -> list:
        start, counts[id(rows)] = counts.get(id(rows), 0), len(rows)
        return list(rows.items() if isinstance(rows, dict) else rows)[start:] if start < len(rows) else []

    if isinstance(holder, Result):
        for source, rounds in (
            ("train", holder.train_metrics_clientapp),
            ("evaluate", holder.evaluate_metrics_clientapp),
            ("central", holder.evaluate_metrics_serverapp),
        ):
            yield from ((source, number, values) for number, values in unseen(rounds) if hasattr(values, "items"))
    elif isinstance(holder, History):
        for source, series in (
            ("train", holder.metrics_distributed_fit),
            ("evaluate", {**holder.metrics_distributed, "loss": holder.losses_distributed}),
            ("central", {**holder.metrics_centralized, "loss": holder.losses_centralized}),
        ):
            yield from ((source, number, {key: value}) for key, rows in series.items() for number, value in unseen(rows))


def take_metrics(holders: list, counts: dict, offsets: dict) -> "list[dict]":
    """The metrics that are new since the last call with these `counts`."""
    rounds: dict[tuple, dict] = {}
    for holder in holders:
        for source, number, values in _rows_of(holder, counts):
            rounds.setdefault((source, int(number) + offsets[id(holder)]), {}).update(scalars_of(values))
    return [{"source": source, "round": number, "values": values} for (source, number), values in rounds.items() if values]


def average_metrics(replies: "list[dict]") -> "list[dict]":
    """The plain means of clients' metrics, for an app whose own loop leaves Flower no aggregates."""
    series: dict[str, list] = {}
    for metrics in replies:
        for key, value in metrics.items():
            series.setdefault(key, []).append(np.nan if value is None else value)
    means = scalars_of({key: sum(values) / len(values) for key, values in series.items()})
    return [{"source": "client", "values": means}] if means else []


def model_of(holders: list) -> "dict[str, bytes]":
    """The latest global model, as serialized arrays by name."""
    for holder in reversed(holders):
        if isinstance(holder, Server) and getattr(holder.parameters, "tensors", None):
            return {str(index): data for index, data in enumerate(holder.parameters.tensors) if isinstance(data, bytes)}
        is_workflow = isinstance(holder, LegacyContext)
        record = holder.state.get(MAIN_PARAMS_RECORD) if is_workflow else getattr(holder, "arrays", None)
        if isinstance(record, ArrayRecord) and record:
            return {key: array.data for key, array in record.items() if array.data}
    return {}


def is_finite(model: "dict[str, bytes]") -> bool:
    return all(values is None or np.isfinite(values).all() for values in map(numbers_in, model.values()))


def as_npz(model: "dict[str, bytes]") -> bytes:
    """A file for `numpy.load`."""
    file = io.BytesIO()
    with zipfile.ZipFile(file, "w") as archive:
        for key, data in model.items():
            archive.writestr(zipfile.ZipInfo(key if numbers_in(data) is None else f"{key}.npy"), data)
    return file.getvalue()
