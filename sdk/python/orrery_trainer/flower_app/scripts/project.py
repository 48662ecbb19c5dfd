"""A project of scripts: how its server and its clients start, and how many clients it needs."""
import contextlib
import functools
import math
import os
import re
import sys
import traceback
from pathlib import Path
from typing import Iterator

from flwr.app import Context

from ..grid import VirtualGrid
from ..problems import Problem, describe, portable
from ..process import VirtualProcess, import_from
from ..project import LINK_NODE_ID, Project, act_as, refuse_bad_setup
from ..scheduler import local
from ..workspace import Workspace
from .command import fill_in
from .execution import redirect_flower, run_processes_as_threads, run_script
from .guess import HOW_TO_STATE
from .pins import find_old_pin
from .simulation import SimulationGrid, import_pickler, require_nodes
from .sources import read_texts
from .stream_client import ClientScript
from .stream_server import make_server, start_server

LAUNCH_US = 600_000_000  # A script has started all its clients by then.
WRAPPERS_MAX = 8
PRINTED_LINES_MAX = 8
PRINTED_CHARACTERS_MAX = 4000
_MINIMUMS = ("min_available_clients", "min_fit_clients", "min_evaluate_clients", "num_sampled_clients")


def _count_awaited(strategy: object) -> int:
    """How many clients a strategy waits for, or one that it wraps."""
    counts = []
    for _ in range(WRAPPERS_MAX):
        counts += [getattr(strategy, name, None) for name in _MINIMUMS]
        strategy = getattr(strategy, "strategy", None)
    return max((count for count in counts if isinstance(count, int)), default=2)


def _find_usage_error(error: BaseException) -> "str | None":
    """argparse exits with a number, and has the reason only in its frames."""
    frames = [frame for frame, _ in traceback.walk_tb(error.__traceback__) if frame.f_globals.get("__name__") == "argparse"]
    return next((frame.f_locals.get("message") for frame in frames if frame.f_code.co_name == "error"), None)


@contextlib.contextmanager
def _noting_prints() -> Iterator[list[str]]:
    """Gives a list that afterwards has the last lines that were printed or logged, under a heading, or none."""
    stream, text, lines = sys.stderr, "", []  # `sys.stdout` is the same stream.

    def write(part: str) -> int:
        nonlocal text
        written = type(stream).write(stream, part)
        text = (text + part)[-PRINTED_CHARACTERS_MAX:]
        return written

    stream.write = write
    try:
        yield lines
    finally:
        del stream.write
    if printed := [f"  {portable(line)}" for line in text.splitlines() if line.strip()]:
        lines += ["The script had printed:", *printed[-PRINTED_LINES_MAX:]]


class ScriptProject(Project):
    """`scripts` has the commands. Each call sets the `count` of nodes, and for a simulation the ids of its `members`."""

    def __init__(self, folder: Path, scripts: dict):
        self.name, self.scripts, self._defaults = folder.name, scripts, {}
        self.count, self.members = 2, []
        texts = read_texts(folder)
        self._pin = find_old_pin(texts)
        self._config_files = [str(path) for path in texts if path.suffix in (".yaml", ".yml") and "conf" in str(path)]
        self.warnings = [str(self._pin)] if self._pin else []
        self.workspace = Workspace(folder)
        self.workspace.protect_neighbours(repr(scripts))
        import_from(self.workspace.root)
        redirect_flower()

        self._starts_all = scripts.get("clients") == [scripts.get("server")]  # One command starts server and clients.
        self._launched = 0  # How many clients the one command of all clients starts.
        if "clients" in scripts:
            run_processes_as_threads()

    def sources(self) -> list[str]:
        return [*super().sources(), *self._config_files]

    def make_grid(self) -> "VirtualGrid | None":
        if "simulation" not in self.scripts:
            return None
        return SimulationGrid(self.workspace, self.members, bool(self._pin and self._pin.version < (1, 10)))

    def run_server(self, grid: VirtualGrid, _: Context) -> None:
        histories = []

        def serve(**options: object) -> object:
            histories.append(start_server(grid, **options))
            return histories[-1]

        self._run_main(
            start_server=serve,
            start_client=lambda **_: local.thread.wait(lambda: bool(histories)),
            start_simulation=functools.partial(SimulationGrid.start_simulation, grid),
            run_simulation=functools.partial(SimulationGrid.run_simulation, grid),
        )

    def make_client(self, index: int, seed: str, now_us: int) -> ClientScript:
        rank = index % self._launched if self._launched > 1 or self._starts_all else None
        return ClientScript(self.workspace, self._client_command(index), rank, seed, now_us)

    def _client_command(self, index: int) -> str:
        commands = self.scripts["clients"]
        return fill_in(commands[index % len(commands)], index, self.count)

    def _main_command(self) -> str:
        return fill_in(self.scripts.get("simulation") or self.scripts["server"], 0, self.count)

    def _run_main(self, **starters: object) -> None:
        if "simulation" in self.scripts:
            names = ["start_simulation", "run_simulation"]
        else:
            names = ["start_server", "start_client"] if self._starts_all else ["start_server"]
        run_script(self._main_command(), {name: starters[name] for name in names})

    def check_imports(self, limit_s: float) -> None:
        """Runs each script up to its call of Flower, which loads its libraries."""
        wanted = self.count_clients(limit_s)
        if "simulation" in self.scripts:
            require_nodes(wanted, self.count)
            import_pickler()
            return
        if wanted > max(self.count, 2):
            self.warnings.append(f"the scripts expect {wanted} clients: add --set nodes.supernode={wanted}")
        for index in sorted({*range(min(self.count, len(self.scripts["clients"]))), self.count - 1}):
            self._try_client(index, limit_s)

    def count_clients(self, limit_s: float) -> int:
        """How many clients the scripts simulate, start or wait for."""
        counts = []

        def stop(count: int) -> None:
            counts.append(int(count))
            process.horizon_us = process.now_us
            local.thread.wait()

        process = VirtualProcess(self.workspace, "script", "", 0, lambda: self._run_main(
            start_server=lambda **options: stop(_count_awaited(make_server(options)[0].strategy)),
            start_client=lambda **_: local.thread.wait(),
            start_simulation=lambda **options: stop(options.get("num_clients") or 1),
            run_simulation=lambda server_app, client_app, num_supernodes, *_, **__: stop(num_supernodes),
        ))
        with self._trying(process, self._main_command()) as reached:
            act_as(LINK_NODE_ID)
            process.run(math.inf, limit_s)
            reached += counts
        if "simulation" in self.scripts:
            return counts[0]

        if len(self.scripts["clients"]) == 1 and self._client_command(0) == self._client_command(1):
            # No call of `start_client` has the rank -1, so all of them wait, and can be counted.
            launcher = ClientScript(self.workspace, self._client_command(0), -1, "", 0)
            with self._trying(launcher.process, self._client_command(0)) as reached:
                launcher.process.run(LAUNCH_US, limit_s)
                reached += launcher.callers
            self._launched = len(reached)
        return max(self._launched, counts[0], 2)

    def choose_first_id(self, limit_s: float) -> None:
        """Counts the clients from 1 if a guessed command fails with the id 0, and works with 1."""
        commands = self.scripts.get("clients", [])
        if not any("{index}" in command for command in commands):
            return
        for placeholder in ("{index}", "{number}"):
            self.scripts["clients"] = [command.replace("{index}", placeholder) for command in commands]
            with contextlib.suppress(Problem):
                return self._try_client(0, limit_s)
        self.scripts["clients"] = commands

    def _try_client(self, index: int, limit_s: float) -> None:
        client = self.make_client(index, "", 0)
        with self._trying(client.process, self._client_command(index)) as reached:
            reached += [index] if client.start({}, limit_s) else []

    @contextlib.contextmanager
    def _trying(self, process: VirtualProcess, command: str) -> Iterator[list]:
        """Ends the process afterwards. Refuses the project unless something was put into the list."""
        reached: list = []
        os.environ["HYDRA_FULL_ERROR"] = "1"  # Otherwise Hydra turns an exception into an exit code.
        try:
            with _noting_prints() as printed:
                process.activate()
                yield reached
            error = process.error or process.thread_error
        finally:
            process.end()
        if reached:
            return

        if not (self._pin and str(getattr(error, "name", "")).startswith("flwr.")):
            refuse_bad_setup(error)
        usual_remedy = f"Does it lack data or arguments? {HOW_TO_STATE}"
        if error is None:
            raise Problem("setup", f'"{command}" ended without starting Flower. {usual_remedy}', printed)
        found = describe(error)
        cause = f'"{command}" raised {found["type"]} at {found["place"]}: {_find_usage_error(error) or found["message"]}'
        is_outdated = self._pin and re.search(r"\bflwr\b|\bfl\.", "\n".join(found["traceback"][-3:]))
        remedy = f"{self._pin}, and adapt that line" if is_outdated else usual_remedy
        raise Problem("setup", f"{cause}. {remedy}", [*found["traceback"], *printed])
