"""Starts and signals Flower's programs and scripts for real-flower.ts, which writes one order in JSON on each line.

Flower starts a Python for each message, whose imports take seconds. Here each program is a fork of this process, which
has imported Flower and the modules that orders have named. All programs are killed by the order `end`, and when the
input ends.
"""
import contextlib
import gc
import importlib
import importlib.metadata
import json
import os
import runpy
import signal
import sys
import traceback
from types import SimpleNamespace

from flwr.supercore.superexec.executor import subprocess_executor

PROGRAMS = {entry.name: entry.load() for entry in importlib.metadata.distribution("flwr").entry_points}


def run_script():
    sys.path[0] = os.path.dirname(sys.argv[0])
    runpy.run_path(sys.argv[0], run_name="__main__")


def run(command):
    """Runs a program to its end in a fork, and prints its exit code."""
    pid = os.fork()
    if pid != 0:
        print(f"{command[0]} exited with {os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])}")
        return

    if "numpy.random" in sys.modules:
        sys.modules["numpy.random"].seed()
    sys.argv = command
    try:
        PROGRAMS.get(command[0], run_script)()
        os._exit(0)
    except SystemExit as end:
        os._exit(1 if end.code else 0)
    finally:
        traceback.print_exc()
        os._exit(1)


def start(command, folder):
    """Starts a program in a process group of its own, and gives the group's id."""
    pid = os.fork()
    if pid != 0:
        os.setpgid(pid, pid)
        return pid

    try:
        os.setpgid(0, 0)
        os.chdir(folder)
        os.environ.update(HOME=os.path.dirname(folder), FLWR_HOME=folder)
        os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
        run(command)
    finally:
        os._exit(0)


def main():
    for name in ["flwr.serverapp.strategy", "flwr.supernode.main", "httpcore"]:
        importlib.import_module(name)
    subprocess_executor.subprocess = SimpleNamespace(Popen=lambda command, **_: run(command), DEVNULL=None)
    gc.freeze()

    folders = {}  # By process group. Leaders are reaped last, so that no other process can get a group's id.
    try:
        for order in map(json.loads, sys.stdin):
            if "command" in order:
                folders[start(order["command"], order["folder"])] = order["folder"]
            elif "imports" in order:
                for name in order["imports"]:
                    importlib.import_module(name)
                gc.freeze()
            elif "end" in order:
                end(folders)
                for stream in (sys.stdout, sys.stderr):
                    print("All programs have ended.", file=stream)
            else:
                send([group for group in folders if folders[group] == order["folder"]], order["signal"])
    finally:
        end(folders)


def end(folders):
    send(folders, "SIGKILL")
    for group in folders:
        os.waitpid(group, 0)
    folders.clear()


def send(groups, name):
    for group in groups:
        with contextlib.suppress(ProcessLookupError, PermissionError):
            os.killpg(group, signal.Signals[name])


main()
