"""Apps that call the function which the configuration names. The server writes its result to result.json."""
import asyncio
import concurrent.futures
import datetime
import json
import os
import queue
import random
import secrets
import shutil
import sys
import threading
import time
import urllib.request
import uuid
from pathlib import Path

import numpy as np
from cryptography.hazmat.primitives.asymmetric import ec
from flwr.app import ArrayRecord, ConfigRecord, Message, MetricRecord, RecordDict
from flwr.clientapp import ClientApp
from flwr.serverapp import ServerApp
from flwr.serverapp.strategy import FedAvg

server, client = ServerApp(), ClientApp()
calls = []


@server.lifespan()
def lifespan(_):
    yield
    Path("lifespan.txt").write_text("left")


@server.main()
def main(grid, context):
    Path("result.json").write_text(json.dumps(globals()[context.run_config["server"]](grid)))


@client.query()
def query(message, context):
    value = globals()[context.run_config["client"]](context)
    return Message(RecordDict({"out": ConfigRecord({"json": json.dumps(value)})}), reply_to=message)


@client.train()
def train(message, context):
    weights = message.content["arrays"]["0"].numpy() + float(context.run_config["client"])
    metrics = MetricRecord({"num-examples": 1, "part": context.node_config["partition-id"]})
    return Message(RecordDict({"arrays": ArrayRecord([weights]), "metrics": metrics}), reply_to=message)


@client.query("time")
def tell_time(message, context):
    ways = {"clock": time.time, "field": lambda: message.metadata.created_at, "text": lambda: str(message)}
    value = ways[context.run_config["client"]]()
    return Message(RecordDict({"out": ConfigRecord({"value": value})}), reply_to=message)


def ask_time(grid):
    poll(grid)
    return grid.send_and_receive([Message(RecordDict(), 2, "query.time")])[0].content["out"]["value"]


def ask(grid, nodes=(2, 3), ttl=None, timeout=None):
    replies = grid.send_and_receive([Message(RecordDict(), node, "query", ttl=ttl) for node in nodes], timeout=timeout)
    return [one.error.code if one.has_error() else json.loads(one.content["out"]["json"]) for one in replies]


def average(grid):
    def evaluate(_, arrays):
        return MetricRecord({"first": float(arrays["0"].numpy()[0])})

    FedAvg(fraction_evaluate=0.0).start(grid, ArrayRecord([np.zeros(2)]), num_rounds=2, evaluate_fn=evaluate)


def train_once(grid):
    grid.send_and_receive([Message(RecordDict({"arrays": ArrayRecord([np.zeros(2)])}), node, "train") for node in (2, 3)])


def count(context):
    calls.append(1)
    record = context.state.setdefault("kept", ConfigRecord({"calls": 0}))
    record["calls"] += 1
    with open("notes.txt", "a") as file:
        file.write("+")
    return [len(calls), record["calls"], Path("notes.txt").read_text()]


def write(grid):
    calls.append(1)
    Path(__file__).with_name("output").mkdir()
    os.system("echo new > model.pt")  # Unseen by Python, like torch.save.
    os.remove("notes.txt")
    with open("output/log.txt", "w", buffering=1) as log:
        for nodes in ((2,), (2, 3)):
            print(json.dumps(ask(grid, nodes)), file=log)
    return [len(calls), os.path.exists("notes.txt"), Path("../neighbour.txt").read_text()]


def draw(_):
    key = ec.generate_private_key(ec.SECP256R1()).private_numbers().private_value
    floats = [random.random(), random.Random().random(), np.random.rand(), np.random.default_rng().random()]
    return [*floats, str(uuid.uuid4()), os.urandom(8).hex(), secrets.token_hex(), key]


def draw_around(grid):
    return [draw(grid), *ask(grid), draw(grid)]


def draw_torch(_):
    import torch

    return [torch.rand(1).item()]


def draw_torch_around(grid):
    return [draw_torch(grid), *ask(grid), draw_torch(grid)]


def sleep(_):
    before = time.perf_counter()
    time.sleep(3600)
    return [round(time.perf_counter() - before), datetime.datetime.now(datetime.timezone.utc).strftime("%F %R")]


def give_up(grid):
    return [ask(grid, timeout=5), ask(grid, ttl=5.0), [one.error.code for one in grid.pull_messages(["unknown"])]]


def has_silent_link(grid):
    from flwr.common.constant import ErrorCode

    return not hasattr(ErrorCode, "MESSAGE_UNAVAILABLE")


def poll(grid):
    polls = 0
    while not grid.get_node_ids():
        time.sleep(1)
        polls += 1
    return polls


def poll_without_sleep(grid):
    while not grid.get_node_ids():
        pass
    return len(grid.get_node_ids())


def use_threads(grid):
    lock, events, start = threading.RLock(), queue.Queue(), time.monotonic()

    def work(node):
        with lock:
            ask(grid, [node])
        return node

    threading.Timer(60, events.put, ["timer"]).start()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        done = [future.result() for future in {pool.submit(work, node) for node in grid.get_node_ids()}]
    return [done, round(time.monotonic() - start), events.get(timeout=100), round(time.monotonic() - start)]


def fail(_):
    Path(__file__).with_name("absent.csv").read_text()


def fail_in_thread(source):
    threading.Thread(target=fail, args=[source]).start()
    time.sleep(1)


def write_through_links(_):
    for path in ("../neighbour.txt", "../models/best.pt", "linked/best.pt"):
        with open(path, "w" if path.startswith("..") else "a") as file:
            file.write("+")
    for folder in ("linked/earlier", "../models/earlier"):
        shutil.rmtree(folder, ignore_errors=True)
    return Path("linked/best.pt").read_text()


def ask_again(grid):
    return ask(grid, (2, 2, 3))


def set_variable(_):
    os.environ["MARKS"] = os.environ.get("MARKS", "") + "+"
    return os.environ["MARKS"]


def set_variable_around(grid):
    return [set_variable(grid), *ask(grid), set_variable(grid)]


def download():
    os.makedirs("data", exist_ok=True)
    urllib.request.urlretrieve("data:,rows", "data/rows.csv")


def download_and_log(_):
    download()
    with open("own.txt", "a") as file:
        file.write("+")
    return Path("own.txt").read_text()


def list_files(_):
    return sorted(os.listdir())


def save_torch_through_links(_):
    import torch

    torch.save(1, "../models/best.pt")
    torch.save(1, f=Path("linked/best.pt"))


def spin(_):
    while True: calls[:] = []


def import_absent(_):
    import absent_package


def leak(_):
    sys.leaked = getattr(sys, "leaked", 0) + 1
    return sys.leaked


def locate(_):
    return os.getcwd().split("/")


def leave_log_open(grid):
    calls.append(open("open.txt", "w"))
    print(Path("model.pt").resolve(), file=calls[-1])


def use_real_workers(_):
    with concurrent.futures.ProcessPoolExecutor(1) as pool:
        return [pool.submit(abs, -1).result(), asyncio.run(asyncio.to_thread(abs, -2))]


def use_torch_tools(source):
    import torch
    from torch.utils.tensorboard import SummaryWriter

    writer = SummaryWriter("board")
    batches = [batch.tolist() for batch in torch.utils.data.DataLoader(range(6), 3, shuffle=True, num_workers=1)]
    writer.add_scalar("loss", 1)
    replies = ask(source) if hasattr(source, "get_node_ids") else []
    writer.add_scalar("last", 1)
    torch.save(torch.rand(1), "model.pt")
    return [batches, replies]


def write_natively(_):
    from h5py._hl.files import File
    from safetensors.numpy import save_file

    for path in ("../small/last.pt", "linked-small/last.pt"):
        os.system(f"echo new > {path}")
    save_file({}, filename="linked/best.pt")
    File("linked/earlier/first.pt", mode="w")
    File("linked/large.bin")
    assert os.path.islink("linked/large.bin")


def load(*arguments, **named):
    from datasets.load import load_dataset

    return load_dataset(*arguments, **named)


def load_from_hub(_):
    time.time()  # Keeps the host from reusing the reply.
    rows = load("hub/rows", cache_dir="cache")
    rows.append("own")
    return [rows, os.path.exists("cache"), random.random()]


def load_local_data(_):
    return [load(**named) != load(**named) for named in ({"path": "linked"}, {"path": "csv", "data_files": "a.csv"})]


def load_lost_folder(_):
    load("./lost")


def load_absent(_):
    load("hub/absent")


def load_slowly(_):
    load("hub/slow")


def fetch_absent(_):
    urllib.request.urlopen("absent:rows")


def fall_back(source):
    try:
        load_absent(source)
    except ConnectionError as error:
        return str(error)


def draw_tensorflow(_):
    import tensorflow

    return [tensorflow.random.random()]


def draw_tensorflow_around(grid):
    return [draw_tensorflow(grid), *ask(grid), draw_tensorflow(grid)]


def serialize_layers(_):
    from keras.src.saving.serialization_lib import serialize

    shared = object()
    return serialize([shared, object(), shared])


def leave_pool_open(_):
    calls.append(concurrent.futures.ThreadPoolExecutor(1))
    calls[-1].submit(abs, -1)
    return "left"


def use_pools_of_libraries(_):
    import pooled0
    import pooled1

    return [pooled0.compute(), pooled1.compute()]
