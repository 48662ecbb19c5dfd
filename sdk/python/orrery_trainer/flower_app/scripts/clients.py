"""The processes of client scripts, and the snapshots of simulations, that the host keeps between calls."""
from collections import OrderedDict

from ..records import decode
from ..server import digest
from .project import ScriptProject
from .simulation import Snapshot
from .stream_client import ClientScript

SNAPSHOTS_MAX = 1000
SNAPSHOT_BYTES_MAX = 512 * 2**20


class ClientScripts:
    """One process for each partition. One that is at another point is started again, and given all its steps."""

    def __init__(self, project: ScriptProject):
        self._project = project
        self._alive: dict[int, ClientScript] = {}

    def is_at(self, partition: int, point: str) -> bool:
        return partition in self._alive and self._alive[partition].at == point

    def restart(self, request: dict, files: bytes, limit_s: float) -> None:
        partition = request["partition"]
        self.end(partition)
        seed = f"{request['seed']} client {partition} {request['life']}"
        client = self._alive[partition] = self._project.make_client(partition, seed, request["steps"][0]["nowUs"])
        client.start(decode(files)[1], limit_s)

    def resume(self, partition: int, question: str, step: dict, limit_s: float) -> "tuple[tuple[dict, list], bool]":
        """Gives the answer, and whether it may depend on the time."""
        client = self._alive[partition]
        head, parts = client.resume(step["replies"][0], step["nowUs"], limit_s)
        # What libraries read from the clock ends in logs.
        has_seen_time = client.process.has_seen_time or bool(client.process.library_clocks and head["stateSize"])
        client.at = digest(question, has_seen_time and step["nowUs"], head, parts)
        return ({**head, "at": client.at}, parts), has_seen_time

    def end(self, partition: int) -> None:
        if partition in self._alive:
            self._alive.pop(partition).process.end()


class Snapshots(OrderedDict[str, Snapshot]):
    """By the point at which the server pushed its messages. The oldest are dropped first."""

    def add(self, point: str, snapshot: Snapshot) -> None:
        self[point] = next((one for one in self.values() if one.digest == snapshot.digest), snapshot)
        self.move_to_end(point)
        while len(self) > SNAPSHOTS_MAX or (len(self) > 2 and self._count_bytes() > SNAPSHOT_BYTES_MAX):
            self.popitem(last=False)

    def _count_bytes(self) -> int:
        sizes = {id(data): len(data or b"") for one in self.values() for data in (one.app, *one.files.values())}
        return sum(sizes.values())
