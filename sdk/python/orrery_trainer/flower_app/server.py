"""One run of a ServerApp, resumed step by step."""
import hashlib
import json
import math

from flwr.app import Context, RecordDict

from .audit import Audit
from .grid import VirtualGrid
from .problems import Problem, describe, place_of
from .process import VirtualProcess
from .project import LINK_NODE_ID, RUN_ID, Project, act_as, refuse_bad_setup
from .records import Blob
from .results import as_npz, average_metrics, is_finite, model_of, take_metrics
from .rule_movement import MovementWatch
from .saves import SaveLog, restore_files
from .traffic import Traffic

# After so many steps without news, a polling app is resumed less often, and catches up on its polls.
IDLE_STEPS_MIN = 10
# What it then does of its own accord is late by at most this share of the idle time.
IDLE_DELAY_SHARE = 1 / 8
# The replays of an audit repeat a run as far as its replies fit in here.
REPLAYED_BYTES_MAX = 2**30


def digest(*values: object) -> str:
    """A digest of JSON values, which may hold bytes."""
    text = json.dumps(values, sort_keys=True, default=lambda data: hashlib.sha256(data).hexdigest())
    return hashlib.sha256(text.encode()).hexdigest()[:32]


def _list_files(files: "dict[str, bytes | None]", blobs: "dict[Blob, int]") -> "list[dict]":
    return [
        {"path": path, "content": None if data is None else blobs.setdefault(Blob(data), len(blobs))}
        for path, data in files.items()
    ]


class ServerRun:
    """`at` is a digest of all that the app has been given and has answered."""

    def __init__(
        self, project: Project, config: dict, seed: object, now_us: int, audit: "dict | None" = None, disk: "dict | None" = None
    ):
        """A server that may be killed has a `disk`, with its `life` and the `files` that earlier ones have left."""
        self.at = digest(config, seed, *([audit] if audit else []))
        self.steps = 0
        self.snapshot = None  # What the clients of a simulation get with the last messages.
        self._workspace, self._saves = project.workspace, disk and SaveLog(project.workspace, disk["files"])
        if hasattr(project, "count"):
            self.at = digest(self.at, project.count, project.members)
        if disk:
            self.at = digest(self.at, disk, list(disk["files"]))
        life = f" life {disk['life']}" if disk and disk["life"] > 0 else ""
        self._grid = project.make_grid() or VirtualGrid()
        self._metric_counts: dict = {}
        self._model: dict[str, bytes] = {}
        self._idle_steps, self._idle_since_us = 0, now_us

        context = Context(RUN_ID, LINK_NODE_ID, {}, RecordDict(), dict(config))
        self.process = VirtualProcess(
            project.workspace, "ServerApp", f"{seed}{life}", now_us, lambda: project.run_server(self._grid, context)
        )
        if disk:
            self.process.activate()
            restore_files(project.workspace, disk["files"])

        self._start_again = lambda: ServerRun(project, config, seed, now_us, disk=disk)
        self._inputs: list[tuple[dict, float]] = []
        self._input_bytes = 0
        self._audit = audit and Audit(audit, project, config, self._replay, may_restart=bool(disk))
        self._movement = None if audit or life else MovementWatch()
        self._grid.traffic = self.process.traffic = self._audit.traffic if audit else self._movement
        self.client_calls = self._audit and self._audit.client_calls  # The host notes them for the probes.

    def resume(self, step: dict, limit_s: float) -> "tuple[dict, list[bytes]]":
        """Runs the app with the step's time, nodes and replies, until it waits or ends."""
        head, parts = self._advance(step, limit_s)
        if "end" in head:
            head.update(self._grid.patience.report())
        has_returned = "end" in head and "exception" not in head["end"]
        if self._movement and has_returned:
            head.update(self._movement.report())
        if self._audit:
            self._input_bytes += sum(len(reply["data"]) for reply in step["replies"])
            if self._audit.needs_replay and self._input_bytes <= REPLAYED_BYTES_MAX:
                self._inputs.append((step, limit_s))
            head.update(self._audit.report(has_returned, head["metrics"]))
        return head, parts

    def _replay(self, traffic: Traffic) -> None:
        """Gives a new run of the app the inputs of this one, which has ended."""
        run = self._start_again()
        run._grid.traffic = run.process.traffic = traffic
        try:
            for step, limit_s in self._inputs:
                if "end" in run._advance(step, limit_s)[0]:
                    break
        except Problem:
            pass  # The changed replies may have led the app astray. Its steps so far still count.
        finally:
            run.process.end()

    def _advance(self, step: dict, limit_s: float) -> "tuple[dict, list[bytes]]":
        has_news = bool(step["replies"]) or step["nodes"] != self._grid.nodes
        self._workspace.before_write = self._saves and self._saves.note_write
        try:
            self._run(step, limit_s)
        finally:
            self._workspace.before_write = None
        self.snapshot = self._grid.take_snapshot() if self._grid.pushed and hasattr(self._grid, "take_snapshot") else None
        self._idle_steps += 1
        if has_news or self._grid.pushed:
            self._idle_steps, self._idle_since_us = 0, step["nowUs"]

        blobs: dict[Blob, int] = {}
        holders, offsets = self.process.result_holders, self.process.round_offsets
        model = model_of(holders)
        head = {
            "pushed": [{**fields, "content": blobs.setdefault(blob, len(blobs))} for fields, blob in self._grid.pushed],
            "pulled": self._grid.pulled,
            "metrics": take_metrics(holders, self._metric_counts, offsets) if holders else average_metrics(self._grid.metrics),
            "finite": model == self._model or is_finite(model),
        }
        self._grid.pushed, self._grid.pulled, self._grid.metrics, self._model = [], [], [], model
        if self._saves and (saves := self._saves.take()):
            head["saves"] = [{**save, "files": _list_files(save["files"], blobs)} for save in saves]
        has_ended = self.process.main.is_done or self.process.thread_error is not None
        head.update({"end": self._end(blobs)} if has_ended else {"wait": self._wait()})

        self.steps += 1
        self.at = digest(self.at, step, head, [blob.data for blob in blobs])
        return {**head, "at": self.at, "contents": [blob.head() for blob in blobs]}, [blob.data for blob in blobs]

    def _run(self, step: dict, limit_s: float) -> None:
        process, grid = self.process, self._grid
        process.activate()
        act_as(LINK_NODE_ID)
        grid.now_us = step["nowUs"]
        if self.steps > 0:
            process.run(grid.now_us - 1, limit_s)  # The polls that were due before the news.

        grid.set_nodes(step["nodes"], process.threads)
        grid.unregistered = step.get("unregistered", [])
        grid.later = step.get("later")
        for reply in step["replies"]:
            grid.receive(reply)
        process.now_us = max(process.now_us, grid.now_us)
        process.run(grid.now_us, limit_s)
        if grid.problem:
            raise grid.problem

    def _wait(self) -> dict:
        threads, grid = self.process.threads, self._grid
        timer_us = min((thread.until_us for thread in threads if thread not in grid.awaited), default=math.inf)
        is_idle = self._idle_steps >= IDLE_STEPS_MIN
        if is_idle:
            timer_us = max(timer_us, grid.now_us + int((grid.now_us - self._idle_since_us) * IDLE_DELAY_SHARE))

        until_us = min([timer_us, *(thread.until_us for thread in grid.awaited)])
        return {
            **({"untilUs": until_us} if until_us < 2**53 else {}),
            "ids": [name for ids in grid.awaited.values() for name in ids if name not in grid.replies],
            "onChange": is_idle or len(grid.awaited) > 1 or any(thread.watches_nodes for thread in threads),
            "place": place_of(self.process.main.frames()),
        }

    def _end(self, blobs: "dict[Blob, int]") -> dict:
        error, end = self.process.thread_error or self.process.error, {}
        refuse_bad_setup(error)
        if error is not None and not (isinstance(error, SystemExit) and not error.code):
            end["exception"] = describe(error)
        elif self._grid.traffic:
            self._grid.traffic.note_result(self._model)

        files = {path: data for path, data in self.process.end().items() if data is not None}
        if self._model:
            files.setdefault("final_arrays.npz", as_npz(self._model))
        end["files"] = _list_files(files, blobs)
        return end
