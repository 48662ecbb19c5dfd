"""Predicts with a model.safetensors of Orrery, which knows its columns, scaling and classes."""
import json
import math
import os
from collections.abc import Mapping

import numpy as np

from .adapters import copy_frozen_tensors, refuse_unfit, write_adapter
from .base import restore_array
from .base_check import BaseCheck
from .drawn import strip_bytes_suffix
from .job import Job
from .predictor import refuse_predictor, split_predictor
from .table_command import command_inputs, image_inputs
from .tables import table_inputs
from .torch_state import held_tensors, load_weights, named_as, with_views

HEADER_BYTES_MAX = 100_000_000


def _read(path):
    """The tensors, the encoding and all metadata of a safetensors file of float32."""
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
            return weights, json.loads(metadata.get("orrery.encoding", "null")), metadata
        except (AttributeError, KeyError, TypeError, ValueError) as error:
            raise ValueError(f"{path} is damaged, or no model of Orrery: {error}") from None


def _own_names(weights, names):
    """Maps the name that each tensor of a file has in a model to its name in the file."""
    stored_names = {strip_bytes_suffix(stored, names): stored for stored in weights}
    if unknown := sorted(set(stored_names) - set(names)):
        raise ValueError(f"the module lacks {unknown[:5]}: build the one that was trained")
    return stored_names


def _saved_names(weights, module):
    """The names of the tensors of a module that get their values from a file, which has tied ones under one name."""
    return with_views(module, _own_names(weights, {*module.state_dict(), *held_tensors(module)}))


class _UnknownConfig(Mapping):
    """Refuses every read, because a default in place of the training's value would silently give another model."""

    def _refuse(self, *_):
        remedy = "pass the scenario's trainerConfig as save_adapter(…, config={…}), or config={} if it has none"
        raise ValueError(f"the function reads job.config, which a model file does not hold: {remedy}")

    __getitem__ = __iter__ = __len__ = __getattr__ = _refuse


class TrainedModel:
    """The result of a training: its `weights` by name, its `columns`, and its `classes` or the names of its targets.

        model = TrainedModel("data/model.safetensors")
        print(model.predict(Net(), "new-patients.csv"))

    `rows` are the path of a CSV or Parquet file or of a folder of them, a DataFrame or a list of dicts; for other data
    than tables, an array with one sample per row. Images have values from 0 to 255, and their channels come first.
    They may also be a PNG or JPEG file, a list of such files, or a folder, which is read in the order of its paths.
    Orrery's own reader reads the files where it is installed, and Python reads plain tables without it.

    `decimal`, "point" or "comma", is for a CSV file whose numbers leave that open. A gap is filled by the model's
    rule. A gap without one, an unknown category or a text among numbers is an error, or with `missing="skip"` its row
    gets None or NaN. A column that evidently has another unit than in the training is an error, unless the list
    `same_unit` names it.

    A model that was trained with `sites.asFeature` lists its `sites`. `site` names that of all rows; without it, the
    rows need a column that does.

    A model whose frozen tensors are not the base of the training is an error. `other_base=True` accepts it, as for a
    base in lower precision. The scores of the training then do not hold.

    If a predictor of your own has scored the model, `predictor` has its "name" and all that it was "given".
    """

    def __init__(self, path, decimal=None, missing="refuse", site=None, same_unit=(), other_base=False):
        if decimal not in (None, "point", "comma"):
            raise ValueError(f'decimal is "point" or "comma", not {decimal!r}')
        if missing not in ("refuse", "skip"):
            raise ValueError(f'missing is "refuse" or "skip", not {missing!r}')
        self._decimal, self._missing, self._same_unit = decimal, missing, list(same_unit)
        tensors, self._encoding, metadata = _read(path)
        self.weights, self.predictor = split_predictor(tensors, metadata)
        self._has_base, self._version = "orrery.base" in metadata, metadata.get("orrery.version")
        self._base_check, self._metadata = BaseCheck(path, metadata, other_base), metadata
        encoding = self._encoding or {}
        self.columns = [column["column"] for column in encoding.get("columns") or []]
        self.classes = encoding.get("outputs", [])
        of_site = [column for column in encoding.get("columns") or [] if column["column"] == encoding.get("siteColumn")]
        self.sites = of_site[0]["texts"] if of_site else []
        self._site = None if site is None else str(site)
        if site is not None and self._site not in self.sites:
            known = f"knows only the sites {self.sites}" if self.sites else "does not take the site as a feature"
            raise ValueError(f"site is {site!r}, and {path} {known}")

    def encode(self, rows):
        """The float32 inputs that a trainer would get for these rows."""
        encoding = self._encoding
        if encoding is None:
            raise ValueError("the file does not describe its data: use load_into, and prepare inputs as in training")
        if encoding["kind"] == "text":
            raise ValueError("this is a model of text: use load_into or save_adapter, and tokenise the texts as in training")
        if self.columns:
            values = self._table(rows)
        else:
            values = self._samples(rows)
        if (scaling := encoding["features"]) is not None:
            # A pair is for one value, one channel or all values.
            repeats = values.shape[1] // len(scaling["means"])
            means, deviations = (np.repeat(scaling[key], repeats) for key in ("means", "deviations"))
            values = np.divide(values - means, deviations, out=np.zeros_like(values), where=deviations != 0)
        elif encoding["kind"] == "pixels":
            values = values / 255
        channels, height, width = encoding["shape"]
        shape = (width,) if channels * height == 1 else (channels, height, width)
        return values.reshape(len(values), *shape).astype(np.float32)

    def _table(self, rows):
        options = (self._decimal, self._missing, self._version, self._site, self._same_unit)
        is_path = isinstance(rows, (str, os.PathLike)) and os.path.exists(rows)
        values = command_inputs(self._encoding, [rows], *options) if is_path else None
        return table_inputs(rows, self._encoding, *options) if values is None else values

    def _samples(self, rows):
        paths = rows if isinstance(rows, (list, tuple)) else [rows]
        if paths and all(isinstance(path, (str, os.PathLike)) for path in paths):
            return image_inputs(self._encoding, paths, self._missing)
        values, shape = np.asarray(rows, dtype=np.float64), self._encoding["shape"]
        sides = [side for side in values.shape[1:] if side != 1]
        if sides not in ([side for side in shape if side != 1], [math.prod(shape)]):
            raise ValueError(f"a sample has the shape {list(values.shape[1:])}, and the model takes {shape}")
        return values.reshape(len(values), math.prod(shape))

    def decode(self, outputs):
        """The class of each row of outputs, or its targets in their own units. A single output is a logit."""
        outputs = np.asarray(outputs)
        outputs = outputs[:, None] if outputs.ndim == 1 else outputs
        if self._encoding["predicts"] == "classes":
            indices = outputs[:, 0] > 0 if outputs.shape[1] == 1 else outputs.argmax(axis=1)
            skipped = np.isnan(outputs).any(axis=1)
            return [None if skip else self.classes[int(index)] for index, skip in zip(indices, skipped)]
        scaling = self._encoding["targets"]
        return outputs if scaling is None else outputs * scaling["deviations"] + scaling["means"]

    def load_into(self, module):
        """Gives a PyTorch module these weights, and returns it in evaluation mode.

        For a model of `serve`, pass the arrays that `initialize` makes. A new dict of the trained arrays is returned.
        If the file needs another base than the model has, it raises `ValueError`.
        """
        if isinstance(module, Mapping):
            return self._load_into_arrays(module)
        weights = named_as(module.state_dict(), self.weights)
        saved = _saved_names(weights, module)
        unset = [name for name, tensor in module.named_parameters() if tensor.requires_grad and name not in saved]
        self._require_complete(unset)
        self._base_check.check_module(module, saved)
        return load_weights(module, weights).eval()

    def save_adapter(self, model, folder, config=None):
        """Writes a new folder that `PeftModel.from_pretrained` opens, and returns the tuned model.

            TrainedModel("runs/latest/model.safetensors").save_adapter(make_model, "adapter")

        `model` is the function that `serve_torch` got, or a new model of peft that was made in the same way. If its base
        is not that of the training, `ValueError` is raised, and nothing is written.

        `config` is the training's `trainerConfig`. Without it, a function that reads `job.config` raises `ValueError`.
        """
        if os.path.lexists(folder):
            raise FileExistsError(f"{folder} exists: name a new folder")
        if not hasattr(model, "state_dict"):
            job = Job({"data": self._describe_data()}, {})
            job.config = _UnknownConfig() if config is None else dict(config)
            model = model(job)
        refuse_unfit(model)
        # Without a base, the file has all frozen tensors too, and an adapter needs only those that differ from the model's.
        loadable = {} if self._has_base else copy_frozen_tensors(model)
        self.load_into(model)
        encoding = self._encoding or {}
        description = {
            "base": self._metadata.get("orrery.base"),
            "baseSha256": self._metadata.get("orrery.base.sha256"),
            "columns": self.columns,
            **{key: encoding.get(key) for key in ("predicts", "outputs", "targets")},
        }
        write_adapter(model, _saved_names(self.weights, model), loadable, description, folder)
        return model

    def _describe_data(self):
        """The key `data` of the training's requests, as far as the file tells it."""
        if self._encoding is None:
            return {}
        channels, height, width = self._encoding["shape"]
        return {
            "shape": [width] if channels * height == 1 else [channels, height, width],
            "classes": max(1, len(self.classes)),
            "predict": self._encoding["predicts"],
            "isText": self._encoding["kind"] == "text",
        }

    def _load_into_arrays(self, arrays):
        saved = _own_names(self.weights, arrays)
        self._require_complete([name for name in arrays if name not in saved])
        self._base_check.check_arrays(arrays, saved)
        loaded = dict(arrays)
        for name, stored in saved.items():
            first, values = np.asarray(arrays[name]), self.weights[stored]
            if stored == name and np.iscomplexobj(first):
                values = values[..., 0] + 1j * values[..., 1]
            if stored == name and values.shape != first.shape:
                raise ValueError(f"{name} has the shape {values.shape} in the file, and {first.shape} in the model")
            loaded[name] = restore_array(first, values, stored != name)
        return loaded

    def _require_complete(self, unset):
        if unset and not self._has_base:
            remedy = "build the module that was trained, or load a part by load_weights(module, model.weights)"
            raise ValueError(f"the file lacks {unset[:5]}: {remedy}")

    def outputs(self, module, rows, batch=1024):
        """What a PyTorch module with these weights gives for the rows, such as logits."""
        refuse_predictor(self.predictor)
        import torch

        inputs = torch.from_numpy(self.encode(rows))
        inputs = inputs.long() if self._encoding["kind"] == "tokens" else inputs
        device = next(self.load_into(module).parameters()).device
        with torch.no_grad():
            return torch.cat([module(part.to(device)).cpu() for part in inputs.split(batch)])

    def predict(self, module, rows):
        """The class or the targets of each row, by a PyTorch module of the trained shape."""
        return self.decode(self.outputs(module, rows).numpy())
