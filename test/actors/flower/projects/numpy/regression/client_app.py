from flwr.app import ArrayRecord, Context, Message, MetricRecord, RecordDict
from flwr.clientapp import ClientApp

from regression.task import fit, load_data, loss_of

app = ClientApp()


@app.train()
def train(message: Message, context: Context) -> Message:
    inputs, targets = load_data(context.node_config["partition-id"])
    model = fit(message.content["arrays"].to_numpy_ndarrays(), inputs, targets, message.content["config"]["rate"])
    metrics = MetricRecord({"loss": loss_of(model, inputs, targets), "num-examples": len(inputs)})
    return Message(RecordDict({"arrays": ArrayRecord(model), "metrics": metrics}), reply_to=message)


@app.evaluate()
def evaluate(message: Message, context: Context) -> Message:
    inputs, targets = load_data(context.node_config["partition-id"])
    loss = loss_of(message.content["arrays"].to_numpy_ndarrays(), inputs, targets)
    metrics = MetricRecord({"loss": loss, "num-examples": len(inputs)})
    return Message(RecordDict({"metrics": metrics}), reply_to=message)
