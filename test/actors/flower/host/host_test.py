"""The Flower host, through its calls."""
import io
import json
import os
import shutil
import tempfile
import time
import unittest
from pathlib import Path

import numpy as np
from driver import Host, Refused

CASES = Path(__file__).with_name("cases")


def place_of(text):
    lines = (CASES / "apps.py").read_text().splitlines()
    return f"apps.py:{next(number for number, line in enumerate(lines, 1) if text in line)}"


class InProject(unittest.TestCase):
    libraries = ""

    @classmethod
    def setUpClass(cls):
        top = Path(tempfile.mkdtemp())
        cls.addClassCleanup(shutil.rmtree, top)
        cls.folder = shutil.copytree(CASES, top / "my app")
        cls.outside = ("../neighbour.txt", "../models/best.pt", "../models/earlier/first.pt", "../small/last.pt")
        (cls.folder / "linked-small").symlink_to("../small")
        (cls.folder / "linked").symlink_to("../models")
        for path in ("notes.txt", "model.pt", "hunts/ledger.sqlite", *cls.outside):
            (cls.folder / path).parent.mkdir(exist_ok=True)
            (cls.folder / path).write_text("old")
        with open(top / "models/large.bin", "wb") as file:
            file.truncate(2**27)  # The folder is too large to be copied.
        cls.host = cls.start(path=cls.libraries)

    @classmethod
    def start(cls, **options):
        host = Host(cls.folder, **options)
        cls.addClassCleanup(host.close)
        return host

    def run_case(self, server, client="count", **options):
        return self.host.run(config={"server": server, "client": client}, **options)

    def result(self, *case, **options):
        run = self.run_case(*case, **options)
        self.assertIsNone(run.end.get("exception"))
        return json.loads(run.files["result.json"])

    def check_outside_is_unchanged(self):
        self.assertEqual({(self.folder / path).read_bytes() for path in self.outside}, {b"old"})

    def check_draws(self, server, client):
        first = self.result(server, client)
        self.assertEqual(self.result(server, client), first)
        self.assertEqual(self.result(server, "count")[-1], first[-1])
        values = sum(first + self.result(server, client, seed=1), [])
        self.assertEqual(len(set(values)), len(values))


class Apps(InProject):
    libraries = str(CASES.with_name("stub-packages"))

    def test_overrides_keep_floats_and_must_be_known(self):
        head, _ = self.host.call("open", config={"optimizer": {"rate": 1}})
        self.assertEqual(repr(head["config"]["optimizer.rate"]), "1.0")
        with self.assertRaisesRegex(Refused, 'has no "rounds".*optimizer.rate'):
            self.host.call("open", config={"rounds": 1})

    def test_metrics_and_model(self):
        run = self.run_case("average", "1.5")
        rows = [(row["source"], row["round"], row["values"]) for head in run.answers for row in head["metrics"]]
        self.assertEqual(rows[-2:], [("train", 2, {"part": 1.5}), ("central", 2, {"first": 3})])
        self.assertEqual(len(rows), 5)
        self.assertEqual(list(np.load(io.BytesIO(run.files["final_arrays.npz"]))["0"]), [3, 3])
        self.assertTrue(all(head["finite"] for head in run.answers + run.clients))

        run = self.run_case("average", "nan")
        self.assertFalse(run.answers[1]["finite"] or run.clients[0]["finite"])

    def test_an_app_without_a_strategy_gets_the_means_of_its_clients(self):
        rows = self.run_case("train_once", "1").answers[-1]["metrics"]
        self.assertEqual(rows, [{"source": "client", "values": {"num-examples": 1, "part": 0.5}}])

    def test_globals_and_files_reach_no_other_node_run_or_user(self):
        before = {path: path.read_bytes() for path in self.folder.glob("*.*")}
        for _ in range(2):
            self.assertEqual(self.run_case("write").files, {
                "lifespan.txt": b"left",
                "model.pt": b"new\n",
                "output/log.txt": b'[[1, 1, "old+"]]\n[[1, 2, "old++"], [1, 1, "old+"]]\n',
                "result.json": b'[1, false, "old"]',
            })
        self.assertEqual({path: path.read_bytes() for path in self.folder.glob("*.*")}, before)

    def test_writes_through_links_stay_in_the_copy(self):
        self.assertEqual(self.result("ask_again", "write_through_links"), ["old+", "old++", "old+"])
        self.assertEqual(self.run_case("write_through_links").files["linked/best.pt"], b"old+")
        self.check_outside_is_unchanged()

    def test_compiled_writers_and_subprocesses_stay_in_the_copy(self):
        files = self.run_case("write_natively").files
        for path in ("linked-small/last.pt", "linked/best.pt", "linked/earlier/first.pt"):
            self.assertEqual(files[path], b"new\n")
        self.check_outside_is_unchanged()

    def test_hub_data_is_loaded_once_and_leaves_no_trace_in_the_node_that_loads_it(self):
        first = self.result("ask_again", "load_from_hub")
        self.assertEqual([one[:2] for one in first], [[["load 1", "own"], False]] * 3)
        self.assertEqual(self.result("ask_again", "load_from_hub"), first)

    def test_local_data_is_loaded_each_time(self):
        self.assertEqual(self.result("load_local_data"), [True, True])

    def test_missing_local_data_is_a_finding(self):
        self.assertEqual(self.run_case("load_lost_folder").end["exception"]["type"], "FileNotFoundError")

    def test_a_failed_download_is_no_finding_and_can_be_caught(self):
        for name, text in (("load_absent", "return load_dataset"), ("fetch_absent", "absent:rows")):
            for case in ((name,), ("ask", name)):
                with self.assertRaisesRegex(Refused, f"setup.*real network failed at {place_of(text)}"):
                    self.run_case(*case)
        self.assertEqual(self.result("fall_back"), "load 1 failed")

    def test_a_slow_download_is_not_called_a_loop(self):
        with self.assertRaisesRegex(Refused, "It was loading a data set"):
            self.run_case("load_slowly", limitMs=1000)

    def test_tensorflow_is_seeded(self):
        self.check_draws("draw_tensorflow_around", "draw_tensorflow")

    def test_a_saved_keras_model_has_no_addresses(self):
        self.assertEqual(self.result("ask", "serialize_layers"), [[1, 2, 1]] * 2)

    def test_each_process_has_its_own_environment(self):
        self.assertEqual(self.result("set_variable_around", "set_variable"), ["+", "+", "+", "++"])

    def test_the_copy_has_downloads_but_no_files_of_nodes_or_hunts(self):
        self.assertEqual(self.result("ask_again", "download_and_log"), ["+", "++", "+"])
        self.assertEqual({"data", "own.txt", "hunts"} & set(self.result("list_files")), {"data"})

    def test_an_exception_in_another_thread_is_reported(self):
        for head in (self.run_case("fail_in_thread").end, self.run_case("ask", "fail_in_thread").clients[0]):
            self.assertEqual(head["exception"]["place"], place_of("absent.csv"))

    def test_an_open_file_is_flushed_and_does_not_name_the_copy(self):
        self.assertEqual(self.run_case("leave_log_open").files["open.txt"], b"./model.pt\n")

    def test_libraries_keep_real_threads_and_processes(self):
        self.assertEqual(self.result("ask", "use_real_workers"), [[1, 2], [1, 2]])

    def test_an_idle_pool_does_not_keep_an_app_from_ending(self):
        self.assertEqual([self.result("leave_pool_open"), *self.result("ask", "leave_pool_open")], ["left"] * 3)

    def test_draws_depend_on_seed_and_node_alone(self):
        self.check_draws("draw_around", "draw")

    def test_time_is_virtual(self):
        self.assertEqual(self.result("sleep"), [3600, "2026-01-01 01:00"])
        self.assertEqual(self.result("ask", "sleep")[0], [3600, "2026-01-01 01:00"])
        # The link of Flower 1.47 takes replies after their messages have expired, and reports no unknown id.
        late = [[[3600, "2026-01-01 01:00"]] * 2, []] if self.result("has_silent_link") else [[3, 3], [3]]
        self.assertEqual(self.result("give_up", "sleep"), [[], *late])

    def test_a_reply_that_depends_on_the_time_is_not_reused(self):
        for way in ("clock", "field", "text"):
            self.assertEqual(len({self.result("ask_time", way, online_s=start) for start in range(3)}), 3)

    def test_idle_polls_cost_few_calls(self):
        run = self.run_case("poll", online_s=3600)
        self.assertEqual(run.files["result.json"], b"3600")
        self.assertLess(len(run.steps), 70)
        self.assertLess(len(self.run_case("average", "1", online_s=3600).steps), 7)
        self.assertEqual(self.result("poll_without_sleep", online_s=60), 4)

    def test_threads_wait_in_virtual_time_and_repeat(self):
        results = [self.result("use_threads", seed=seed % 3) for seed in range(6)]
        self.assertEqual(results[0][1:], [4, "timer", 60])
        self.assertEqual(results[:3], results[3:])
        self.assertGreater(len(set(map(str, results))), 1)

    def test_a_history_is_replayed_and_checked(self):
        run = self.run_case("use_threads")
        common = {"seed": 0, "config": {"server": "use_threads"}}
        head, _ = self.host.call("server", run.bodies[2], after=run.answers[1]["at"], steps=run.steps[2:3], **common)
        self.assertTrue(head["unknown"])

        common.update(body=b"".join(run.bodies[:3]), after="", steps=run.steps[:3])
        self.assertEqual(self.host.call("server", expect=run.answers[1]["at"], **common)[0], run.answers[2])
        with self.assertRaisesRegex(Refused, "unrepeatable"):
            self.host.call("server", expect="other", **common)

    def test_exceptions_have_a_place_and_no_path_of_this_machine(self):
        for found in (self.run_case("fail").end["exception"], self.run_case("ask", "fail").clients[0]["exception"]):
            self.assertEqual((found["type"], found["place"]), ("FileNotFoundError", place_of("absent.csv")))
            self.assertNotRegex("\n".join(found["traceback"]), """["']/|orrery""")

    def test_problems_name_their_line_and_leave_the_host_usable(self):
        for name, text, kind in (("spin", "while True", "endless"), ("import_absent", "import absent", "setup")):
            for case in ((name,), ("ask", name)):
                with self.assertRaisesRegex(Refused, f"{kind}.*{place_of(text)}"):
                    self.run_case(*case, limitMs=500 if name == "spin" else 60_000)
        self.assertEqual(self.result("ask")[0], [1, 1, "old+"])


class Starts(InProject):
    def test_unrepeatable_code_is_found_although_no_run_comes_twice(self):
        for case, app in ((("leak",), "ServerApp"), (("ask", "leak"), "ClientApp")):
            with self.assertRaisesRegex(Refused, f"unrepeatable.*{app}"):
                for seed in range(16):
                    self.run_case(*case, seed=seed)

    def change(self, name, text):
        path = self.folder / name
        self.addCleanup(path.write_text, path.read_text())
        path.write_text(text)

    def test_bad_projects(self):
        host, toml = self.start(), (CASES / "pyproject.toml").read_text()
        self.change("apps.py", "x = 1\ndef broken(:\n")
        for text, message in (
            ("[tool", "not valid TOML"),
            ("tool = 1", "not a table"),
            ("", "names no serverapp"),
            (toml + "sizes = [1]", '"sizes" is a list'),
            (toml, "SyntaxError at apps.py:2"),
        ):
            self.change("pyproject.toml", text)
            with self.assertRaisesRegex(Refused, message):
                host.call("open")

    def test_an_old_flwr(self):
        metadata = self.folder.parent / "old" / "flwr-1.9.0.dist-info" / "METADATA"
        metadata.parent.mkdir(parents=True)
        metadata.write_text("Name: flwr\nVersion: 1.9.0\n")
        with self.assertRaisesRegex(Refused, "flwr 1.9.0 is too old.*flwr>=1.23"):
            self.start(path=str(metadata.parents[1])).call("open")

    def test_a_library_keeps_its_threads_wherever_it_is_installed(self):
        folders = [self.folder.parent / path for path in ("envs/flwr/lib/site-packages", "target")]
        for index, folder in enumerate(folders):
            (folder / f"pooled{index}-1.0.dist-info").mkdir(parents=True)
            shutil.copy(CASES.with_name("stub-packages") / "pooled.py", folder / f"pooled{index}.py")
        self.host = self.start(path=os.pathsep.join(map(str, folders)))
        self.assertEqual(self.result("ask", "use_pools_of_libraries"), [[1, 1]] * 2)

    def test_a_module_that_runs_only_once_is_shared_with_a_warning(self):
        once = "import multiprocessing; multiprocessing.set_start_method('spawn')\n"
        self.change("apps.py", once + (CASES / "apps.py").read_text())
        self.host = self.start()
        self.assertRegex(self.host.call("open")[0]["warnings"][0], "apps.py:1 cannot run twice")
        self.assertEqual(self.result("poll"), 0)

    def test_a_killed_host_leaves_no_copy(self):
        self.host = self.start()
        copy = Path("/", *self.result("locate"))
        self.assertTrue(copy.exists())
        self.host.child.kill()
        while copy.parents[2].exists():
            time.sleep(0.05)
        self.assertTrue((self.folder / "../neighbour.txt").exists())


class Torch(InProject):
    def test_draws_are_seeded_after_a_late_import(self):
        self.check_draws("draw_torch_around", "draw_torch")

    def test_saves_through_links_stay_in_the_copy(self):
        self.assertIn("linked/best.pt", self.run_case("save_torch_through_links").files)
        self.check_outside_is_unchanged()

    def test_loaders_tensorboard_and_saved_models_repeat(self):
        first, second = (self.run_case("use_torch_tools", "use_torch_tools") for _ in range(2))
        self.assertEqual([one.get("exception") for one in (first.end, *first.clients)], [None] * 3)
        self.assertEqual(first.files, second.files)
        self.assertIn(b"last", first.files["board/events.out.tfevents.000000"])
        self.assertEqual((self.folder / "model.pt").read_text(), "old")


if __name__ == "__main__":
    unittest.main()
