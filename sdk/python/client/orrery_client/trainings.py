"""Waits for a training of a network, and fetches its results."""

import hashlib
import os
import re
import time
from pathlib import Path
from typing import List, Union

from .api import ListedTraining, NodeClient
from .errors import BadAnswer, NoAnswer

_POLL_SECONDS = 0.5
_SILENCE_SECONDS_MAX = 300


def wait_for_training(node: NodeClient, number: int) -> ListedTraining:
    """Returns the training once it has finished, stopped or failed. The wait outlasts a restart of the node."""
    answered_at = -float("inf")
    while True:
        try:
            trainings = node.training_list()["trainings"]
        except NoAnswer:
            if time.monotonic() - answered_at > _SILENCE_SECONDS_MAX:
                raise
        else:
            if not 1 <= number <= len(trainings):
                raise ValueError(f"{node.address} knows no training {number}")
            if trainings[number - 1]["state"] in ("finished", "stopped", "failed"):
                return trainings[number - 1]
            answered_at = time.monotonic()
        time.sleep(_POLL_SECONDS)


def fetch_training(node: NodeClient, training: ListedTraining, folder: Union[str, Path]) -> List[Path]:
    """Writes the results into a folder, and returns their paths. Raises `FileExistsError` rather than replace a file."""
    if not all(re.fullmatch("[a-z0-9][a-z0-9.-]*", file["name"]) for file in training["files"]):
        raise BadAnswer(node.address)
    files = {Path(folder, file["name"]): file for file in training["files"]}
    for path, file in files.items():
        if os.path.lexists(path) and _sha256(path) != file["sha256"]:
            raise FileExistsError(f"{path} exists with other content, and stays as it is: name another folder")
    for path, file in files.items():
        if not path.exists():
            _download(node, training["number"], path, file["bytes"], file["sha256"])
    return list(files)


def _download(node: NodeClient, number: int, path: Path, size: int, sha256: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    draft = path.with_name(f"{path.name}.{sha256[:12]}.part")
    try:
        with draft.open("wb") as file:
            while file.tell() < size:
                if file.write(node.training_read(number=number, file=path.name, offset=file.tell())["content"]) == 0:
                    break
        if _sha256(draft) != sha256:
            raise BadAnswer(node.address)
        draft.rename(path)
    finally:
        draft.unlink(missing_ok=True)


def _sha256(path: Path) -> str:
    digest = hashlib.sha256()
    with path.open("rb") as file:
        while piece := file.read(1 << 20):
            digest.update(piece)
    return digest.hexdigest()
