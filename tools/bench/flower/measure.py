"""Runs a command, and prints the processor time and peak memory of all its processes with its output, as JSON. Linux only.

Memory is the sum of proportional set sizes, so pages that processes share count once. The files in shared memory
through which Orrery calls a trainer are added, so the one that a trainer maps counts twice.
"""
import contextlib
import ctypes
import json
import os
import resource
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

PR_SET_CHILD_SUBREAPER = 36
SECONDS_BETWEEN_SAMPLES = 0.25


def read(pid: int, name: str) -> str:
    try:
        return Path(f"/proc/{pid}/{name}").read_text()
    except (FileNotFoundError, ProcessLookupError, PermissionError):
        return ""


def descendants() -> dict[int, float]:
    """The processor seconds of each process below this one."""
    stats = {int(pid): read(int(pid), "stat").rpartition(")")[2].split() for pid in os.listdir("/proc") if pid.isdigit()}
    found = [os.getpid()]
    for parent in found:
        found.extend(pid for pid, stat in stats.items() if stat and int(stat[1]) == parent)
    return {pid: (int(stats[pid][11]) + int(stats[pid][12])) / os.sysconf("SC_CLK_TCK") for pid in found[1:]}


def memory_of(pid: int) -> int:
    lines = (read(pid, "smaps_rollup") or read(pid, "smaps")).splitlines()
    return 1024 * sum(int(line.split()[1]) for line in lines if line.startswith("Pss:"))


def shared_files_of(pid: int) -> int:
    size = 0
    with contextlib.suppress(OSError):
        for file in Path(f"/proc/{pid}/fd").iterdir() if "orrery.mjs" in read(pid, "cmdline") else ():
            if os.readlink(file).startswith("/dev/shm/orrery-"):
                size += file.stat().st_size
    return size


def main() -> None:
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    if len(subprocess.check_output(["ip", "-o", "link", "show", "up"]).splitlines()) != 1:
        sys.exit("measure.py needs a network namespace with loopback only: start it with unshare --net")
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)  # Orphans stay below this process.
    seconds: dict[int, float] = {}
    peak = 0
    with tempfile.TemporaryFile("w+") as output:
        child = subprocess.Popen(sys.argv[1:], stdout=output)
        while child.poll() is None:
            began = time.process_time()
            alive = descendants()
            seconds.update(alive)
            peak = max(peak, sum(memory_of(pid) + shared_files_of(pid) for pid in alive))
            # Counting gigabytes of pages is slow, and must not crowd out the command.
            time.sleep(max(SECONDS_BETWEEN_SAMPLES, 5 * (time.process_time() - began)))
        left = descendants()
        seconds.update(left)
        for pid in left:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        # Both are lower bounds: the kernel omits processes that were not waited for, and samples omit the last moment of each.
        usage = resource.getrusage(resource.RUSAGE_CHILDREN)
        total = max(usage.ru_utime + usage.ru_stime, sum(seconds.values()))
        output.seek(0)
        print(json.dumps({"seconds": total, "bytes": peak, "processes": len(seconds), "output": output.read()}))
    sys.exit(child.returncode)


main()
