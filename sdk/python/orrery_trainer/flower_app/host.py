"""Answers the simulator's calls, and checks that equal calls get equal answers.

- `open` imports the project and describes it.
- `server` resumes the ServerApp with `steps`, from the point `after`. A host that is not there answers `unknown`, and
  is then sent all steps, with the point that it must `expect` before the last one.
- `client` gives the ClientApp a message. For a simulation, it needs the snapshot that a call of `server` `provides`.
- `script` resumes a client script, as `server` does the ServerApp.
"""
import gc
import io
import math
import os
from pathlib import Path
from typing import TYPE_CHECKING

import flwr
from flwr.server.client_proxy import ClientProxy

from ..aborts import Abort
from .audit import watch_fit_results
from .grid import watch_strategy_waits
from .client import handle_message
from .hub import load_hub_data_once
from .libraries import number_keras_objects, number_torch_storages
from .patches import seed_hashes
from .problems import Problem
from .process import VirtualProcess
from .project import Project
from .results import watch_results
from .reuse import OTHER_TIME_US, Answer, Answers, watch_ids
from .rule_movement import watch_halts
from .server import ServerRun, digest
from .shared_answers import SharedAnswers
from .shortcuts import install_shortcuts

if TYPE_CHECKING:
    from .scripts.simulation import Snapshot

LIMIT_MS = 60_000
IMPORT_LIMIT_FACTOR = 3  # The first import of a large library is slow.
COLLECT_AFTER_OBJECTS = 2000
REMEMBERED_MAX = 50_000


def _unrepeatable(what: str) -> Problem:
    causes = "a file outside the project, the network, a process id, state in a library, or a set ordered by addresses"
    return Problem("unrepeatable", f"the Python code is not repeatable: {what}. Remove what it depends on, such as {causes}")


def _read_steps(request: dict, body: io.BytesIO) -> "list[dict]":
    for step in request["steps"]:
        for reply in step["replies"]:
            reply["data"] = body.read(reply["size"])
    return request["steps"]


def _read_disk(disk: dict, body: io.BytesIO) -> dict:
    return {**disk, "files": {path: None if size is None else body.read(size) for path, size in disk["files"]}}


class Host:
    def __init__(self, folder: str, toml: dict, scripts: "dict | None" = None):
        self._folder = os.path.relpath(folder)
        identity = [os.path.abspath(folder), scripts]
        if scripts:
            from .scripts.clients import ClientScripts, ScriptProject, Snapshots

            self.project = ScriptProject(Path(folder).resolve(), scripts)
            self._scripts, self._snapshots = ClientScripts(self.project), Snapshots()
        else:
            self.project = Project(Path(folder).resolve(), toml)
        self._disk: "dict | None" = None
        self._is_imported = False
        self._server: "ServerRun | None" = None
        self._steps: list[dict] = []
        self._runs = 0
        self._answers: dict[str, str] = {}
        self._reusable = Answers()
        self._shared = SharedAnswers(self.project, identity)
        self._clock_effects: dict[tuple, bool] = {}
        watch_ids()
        install_shortcuts()
        load_hub_data_once(self.project.workspace)
        number_keras_objects()
        number_torch_storages()
        watch_results()
        watch_fit_results()
        watch_strategy_waits()
        watch_halts()
        seed_hashes(ClientProxy)

    def answer(self, request: dict, body: bytes) -> Answer:
        head, parts = self._answer(request, body)
        ends_first_run = self._runs == 1 and ("end" in head or "exception" in head)
        return {**head, **self.project.workspace.check_real_files(is_forced=ends_first_run)}, parts

    def _answer(self, request: dict, body: bytes) -> Answer:
        limit_s = request.pop("limitMs", LIMIT_MS) / 1000
        config = self.project.configure(request["config"])
        if "count" in request:
            self.project.count, self.project.members = request["count"], request.pop("members", [])
        if not self._is_imported:
            self.project.check_imports(IMPORT_LIMIT_FACTOR * limit_s)
            self._is_imported = True
            gc.freeze()  # Later collections skip the libraries.
            gc.set_threshold(COLLECT_AFTER_OBJECTS)
            gc.enable()

        if request["call"] == "open":
            return self._describe(config), []
        probed_calls = self._server and self._server.client_calls
        if request["call"] == "client":
            snapshot = self._snapshots.get(request["snapshot"]) if "snapshot" in request else None
            answer = self._call_client(request, body, limit_s, snapshot)
            if probed_calls and "size" in answer[0]:
                probed_calls.note_message(request, body, snapshot, answer, limit_s)
            return answer
        try:
            if request["call"] == "script":
                answer = self._call_script(request, io.BytesIO(body), limit_s)
                if probed_calls and "size" in answer[0]:
                    probed_calls.note_script_step(request, answer, limit_s)
                return answer
            return self._call_server(request, config, io.BytesIO(body), limit_s)
        except (Problem, Abort):
            if request["call"] == "script":
                self._scripts.end(request["partition"])
            self._end_server()
            raise

    def _describe(self, config: dict) -> dict:
        project = self.project
        not_finite = {key: str(value) for key, value in config.items() if type(value) is float and not math.isfinite(value)}
        return {
            "name": project.name,
            "flwr": flwr.__version__,
            "config": {**config, **not_finite},
            "files": [os.path.normpath(os.path.join(self._folder, path)) for path in project.sources()],
            "warnings": project.warnings,
        }

    def _repeats_run(self) -> bool:
        """Runs 2, 16, 128 and so on of a hunt are computed twice. A single run is not."""
        return self._runs.bit_count() == 1 and self._runs.bit_length() % 3 == 2

    def _require_same(self, question: str, answer: str, what: str) -> None:
        if len(self._answers) >= REMEMBERED_MAX:
            self._answers.clear()
        if self._answers.setdefault(question, answer) != answer:
            raise _unrepeatable(what)

    def _call_client(self, request: dict, body: bytes, limit_s: float, snapshot: "Snapshot | None") -> Answer:
        what = f"the ClientApp gave two results for the same {request['message']['type']} message, state and seed"
        if "snapshot" in request:
            if snapshot is None:
                return {"lacks": request["snapshot"]}, []
            request["snapshot"] = snapshot.digest

        message = request["message"]
        # An answer is kept under the most general of three keys that covers all that the client has read.
        general = digest({**request, "nowUs": 0, "node": 0, "message": {**message, "createdUs": 0, "id": ""}}, body)
        with_ids = f"{general} {request['node']} {message['id']}"
        with_times = f"{with_ids} {request['nowUs']} {message['createdUs']}"
        known = self._reusable.find(general, with_ids, with_times) or self._shared.find(general, with_ids, with_times)
        is_checked = self._repeats_run() and self._shared.claim(f"check run {self._runs}")
        if known and not is_checked:
            return known

        def compute(delay_us: int = 0) -> "tuple[Answer, VirtualProcess]":
            times = {"nowUs": request["nowUs"] + delay_us, "message": {**message, "createdUs": message["createdUs"] + delay_us}}
            return handle_message(self.project, {**request, **times}, body, limit_s, snapshot)

        answer, process = compute()
        depends_on_time = process.has_seen_time
        if process.library_clocks and not depends_on_time:
            # Libraries read the clock for logs and progress bars. One trial at another time shows whether that is all.
            kind = (message["type"], frozenset(process.library_clocks), "error" in answer[0], answer[0]["stateSize"] > 0)
            if kind not in self._clock_effects:
                self._clock_effects[kind] = compute(OTHER_TIME_US)[0] != answer
            depends_on_time = self._clock_effects[kind]

        question = with_times if depends_on_time else with_ids if process.has_seen_ids else general
        self._require_same(question, digest(answer), what)
        if is_checked and digest(known) != digest(answer):
            self._require_same(question, digest(compute()[0]), what)
        self._reusable.keep(question, answer)
        self._shared.keep(question, answer)
        return answer

    def _call_script(self, request: dict, body: io.BytesIO, limit_s: float) -> Answer:
        partition, steps = request["partition"], _read_steps(request, body)
        files = body.read()
        point = request["after"] or digest(request["seed"], partition, request["count"], request["life"], files)
        question = digest(point, steps[0]["replies"])
        if len(steps) == 1 and not self._repeats_run() and (known := self._reusable.find(question)):
            return known
        if not request["after"]:
            self._scripts.restart(request, files, limit_s)
        elif not self._scripts.is_at(partition, point):
            return {"unknown": True}, []

        what = "the client script gave two results for the same messages and seed"
        for step in steps:
            if step is steps[-1] and request.get("expect", point) != point:
                raise _unrepeatable(what)
            question = digest(point, step["replies"])
            answer, depends_on_time = self._scripts.resume(partition, question, step, limit_s)
            point = answer[0]["at"]
            self._require_same(f"{question} {depends_on_time and step['nowUs']}", point, what)
            if not depends_on_time:
                self._reusable.keep(question, answer)
        return answer

    def _call_server(self, request: dict, config: dict, body: io.BytesIO, limit_s: float) -> Answer:
        steps = _read_steps(request, body)

        point = request["after"] or request.get("expect")
        if self._server is None or self._server.at != point:
            if request["after"]:
                return {"unknown": True}, []
            self._runs += 1
            self._disk = _read_disk(request["disk"], body) if "disk" in request else None
            self._start_server(config, request, steps[0]["nowUs"], steps[:-1], limit_s)
            if point and self._server.at != point:
                raise _unrepeatable("the ServerApp acted differently on the same replies and seed")

        head, parts = self._resume(steps[-1], limit_s)
        if "end" in head and self._repeats_run():
            self._start_server(config, request, self._steps[0]["nowUs"], self._steps, limit_s)
        return head, parts

    def _start_server(self, config: dict, request: dict, now_us: int, steps: "list[dict]", limit_s: float) -> None:
        self._end_server()
        self._server = ServerRun(self.project, config, request["seed"], now_us, request.get("audit"), self._disk)
        for step in steps:
            self._resume(step, limit_s)

    def _resume(self, step: dict, limit_s: float) -> Answer:
        if self._server.process.is_closed:
            raise _unrepeatable("the ServerApp ended earlier than before on the same replies and seed")
        if self._repeats_run():
            self._steps.append(step)

        question = digest(self._server.at, step)
        head, parts = self._server.resume(step, limit_s)
        where = f"before {head['wait']['place']}" if "wait" in head else "at its end or in the files that it wrote"
        self._require_same(question, head["at"], f"the ServerApp acted differently on the same replies and seed, {where}")
        if self._server.snapshot is not None:
            self._snapshots.add(head["at"], self._server.snapshot)
            head["provides"] = head["at"]
        return head, parts

    def _end_server(self) -> None:
        if self._server is not None:
            self._server.process.end()
        self._server, self._steps = None, []
