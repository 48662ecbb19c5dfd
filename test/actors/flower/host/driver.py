"""Calls a Flower host as the simulator does, over a link without faults on which a reply takes a second."""
import json
import math
import os
import subprocess
import sys
from pathlib import Path
from types import SimpleNamespace

SDK = Path(__file__).resolve().parents[4] / "sdk" / "python"
SECOND = 1_000_000


class Refused(Exception):
    """The host has answered with a problem."""


class Host:
    def __init__(self, folder, path="", stderr=subprocess.DEVNULL, **variables):
        env = {**os.environ, **variables, "PYTHONHASHSEED": "0", "PYTHONDONTWRITEBYTECODE": "1"}
        env["PYTHONPATH"] = os.pathsep.join(filter(None, [path, str(SDK), env.get("PYTHONPATH")]))
        command = [sys.executable, "-m", "orrery_trainer.flower_app"]
        self.child = subprocess.Popen(
            command, cwd=folder, env=env, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=stderr
        )
        assert self.child.stdout.readline() and self.child.stdout.readline()

    def close(self):
        self.child.communicate()

    def call(self, call, body=b"", **fields):
        head = {"config": {}, **fields, "call": call, "id": 1, "bytes": len(body), "shared": False}
        self.child.stdin.write(json.dumps(head).encode() + b"\n" + body)
        self.child.stdin.flush()
        head = json.loads(self.child.stdout.readline())
        if "abort" in head:
            raise Refused(f"aborted {head['abort']}: {head['error']}")
        if "problem" in head:
            raise Refused(f"{head['kind']}: {head['problem']}")
        return head, self.child.stdout.read(head["bytes"])

    def run(self, seed=0, online_s=0, **common):
        """A run with four nodes, which come online at a given time."""
        run = SimpleNamespace(steps=[], bodies=[], answers=[], clients=[])
        now, at, states, under_way = 0, "", {}, []
        while True:
            due, under_way = [one for one in under_way if one[0] <= now], [one for one in under_way if one[0] > now]
            nodes = [2, 3, 4, 5] if now >= online_s * SECOND else []
            run.steps.append({"nowUs": now, "nodes": nodes, "replies": [one[1] for one in due]})
            run.bodies.append(b"".join(one[2] for one in due))
            head, body = self.call("server", run.bodies[-1], seed=seed, after=at, steps=run.steps[-1:], **common)
            run.answers.append(head)
            at, contents = head["at"], []
            for content in head["contents"]:
                contents, body = [*contents, body[: content["size"]]], body[content["size"] :]
            if "end" in head:
                run.end, run.files = head["end"], {one["path"]: contents[one["content"]] for one in head["end"]["files"]}
                return run

            for pushed in head["pushed"]:
                node, content = pushed["node"], contents[pushed["content"]]
                answer, body = self.call(
                    "client", content + states.get(node, b""), seed=seed, nowUs=now, node=node, partition=node - 2,
                    partitions=4, message={**pushed, "createdUs": now, "size": len(content)}, **common,
                )
                run.clients.append(answer)
                states[node] = body[answer["size"] :]
                reply = {"to": pushed["id"], **{key: answer[key] for key in ("size", "error") if key in answer}}
                under_way.append((now + SECOND + answer["sleptUs"], reply, body[: answer["size"]]))

            changes = [one[0] for one in under_way] + ([] if nodes else [online_s * SECOND])
            now = min([head["wait"].get("untilUs", math.inf), *changes])
            assert now < math.inf, head["wait"]
