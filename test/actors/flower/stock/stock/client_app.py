import time

import flwr.client.mod
import flwr.clientapp.mod
from flwr.app import ArrayRecord, ConfigRecord, Context, Error, Message, MetricRecord, RecordDict
from flwr.client import Client
from flwr.clientapp import ClientApp
from flwr.common import Code, EvaluateRes, FitRes, GetParametersRes, Status

from stock import task
from stock.subjects import decode, encode, server_and_mod, takes_messages

EXAMPLES = 100


class ListClient(Client):
    def __init__(self, context: Context):
        self.subject, self.partition = context.run_config["subject"], context.node_config["partition-id"]
        self.status = Status(Code.OK, context.run_config["status"])

    def get_parameters(self, ins):
        return GetParametersRes(self.status, encode(self.subject, task.first_model(self.subject)))

    def fit(self, ins):
        model = task.train(self.subject, decode(self.subject, ins.parameters), self.partition, ins.config)
        return FitRes(self.status, encode(self.subject, model), EXAMPLES, {"dpfedavg_norm_bit": True})

    def evaluate(self, ins):
        return EvaluateRes(self.status, task.loss(decode(self.subject, ins.parameters)), EXAMPLES, {})


def answer(message: Message, context: Context) -> Message:
    """Trains or evaluates in the Message API."""
    [model] = message.content["arrays"].to_numpy_ndarrays()
    call = message.metadata.message_type
    content = RecordDict({"metrics": MetricRecord({"num-examples": EXAMPLES, f"{call}_loss": task.loss(model)})})
    if call == "train":
        trained = task.train(context.run_config["subject"], model, context.node_config["partition-id"], message.content["config"])
        content["arrays"] = ArrayRecord([trained])
    return Message(content, reply_to=message)


def faults_mod(message: Message, context: Context, call_next) -> Message:
    """Makes the faults that the configuration asks for."""
    config, partition = context.run_config, context.node_config["partition-id"]
    if "has-begun" in context.state:
        return call_next(message, context)

    context.state["has-begun"] = ConfigRecord()
    if partition < config["failing"]:
        return Message(Error(0, "the node has failed"), reply_to=message)
    if partition < config["late"]:
        time.sleep(config["timeout"] + 10)
    return call_next(message, context)


def subject_mod(message: Message, context: Context, call_next) -> Message:
    """Chooses the API and the mod, which a ClientApp cannot do from its configuration."""
    subject = context.run_config["subject"]
    _, name = server_and_mod(subject)
    mods, handle = (flwr.clientapp.mod, answer) if takes_messages(subject) else (flwr.client.mod, call_next)
    if name is None or message.metadata.message_type != "train":
        return handle(message, context)

    mod = mods.LocalDpMod(1.0, 0.1, 10.0, 1e-5) if name == "LocalDpMod" else getattr(mods, name)
    return mod(message, context, handle)


app = ClientApp(client_fn=lambda context: ListClient(context), mods=[faults_mod, subject_mod])
