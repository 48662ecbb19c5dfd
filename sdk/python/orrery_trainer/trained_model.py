"""Predicts with a model.safetensors of Orrery, which knows its columns, scaling and classes."""
import csv
import json
import math
import os
import re
import unicodedata

import numpy as np

from .torch_state import load_weights

HEADER_BYTES_MAX = 100_000_000
PLAIN_NUMBER = re.compile(r"[+-]?(\d+(\.\d*)?|\.\d+)([eE][+-]?\d+)?")


def _read(path):
    """The tensors and metadata of a safetensors file of float32."""
    with open(path, "rb") as file:
        length = int.from_bytes(file.read(8), "little")
        try:
            if length > HEADER_BYTES_MAX:
                raise ValueError("it has no header")
            header = json.loads(file.read(length))
            metadata = header.pop("__metadata__", {})
            values = np.fromfile(file, dtype="<f4")
            weights = {}
            for name, entry in header.items():
                if entry["dtype"] != "F32":
                    raise ValueError(f"{name} is not float32")
                begin, end = entry["data_offsets"]
                weights[name] = values[begin // 4 : end // 4].reshape(entry["shape"])
            return weights, json.loads(metadata.get("orrery.encoding", "null"))
        except (AttributeError, KeyError, TypeError, ValueError) as error:
            raise ValueError(f"{path} is damaged, or no model of Orrery: {error}") from None


def _text(cell):
    return " ".join(unicodedata.normalize("NFC", str(cell)).split())


def _category(cell):
    """Equal numbers, such as 1, 01 and 1.0, are one category."""
    text = _text(cell)
    return float(text) if PLAIN_NUMBER.fullmatch(text) and not re.search(r"\d{16}", text) else text


def _records(rows):
    if not isinstance(rows, (str, os.PathLike)):
        return rows.to_dict("records") if hasattr(rows, "to_dict") else list(rows)
    with open(rows, newline="", encoding="utf-8-sig") as file:
        separator = max(",;\t|", key=file.readline().count)
        file.seek(0)
        lines = [cells for cells in csv.reader(file, delimiter=separator) if "".join(cells).strip()]
    if not lines:
        raise ValueError(f"{rows} is empty")
    for row, cells in enumerate(lines):
        if "".join(cells[len(lines[0]) :]).strip():
            raise ValueError(f"row {row} of {rows} has more cells than its first line, which must name the columns")
    return [dict(zip(lines[0], cells)) for cells in lines[1:]]


def _number(cell, place):
    try:
        if math.isfinite(number := float(cell)):
            return number
    except (TypeError, ValueError):
        pass
    raise ValueError(f"{place} holds {cell!r}, which is no plain number: fill or convert it first")


def _inputs(records, column):
    """A number or one of two categories takes one input; more categories take one each."""
    name, texts = column["column"], column["texts"]
    indices = {_category(text): index for index, text in enumerate(texts)}
    inputs = np.zeros((len(records), len(texts) if column["kind"] == "texts" else 1))
    for row, record in enumerate(records):
        keys = [name] if name in record else [key for key in record if key.casefold() == name.casefold()]
        if len(keys) != 1:
            raise ValueError(f"row {row + 1} has no column {name!r}, only {list(record)}")
        cell, place = record[keys[0]], f"column {name!r} of row {row + 1}"
        if column["kind"] == "number":
            inputs[row] = _number(cell, place)
        elif (index := indices.get(_category(cell))) is None:
            raise ValueError(f"{place} holds {cell!r}, and the model knows only {texts}")
        elif column["kind"] == "texts":
            inputs[row, index] = 1
        else:
            inputs[row] = index
    return inputs


class TrainedModel:
    """The result of a training: its `weights` by name, its `columns`, and its `classes` or the names of its targets.

        model = TrainedModel("data/model.safetensors")
        print(model.predict(Net(), "new-patients.csv"))

    `rows` are the path of a CSV file with a header, a DataFrame or a list of dicts; for other data than tables, an
    array with one sample per row. Images have values from 0 to 255, and their channels come first.
    """

    def __init__(self, path):
        self.weights, self._encoding = _read(path)
        encoding = self._encoding or {}
        self.columns = [column["column"] for column in encoding.get("columns") or []]
        self.classes = encoding.get("outputs", [])

    def encode(self, rows):
        """The float32 inputs that a trainer would get for these rows."""
        encoding = self._encoding
        if encoding is None:
            raise ValueError("the file does not describe its data: use load_into, and prepare inputs as in training")
        if self.columns:
            records = [{_text(name): cell for name, cell in record.items()} for record in _records(rows)]
            values = np.hstack([_inputs(records, column) for column in encoding["columns"]])
        else:
            values = self._samples(rows)
        if (scaling := encoding["features"]) is not None:
            # A pair is for one value, one channel or all values.
            repeats = values.shape[1] // len(scaling["means"])
            means, deviations = (np.repeat(scaling[key], repeats) for key in ("means", "deviations"))
            values = np.divide(values - means, deviations, out=np.zeros_like(values), where=deviations != 0)
        channels, height, width = encoding["shape"]
        shape = (width,) if channels * height == 1 else (channels, height, width)
        return values.reshape(len(values), *shape).astype(np.float32)

    def _samples(self, rows):
        values, shape = np.asarray(rows, dtype=np.float64), self._encoding["shape"]
        sides = [side for side in values.shape[1:] if side != 1]
        if sides not in ([side for side in shape if side != 1], [math.prod(shape)]):
            raise ValueError(f"a sample has the shape {list(values.shape[1:])}, and the model takes {shape}")
        return values.reshape(len(values), math.prod(shape)) / (255 if self._encoding["kind"] == "pixels" else 1)

    def decode(self, outputs):
        """The class of each row of outputs, or its targets in their own units. A single output is a logit."""
        outputs = np.asarray(outputs)
        outputs = outputs[:, None] if outputs.ndim == 1 else outputs
        if self._encoding["predicts"] == "classes":
            indices = outputs[:, 0] > 0 if outputs.shape[1] == 1 else outputs.argmax(axis=1)
            return [self.classes[int(index)] for index in indices]
        scaling = self._encoding["targets"]
        return outputs if scaling is None else outputs * scaling["deviations"] + scaling["means"]

    def load_into(self, module):
        """Gives a PyTorch module these weights, and returns it in evaluation mode."""
        if unknown := sorted(set(self.weights) - set(module.state_dict())):
            raise ValueError(f"the module lacks {unknown[:5]}: build the one that was trained")
        return load_weights(module, self.weights).eval()

    def outputs(self, module, rows, batch=1024):
        """What a PyTorch module with these weights gives for the rows, such as logits."""
        import torch

        inputs = torch.from_numpy(self.encode(rows))
        inputs = inputs.long() if self._encoding["kind"] == "tokens" else inputs
        device = next(self.load_into(module).parameters()).device
        with torch.no_grad():
            return torch.cat([module(part.to(device)).cpu() for part in inputs.split(batch)])

    def predict(self, module, rows):
        """The class or the targets of each row, by a PyTorch module of the trained shape."""
        return self.decode(self.outputs(module, rows).numpy())
