"""Reads a table or images through `orrery data predict --encode`, which is the reader of a training."""
import csv
import io
import json
import os
import re
import shutil
import subprocess
import tempfile
import warnings
from pathlib import Path

import numpy as np

REFUSED = 2
# Windows takes 32,767 characters in a command line.
PATH_CHARACTERS_MAX = 30_000


def _command():
    """The Orrery that holds this SDK, the one of the nearest project, or the one on the path. None without Node."""
    if (node := shutil.which("node")) is None:
        return None
    packages = list(Path(__file__).resolve().parents)[3:4]
    packages += [folder / "node_modules" / "orrery" for folder in (Path.cwd(), *Path.cwd().parents)]
    for launcher in (package / "bin" / "orrery.mjs" for package in packages):
        if launcher.is_file():
            return [node, str(launcher)]
    installed = shutil.which("orrery")
    return installed and [installed]


def _run(command, marks, paths):
    """Hands over a model file without tensors, as the real one may be large, or replaced since it was loaded."""
    header = json.dumps({"__metadata__": marks}).encode()
    with tempfile.TemporaryDirectory() as folder:
        model = Path(folder) / "model.safetensors"
        model.write_bytes(len(header).to_bytes(8, "little") + header)
        return subprocess.run(
            [*command, str(model), *map(os.path.abspath, paths)],
            stdin=subprocess.DEVNULL,
            capture_output=True,
            encoding="utf-8",
            errors="replace",
        )


def command_inputs(encoding, paths, decimal, missing, version=None, site=None, same_unit=()):
    """The unscaled inputs, with NaN in the rows that are skipped. None where no Orrery has this command."""
    if (command := _command()) is None:
        return None
    options = ["--encode", "--missing", missing, *(["--decimal", decimal] if decimal else [])]
    options += [] if site is None else [f"--site={site}"]
    options += [f"--same-unit={name}" for name in same_unit]
    marks = {"orrery.encoding": json.dumps(encoding), **({"orrery.version": version} if version else {})}
    ended = _run([*command, "data", "predict", *options], marks, paths)
    said = ended.stderr.strip()
    if ended.returncode == REFUSED and "unknown command" not in said:
        advice = ' (TrainedModel takes decimal="point" or "comma", and missing="skip")'
        has_remedy = "decimal mark" in said or "fill gaps" in said or "cannot take it" in said
        said = said.replace("orrery: ", "", 1).replace("with --site", "as TrainedModel(path, site=NAME)")
        said = re.sub(r'with --same-unit (".*") that', r"with TrainedModel(path, same_unit=[\1]) that", said)
        raise ValueError(said + (advice if has_remedy else ""))
    if ended.returncode != 0:
        if not encoding["columns"]:
            raise RuntimeError(f"orrery data predict failed: {said}")
        warnings.warn(f"Python reads {paths[0]} itself, because orrery data predict failed: {said}")
        return None

    for note in said.splitlines():
        warnings.warn(note)
    lines = csv.reader(io.StringIO(ended.stdout))
    width = len(next(lines)) - 1
    values = np.fromiter((float(field or "nan") for fields in lines for field in fields[1:]), dtype=np.float64)
    return values.reshape(-1, width)


def image_inputs(encoding, paths, missing):
    """The pixels of image files, or of all images in folders, in the model's size and colours."""
    longest = max(len(os.path.abspath(path)) for path in paths) + len(' ""')
    count = max(1, PATH_CHARACTERS_MAX // longest)
    parts = [command_inputs(encoding, paths[at : at + count], None, missing) for at in range(0, len(paths), count)]
    if parts[0] is None:
        raise ValueError("image files are read by Orrery, which needs Node: install both, or give an array of pixels")
    return np.concatenate(parts)
