"""Answers the simulator's calls, and checks that equal calls get equal answers.

- `open` imports the project and describes it.
- `server` resumes the ServerApp with `steps`, from the point `after`. A host that is not there answers `unknown`, and
  is then sent all steps, with the point that it must `expect` before the last one.
- `client` gives the ClientApp a message.
"""
import gc
import io
import math
import os
from collections import OrderedDict
from pathlib import Path

import flwr
from flwr.server.client_proxy import ClientProxy

from ..aborts import Abort
from .audit import watch_fit_results
from .client import handle_message
from .hub import load_hub_data_once
from .libraries import number_keras_objects
from .patches import seed_hashes
from .problems import Problem
from .project import Project
from .results import watch_results
from .server import ServerRun, digest
from .shortcuts import install_shortcuts

LIMIT_MS = 60_000
IMPORT_LIMIT_FACTOR = 3  # The first import of a large library is slow.
COLLECT_AFTER_OBJECTS = 2000
REMEMBERED_MAX = 50_000
REUSABLE_BYTES_MAX = 128 * 2**20

Answer = tuple[dict, list[bytes]]


def _unrepeatable(what: str) -> Problem:
    causes = "a file outside the project, the network, a process id, state in a library, or a set ordered by addresses"
    return Problem("unrepeatable", f"the Python code is not repeatable: {what}. Remove what it depends on, such as {causes}")


class Host:
    def __init__(self, folder: str, toml: dict):
        self._folder = os.path.relpath(folder)
        self.project = Project(Path(folder).resolve(), toml)
        self._is_imported = False
        self._server: "ServerRun | None" = None
        self._steps: list[dict] = []
        self._runs = 0
        self._answers: dict[str, str] = {}
        self._reusable: OrderedDict[str, Answer] = OrderedDict()
        self._reusable_bytes = 0
        install_shortcuts()
        load_hub_data_once(self.project.workspace)
        number_keras_objects()
        watch_results()
        watch_fit_results()
        seed_hashes(ClientProxy)

    def answer(self, request: dict, body: bytes) -> Answer:
        head, parts = self._answer(request, body)
        ends_first_run = self._runs == 1 and ("end" in head or "exception" in head)
        return {**head, **self.project.workspace.check_real_files(is_forced=ends_first_run)}, parts

    def _answer(self, request: dict, body: bytes) -> Answer:
        limit_s = request.pop("limitMs", LIMIT_MS) / 1000
        config = self.project.configure(request["config"])
        if not self._is_imported:
            self.project.check_imports(IMPORT_LIMIT_FACTOR * limit_s)
            self._is_imported = True
            gc.freeze()  # Later collections skip the libraries.
            gc.set_threshold(COLLECT_AFTER_OBJECTS)
            gc.enable()

        if request["call"] == "open":
            return self._describe(config), []
        if request["call"] == "client":
            return self._call_client(request, body, limit_s)
        try:
            return self._call_server(request, config, io.BytesIO(body), limit_s)
        except (Problem, Abort):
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

    def _call_client(self, request: dict, body: bytes, limit_s: float) -> Answer:
        what = f"the ClientApp gave two results for the same {request['message']['type']} message, state and seed"
        question = digest({**request, "nowUs": 0, "message": {**request["message"], "createdUs": 0}}, body)
        if question in self._reusable and not self._repeats_run():
            self._reusable.move_to_end(question)
            return self._reusable[question]

        for _ in range(2 if self._repeats_run() else 1):
            answer, depends_on_time = handle_message(self.project, request, body, limit_s)
            times = f"{request['nowUs']} {request['message']['createdUs']}" if depends_on_time else ""
            self._require_same(question + times, digest(answer), what)
        if not depends_on_time and question not in self._reusable:
            self._keep(question, answer)
        return answer

    def _keep(self, question: str, answer: Answer) -> None:
        """The runs of a hunt often give a node the same message at another time."""
        self._reusable[question] = answer
        self._reusable_bytes += sum(map(len, answer[1]))
        while self._reusable_bytes > REUSABLE_BYTES_MAX or len(self._reusable) > REMEMBERED_MAX:
            _, (_, parts) = self._reusable.popitem(last=False)
            self._reusable_bytes -= sum(map(len, parts))

    def _call_server(self, request: dict, config: dict, body: io.BytesIO, limit_s: float) -> Answer:
        steps = request["steps"]
        for step in steps:
            for reply in step["replies"]:
                reply["data"] = body.read(reply["size"])

        point = request["after"] or request.get("expect")
        if self._server is None or self._server.at != point:
            if request["after"]:
                return {"unknown": True}, []
            self._runs += 1
            self._start_server(config, request, steps[0]["nowUs"], steps[:-1], limit_s)
            if point and self._server.at != point:
                raise _unrepeatable("the ServerApp acted differently on the same replies and seed")

        head, parts = self._resume(steps[-1], limit_s)
        if "end" in head and self._repeats_run():
            self._start_server(config, request, self._steps[0]["nowUs"], self._steps, limit_s)
        return head, parts

    def _start_server(self, config: dict, request: dict, now_us: int, steps: "list[dict]", limit_s: float) -> None:
        self._end_server()
        self._server = ServerRun(self.project, config, request["seed"], now_us, request.get("audit"))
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
        return head, parts

    def _end_server(self) -> None:
        if self._server is not None:
            self._server.process.end()
        self._server, self._steps = None, []
