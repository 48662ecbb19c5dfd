"""Flower's records as blobs: equal records give equal bytes.

A blob is a line of JSON, padded to 8 bytes, and then data. The line has `records`, and `arrays`, which says where the
numbers of each array lie in the data. The state of a node also has `files`. An empty blob stands for no records.
"""
import functools
import io
import json
import math
import numbers
from typing import Mapping, NamedTuple

import numpy as np
from flwr.app import Array, ArrayRecord, ConfigRecord, MetricRecord, RecordDict

from .problems import without_copy

SUMMARY_MAX = 240
METRICS_MAX = 64
_KINDS = {"arrays": ArrayRecord, "metrics": MetricRecord, "config": ConfigRecord}


class Blob(NamedTuple):
    data: bytes
    summary: str = ""
    finite: bool = True

    def head(self) -> dict:
        return {"size": len(self.data), "summary": self.summary, "finite": self.finite}


@functools.lru_cache(maxsize=1024)
def _read_header(header: bytes) -> tuple:
    return np.lib.format.read_array_header_1_0(io.BytesIO(header))


def numbers_in(data: bytes) -> "np.ndarray | None":
    """A view of the numbers in a .npy file. Apps also send other bytes as arrays, such as trees of XGBoost."""
    if data[:7] != b"\x93NUMPY\x01":
        return None
    start = 10 + int.from_bytes(data[8:10], "little")
    try:
        shape, is_fortran, dtype = _read_header(bytes(data[8:start]))
        values = np.frombuffer(data, dtype, offset=start).reshape(shape, order="F" if is_fortran else "C")
    except ValueError:
        return None
    return values if dtype.kind in "biufc" and dtype.isnative else None


def encode(records: RecordDict, files: "Mapping[str, bytes | None] | None" = None) -> Blob:
    data, arrays, finite = bytearray(), [], True

    def append(part: bytes) -> dict:
        data.extend(bytes(-len(data) % 8))
        data.extend(part)
        return {"offset": len(data) - len(part), "size": len(part)}

    def encode_value(name: str, key: str, value: object) -> object:
        nonlocal finite
        if isinstance(value, list):
            return [encode_value(name, key, item) for item in value]
        if isinstance(value, float) and not math.isfinite(value):
            return {"float": str(float(value))}
        if isinstance(value, str):
            return without_copy(value)
        if not isinstance(value, Array):
            return append(value) if isinstance(value, bytes) else value

        place = append(value.data)
        if (values := numbers_in(value.data)) is not None:
            offset = len(data) - values.nbytes
            arrays.append({"record": name, "key": key, "dtype": values.dtype.name, "offset": offset, "count": values.size})
            finite = finite and bool(np.isfinite(values).all())
        return {**place, "dtype": value.dtype, "shape": value.shape, "stype": value.stype}

    head = {"records": [], "arrays": arrays}
    for name, record in records.items():
        kind = next(kind for kind, type_ in _KINDS.items() if isinstance(record, type_))
        head["records"].append([name, kind, [[key, encode_value(name, key, value)] for key, value in record.items()]])
    if files:
        head["files"] = [{"path": path, **({} if part is None else append(part))} for path, part in files.items()]

    line = json.dumps(head, separators=(",", ":")).encode()
    return Blob(line + b" " * (-(len(line) + 1) % 8) + b"\n" + data, _summarize(records), finite)


def decode(blob: bytes) -> "tuple[RecordDict, dict[str, bytes | None]]":
    """The records and the files in a blob."""
    start = blob.find(b"\n") + 1
    head = json.loads(blob[:start] or "{}")

    def decode_value(value: object) -> object:
        if isinstance(value, list):
            return [decode_value(item) for item in value]
        if not isinstance(value, dict):
            return value
        if "float" in value:
            return float(value["float"])
        part = blob[start + value["offset"] : start + value["offset"] + value["size"]]
        return Array(value["dtype"], tuple(value["shape"]), value["stype"], part) if "stype" in value else part

    records = RecordDict()
    for name, kind, items in head.get("records", []):
        record = records[name] = _KINDS[kind]()
        # Flower checked these values when the sender set them.
        vars(record)["_data"].update((key, decode_value(value)) for key, value in items)
    return records, {file["path"]: decode_value(file) if "size" in file else None for file in head.get("files", [])}


def _summarize(records: RecordDict) -> str:
    def show(value: object) -> str:
        if isinstance(value, (bytes, list)):
            return f"({len(value)} {'bytes' if isinstance(value, bytes) else 'items'})"
        return f"{value:.4g}" if isinstance(value, float) else without_copy(repr(value))[:40]

    parts = []
    for name, record in records.items():
        if isinstance(record, ArrayRecord):
            parts.append(f"{name}: {len(record)} array{'' if len(record) == 1 else 's'}")
        elif record:
            parts.append(f"{name}: " + ", ".join(f"{key}={show(value)}" for key, value in record.items()))
    text = "; ".join(parts)
    return text if len(text) <= SUMMARY_MAX else text[: SUMMARY_MAX - 1] + "…"


def scalars_of(values: Mapping) -> "dict[str, float | None]":
    """The numbers among metrics, with None for those that are not finite."""
    found = [(key, value) for key, value in values.items() if isinstance(value, numbers.Real) and type(value) is not bool]
    return {str(key): float(value) if math.isfinite(value) else None for key, value in found[:METRICS_MAX]}


def metrics_of(reply: RecordDict) -> "dict[str, float | None]":
    """A client's metrics. Those of a NumPyClient travel in a ConfigRecord."""
    values = {}
    for name, record in reply.items():
        if isinstance(record, MetricRecord) or name in ("fitres.metrics", "evaluateres.metrics"):
            values.update(record)
    return scalars_of(values)
