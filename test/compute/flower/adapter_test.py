"""The adapter's answers, without Orrery around it. Every step is taken by a used process and by a new one."""
import importlib
import json
import sys
import unittest
from pathlib import Path

import numpy as np
from by_flower import by_flower
from orrery_trainer.flower import FlowerServer
from orrery_trainer.flower_values import unpack

RUN_CONFIG = {"local.epochs": 2, "spread": 1, "decays": True}
ASKED = {"workers": 3, "rounds": 4, "getsEach": True, "sharesMetrics": True, "choosesAggregation": True, "isPrivate": False, "isResumed": False}


class Training:
    def __init__(self, client, config=None, has_site=True, **asked):
        self.client, self.server = client, FlowerServer(client)
        head = {"call": "initialize", "seed": 1, "data": {}, "config": {**RUN_CONFIG, **(config or {})}, "flower": {**ASKED, **asked}}
        self.first, parts = self.server.answer({**head, **({"site": "sites/0"} if has_site else {})}, {})
        self.weights, self.carried, self.kept = np.concatenate(parts), {}, [{}, {}, {}]

    def ask(self, server, arrays, **head):
        head = {"seed": 1, "data": {}, "plan": self.first["plan"], "tensors": self.first["tensors"], **head}
        reply, parts = server.answer(head, {"weights": self.weights.copy(), **arrays})
        count = len(self.first["tensors"])
        attached = {one["name"]: bytes(part) for one, part in zip(reply.get("attached", ()), parts[count:])}
        return reply, np.concatenate(parts[:count]), attached

    def train(self, place=0, number=1, **head):
        arrays = {**self.carried, **self.kept[place]}
        return self.ask(self.server, arrays, call="train", round=number, worker=f"worker-0{place}", site=f"sites/{place}", **head)

    def round(self, number, forged=()):
        arrays, results = dict(self.carried), []
        for place in range(3):
            reply, arrays[f"result-{place}"], self.kept[place] = self.train(place, number)
            arrays[f"note-{place}"] = self.kept[place].pop("note")
            results.append({"worker": f"worker-0{place}", "samples": int(reply["samples"])})
        arrays.update(forged)
        servers = (self.server, self.server, FlowerServer(self.client))
        steps = [self.ask(server, arrays, call="aggregate", round=number, results=results) for server in servers]
        _, self.weights, self.carried = steps[0]
        assert all(np.array_equal(weights, self.weights) and carried == self.carried for _, weights, carried in steps)


def written(name, text):
    Path(f"{name}.py").write_text(f"import flwr, numpy as np\nfrom flwr.server.strategy import *\n{text}")
    importlib.invalidate_caches()


NOISY = """
class Client(flwr.client.NumPyClient):
    def get_parameters(self, config): return [np.zeros(2), np.array(5), np.array([True])]
    def fit(self, arrays, config):
        assert [array.dtype.name for array in arrays] == ["float64", "int64", "bool"]
        return [np.random.normal(size=2), arrays[1] + config["server_round"], arrays[2]], 9, {"accuracy": 85, "auc": 0.5}
one = Client()
if __name__ == "__main__":
    flwr.client.start_client(server_address="127.0.0.1:0", client=one.to_client())
"""


class Adapter(unittest.TestCase):
    def test_strategies_agree_with_flower(self):
        both = ["FedAvg", "FedAvgM", "FedAdam", "FedAdagrad", "FedYogi", "FedMedian", "FedTrimmedAvg"]
        for module, names in {"lists": both, "messages": [*both, "FedProx", "Krum", "QFedAvg", "Adaptive"]}.items():
            for name in names:
                with self.subTest(f"{module} {name}"):
                    training = Training(f"{module}:client", {"strategy": name}, strategy=f"{module}:server")
                    for number in range(1, 5):
                        training.round(number)
                    expected = np.concatenate(by_flower(module, {**RUN_CONFIG, "strategy": name}))
                    np.testing.assert_allclose(training.weights, expected, rtol=0, atol=1e-5)

    def test_a_strategy_does_not_see_skipped_rounds(self):
        for module in ("lists", "messages"):
            training = Training(f"{module}:client", {"strategy": "FedAvgM"}, strategy=f"{module}:server")
            for number in (2, 3, 5, 6):
                training.round(number)
            expected = np.concatenate(by_flower(module, {**RUN_CONFIG, "strategy": "FedAvgM"}))
            np.testing.assert_allclose(training.weights, expected, rtol=0, atol=1e-5)

    def test_a_strategy_steps_from_the_model_whatever_its_process_draws(self):
        written("drawing", """import itertools
levels = itertools.count()
def first(): return flwr.common.ndarrays_to_parameters([np.full(shape, next(levels), "f4") for shape in ((2, 3), 3)])
def adam(): return FedAdam(initial_parameters=first(), eta=1e-6)
def momentum(): return FedAvgM(initial_parameters=first(), server_learning_rate=1e-6)""")
        for name in ("adam", "momentum"):
            training = Training("lists:client", strategy=f"drawing:{name}")
            first = training.weights
            training.round(1)
            np.testing.assert_allclose(training.weights, first, rtol=0, atol=1e-3)

    def test_an_own_aggregation_reads_its_pooled_metrics(self):
        written("pooling", """class Counting(FedAvg):
    def aggregate_fit(self, *given):
        global pooled
        parameters, pooled = super().aggregate_fit(*given)
        return parameters, pooled
def strategy(): return Counting(fit_metrics_aggregation_fn=lambda each: {"sites": len(each)})""")
        Training("lists:client", strategy="pooling:strategy").round(1)
        self.assertEqual(sys.modules["pooling"].pooled, {"sites": 3})

    def test_integers_that_learn_are_refused(self):
        written("whole", NOISY.replace("np.zeros(2)", "np.array([0, 0])").replace("float64", "int64"))
        self.assertRaisesRegex(ValueError, "0000 began as integers", Training("whole:one").train)

    def test_a_seed_at_import_and_an_unused_server_are_named(self):
        written("seeded", f"np.random.seed(42){NOISY}")
        written("server", "")
        advice = " ".join(Training("seeded.py", choosesAggregation=False).first["advice"])
        self.assertRegex(advice, "seeded.py sets a seed.*server.py is not used")

    def test_class_instance_and_script_are_clients(self):
        written("noisy", NOISY)
        for reference in ("noisy:Client", "noisy:one", "noisy.py"):
            reply, weights, _ = Training(reference).train(number=3)
            self.assertEqual((reply["samples"], reply["metrics"], weights[2]), (9, {"own_accuracy": 85, "auc": 0.5}, 8))

    def test_only_a_simulation_draws_from_the_seed(self):
        written("noisy", NOISY)
        simulated, live = ({Training("noisy:one").train(live=is_live)[1][0] for _ in range(2)} for is_live in (False, True))
        self.assertEqual((len(simulated), len(live)), (1, 2))

    def test_a_coordinator_without_data_starts_from_a_file(self):
        with self.assertRaisesRegex(ValueError, "without a site's data.*training.start"):
            Training("lists:client_fn", has_site=False)
        start = [{"name": "0000", "shape": [2, 3], "isInteger": False}, {"name": "0001", "shape": [3], "isInteger": False}]
        self.assertTrue(Training("lists:client_fn", has_site=False, start=start).train()[1].all())

    def test_a_forged_note_costs_only_its_update(self):
        models = set()
        for note in (b"", b"\xff", b'[1,["tuple","a","b",["dict"],["dict"]],[]]\n', b'[1,["eval","1"],[]]\n'):
            training = Training("messages:client", {"strategy": "QFedAvg"}, strategy="messages:server")
            with self.assertWarnsRegex(UserWarning, "worker-00 are unreadable"):
                training.round(1, {"note-0": note})
            models.add(training.weights.tobytes())
        self.assertEqual(len(models), 1)

    def test_a_stored_state_opens(self):
        stored = b'[1,["RecordDict",["tuple","own",["ConfigRecord",["tuple","calls",2],["tuple","key",["bytes"]]]]],[2]]\nab'
        self.assertEqual(dict(unpack(stored)["own"]), {"calls": 2, "key": b"ab"})
        self.assertRaisesRegex(ValueError, "damaged", unpack, stored[:-1])
        self.assertRaisesRegex(ValueError, "has format 2", unpack, b"[2" + stored[2:])

    def test_a_site_loads_no_code_that_the_plan_names(self):
        training = Training("lists:client")
        written("planted", "raise SystemExit(1)")
        plan = training.first["plan"] = json.dumps({**json.loads(training.first["plan"]), "server": "planted:app"})
        head = {"call": "initialize", "plan": plan, "tensors": [], "site": "sites/0"}
        self.assertEqual([one["shape"] for one in training.server.answer(head, {})[0]["tensors"]], [(2, 3), (3,)])
        self.assertEqual(training.train()[0]["samples"], 8)

    def test_a_site_sets_its_node_config(self):
        own = Path("sites/0/node_config.toml")
        own.write_bytes(b'\xef\xbb\xbfdata-path = "sites/2"\r\n')
        self.addCleanup(own.unlink)
        self.assertEqual(Training("lists:client").train()[0]["samples"], 50)

    def test_what_has_no_effect_is_named(self):
        written("idle", """strategy = FedAvg(fraction_fit=0.5, accept_failures=False, evaluate_fn=print, evaluate_metrics_aggregation_fn=print)
flwr.server.start_server(server_address="127.0.0.1:0", strategy=strategy, config=flwr.server.ServerConfig(9))""")
        advice = " ".join(Training("lists:client", strategy="idle.py").first["advice"])
        self.assertRegex(advice, "num_rounds=9.*training.selection.*training.quorum.*evaluate_fn.*aggregation_fn.*float64")
        self.assertEqual(len(Training("lists:client", strategy="FedAvg").first["advice"]), 2)

    def test_departures_that_no_trial_shows_are_named(self):
        written("late", """class Banning(FedAvg):
    def configure_fit(self, *given): return super().configure_fit(*given)[hasattr(self, "banned"):]
class Sampling(FedAvg):
    def num_fit_clients(self, count): return count - hasattr(self, "banned"), 2
patched = FedAvg()
patched.aggregate_fit = lambda number, results, failures: 1 / (not failures)""")
        for reference in ("late:Banning", "late:Sampling", "late:patched", "messages:Adaptive"):
            advice = " ".join(Training("lists:client", {"lr": 1}, strategy=reference).first["advice"])
            self.assertRegex(advice, "orrery run FOLDER.*choice of clients.*cannot depend on results.*told of no failures")

    def test_a_server_that_is_cut_short_or_repeated_is_named(self):
        for module, words in {"messages": r"first strategy.start\(\).*runs again", "lists": "runs again"}.items():
            advice = " ".join(Training(f"{module}:client", {"strategy": "FedAvg"}, strategy=f"{module}:server").first["advice"])
            self.assertRegex(advice, words)
            self.assertNotRegex(advice, "choice of clients|no failures")

    def test_an_app_that_no_strategy_can_serve_is_sent_to_the_whole_run(self):
        written("other", """from flwr.serverapp import ServerApp, strategy
trees, query, empty, old_trees = ServerApp(), ServerApp(), ServerApp(), FedXgbCyclic()
trees.main()(lambda grid, _: strategy.FedXgbBagging().start(grid, flwr.app.ArrayRecord([np.zeros(0, "u1")])))
query.main()(lambda grid, _: grid.send_and_receive([]))
empty.main()(lambda grid, _: None)""")
        project = Path("pyproject.toml")
        self.addCleanup(project.unlink)
        for name in ("trees", "query", "empty", "old_trees"):
            project.write_text(f'tool.flwr.app.components.serverapp = "other:{name}"')
            with self.assertRaisesRegex(ValueError, "orrery run FOLDER") as refusal:
                Training("messages:client", choosesAggregation=False)
            self.assertNotIn("strategy: ", str(refusal.exception))

    def test_what_cannot_work_is_refused(self):
        written("unfit", """private = DifferentialPrivacyServerSideFixedClipping(FedAvg(), 1, 1, 3)
rate = 1
def decay(number):
    global rate
    rate /= 2 if number == 3 else 1
    return {"lr": rate}
decaying = FedAvg(on_fit_config_fn=decay)
class Keeping(FedAvg):
    def aggregate_fit(self, number, results, failures):
        self.results = results
        return super().aggregate_fit(number, results, failures)""")
        for words, asked in {
            "would be no secret": {"strategy": "unfit:private"},
            "attribute results holds a": {"strategy": "unfit:Keeping"},
            "differs from call to call": {"strategy": "unfit:decaying"},
            "needs each update": {"strategy": "FedMedian", "getsEach": False},
            "min_fit_clients=5": {"strategy": "FedAvg", "options": {"min_fit_clients": 5}},
            "no strategy FedNone": {"strategy": "FedNone"},
        }.items():
            with self.subTest(words), self.assertRaisesRegex((ValueError, TypeError), words):
                Training("lists:client", **asked).round(1)


unittest.main()
