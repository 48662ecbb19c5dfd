"""Hunts a Flower project, or any scenario, from pytest or unittest: see `hunt`."""
import json
import os
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

__all__ = ["HuntFailed", "HuntNotRun", "hunt"]

EXPLAINED_FAILURES_MAX = 3
STOP_SECONDS = 10


class HuntFailed(AssertionError):
    """A hunt was not clean. The message explains its failures, and `result` is what `orrery hunt --json` printed."""

    result = None


class HuntNotRun(RuntimeError):
    """Orrery is missing, has refused the project or an argument, or has aborted a run."""


def hunt(project=".", *, runs=200, seed=1, nodes=None, config=None, settings=None, out=None):
    """Searches for a failure under faults, and raises `HuntFailed` with the explanation of `orrery why`.

    `project` is the folder of a Flower project, or a scenario file. `nodes` is the number of SuperNodes, and `config`
    overrides the run config. `settings` has further keys of the scenario, such as {"flower.ttl": "30s"}. Finds are
    written to `out`, or to hunts/NAME, and are tried first by the next hunt. The same arguments make the same runs.

    The project runs in the Python of the test, unless ORRERY_PYTHON names another. Returns the result of a clean hunt.
    """
    __tracebackhide__ = True
    project = Path(project).resolve()
    command = _find_orrery(project)

    overrides = {"nodes.supernode": nodes} if nodes is not None else {}
    overrides.update({f"flower.config.{key}": value for key, value in (config or {}).items()})
    overrides.update(settings or {})
    flags = ["--search=guided", "--first", "--again", "--jobs=1", f"--runs={runs}", f"--seed={seed}"]
    flags += [f"--set={key}={json.dumps(value)}" for key, value in overrides.items()]
    flags += [] if out is None else [f"--out={out}"]

    code, output, errors = _run([*command, "hunt", str(project), *flags, "--json", "--quiet"])
    result = _parse_result(output)
    if result.get("hunt") == "aborted" and "scenarios" in result:
        raise HuntNotRun(result["scenarios"][0]["aborted"])
    if "scenarios" not in result:
        raise HuntNotRun(errors.strip() or f"orrery ended with code {code}")
    if code == 0:
        return result

    failed = HuntFailed("\n".join([*_explain(command, result), errors]).strip())
    failed.result = result
    raise failed


def _find_orrery(project):
    """The command that starts Orrery. It never downloads a package, as npx would."""
    if os.environ.get("ORRERY_COMMAND"):
        return shlex.split(os.environ["ORRERY_COMMAND"])

    folders = [project, *project.parents, Path.cwd(), *Path.cwd().parents]
    packages = [folder / "node_modules" / "orrery" for folder in folders] + list(Path(__file__).resolve().parents)[3:4]
    for launcher in (package / "bin" / "orrery.mjs" for package in packages):
        if launcher.is_file():
            return ["node", str(launcher)]

    if shutil.which("orrery") is None:
        raise HuntNotRun("Orrery was not found: install it in the project with npm, or set ORRERY_COMMAND")
    return ["orrery"]


def _run(arguments):
    environment = {"ORRERY_PYTHON": sys.executable, **os.environ, "NO_COLOR": "1"}
    pipes = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
    try:
        process = subprocess.Popen(arguments, env=environment, encoding="utf-8", errors="replace", **pipes)
    except OSError as error:
        raise HuntNotRun(f"cannot start {arguments[0]}: {error.strerror}. Install Node, or set ORRERY_COMMAND") from None

    try:
        output, errors = process.communicate()
    except BaseException:
        # After Ctrl-C or a test's time-out, Orrery ends its own processes.
        process.terminate()
        process.communicate(timeout=STOP_SECONDS)
        raise
    return process.returncode, output, errors


def _parse_result(output):
    try:
        return json.loads(output)
    except ValueError:
        return {}


def _explain(command, result):
    (scenario,) = result["scenarios"]
    for failure in scenario["failures"][:EXPLAINED_FAILURES_MAX]:
        yield failure["message"].partition("\n")[0]
        code, output, _ = _run([*command, "why", failure["path"], "--quiet"])
        # The last line of `why` is for programs.
        yield from output.splitlines()[:-1] if code == 0 else failure["message"].splitlines()[1:]
        yield f"to run it again: {failure['replay']}"
        yield f"to make it smaller: {failure['shrink']}"

    yield from (f"a run was lost: {lost}" for lost in scenario["lost"])
    if not scenario["failures"]:
        yield from (f"never happened: {name}" for name in scenario["never"])
    yield f"The report of {result['runs']} runs is {Path(scenario['folder'], 'report.html')}."
