"""Which calls of a client are computed again for another node id, at another time."""
import tempfile
import unittest
from pathlib import Path

from driver import SECOND, Host

PROJECT = """
[tool.flwr.app]
components = { serverapp = "app:server", clientapp = "app:client" }
config = { value = "" }
"""
APP = """
import datetime, gzip, logging, pickle, random, time
import flwr
from flwr.app import ConfigRecord, Message, RecordDict

server, client = flwr.serverapp.ServerApp(), flwr.clientapp.ClientApp()

@client.query()
def query(message, context):
    print("computed", flush=True)
    value = eval(compile(context.run_config["value"], __file__, "eval"))
    return Message(RecordDict({"value": ConfigRecord({"value": repr(value)})}), reply_to=message)
"""


class Calls(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.project, self.shared = Path(folder.name, "project"), tempfile.mkdtemp(dir=folder.name)
        self.project.mkdir()
        Path(self.project, "pyproject.toml").write_text(PROJECT)
        Path(self.project, "app.py").write_text(APP)
        self.log = tempfile.NamedTemporaryFile()
        self.addCleanup(self.log.close)
        self.start_host()

    def start_host(self) -> None:
        self.host = Host(self.project, stderr=self.log, ORRERY_SHARED_ANSWERS=self.shared)
        self.addCleanup(self.host.close)

    def ask(self, value: str, run: int, turn: str = "1") -> bytes:
        now_us = run * 100 * SECOND
        message = {"id": f"m{run}", "turn": turn, "type": "query", "group": "", "createdUs": now_us, "ttlUs": 10**12, "size": 0}
        head, body = self.host.call(
            "client", config={"value": value}, seed=0, nowUs=now_us, node=2 + run, partition=0, partitions=1, message=message
        )
        self.assertNotIn("error", head)
        return body


class Reuse(Calls):
    def test_only_what_a_client_reads_counts(self) -> None:
        for value, computations, answers in [
            ("random.random()", 1, 1),
            ("logging.warning('training')", 2, 1),
            ("gzip.compress(b'', mtime=None)", 5, 4),
            ("time.time() > 0", 4, 1),
            ("datetime.datetime.now()", 4, 4),
            ("context.node_id", 4, 4),
            ("message.metadata.dst_node_id", 4, 4),
            ("message.metadata.message_id", 4, 4),
            ("pickle.dumps(context)", 4, 4),
        ]:
            with self.subTest(value):
                before = Path(self.log.name).read_text().count("computed")
                self.assertEqual(len({self.ask(value, run) for run in range(4)}), answers)
                self.assertEqual(Path(self.log.name).read_text().count("computed") - before, computations)
        self.assertNotEqual(self.ask("random.random()", 0), self.ask("random.random()", 0, turn="2"))

    def test_hosts_share_calls_of_the_same_code_that_leave_no_file(self) -> None:
        own = "__import__('os').getpid()"
        values = [own, f"{own}, context.node_id > 0", f"{own}, open('../kept', 'w').close()"]
        first = [self.ask(value, 0) for value in values]
        self.start_host()
        self.assertEqual([self.ask(value, 1) in first for value in values], [True, False, False])

        Path(self.project, "app.py").write_text(f"{APP}# Changed.")
        self.start_host()
        self.assertNotIn(self.ask(own, 0), first)


class Tensors(Calls):
    def test_pickles_hold_no_address(self) -> None:
        tensors = "[__import__('torch').ones(2) for _ in range(9)]"
        self.assertEqual(self.ask(f"len(set(map(pickle.dumps, {tensors})))", 0), self.ask("1", 0))
        self.assertEqual(self.ask(f"sum(pickle.loads(pickle.dumps({tensors}))).tolist()", 0), self.ask("[9.0, 9.0]", 0))


if __name__ == "__main__":
    unittest.main()
