import numpy as np
from flwr.app import ArrayRecord, Context, Message, RecordDict
from flwr.clientapp import ClientApp

from columns.task import columns_of

app = ClientApp()


def weight_of(context: Context):
    """A node's weights exist only in its state. A node that has lost them begins again."""
    if "weight" in context.state:
        return context.state["weight"]["0"].numpy()
    return np.zeros(columns_of(context.node_config).shape[1])


@app.query("forward")
def forward(message: Message, context: Context) -> Message:
    logits = columns_of(context.node_config) @ weight_of(context)
    return Message(RecordDict({"logits": ArrayRecord([logits])}), reply_to=message)


@app.train("backward")
def backward(message: Message, context: Context) -> Message:
    gradient = columns_of(context.node_config).T @ message.content["gradient"]["0"].numpy()
    context.state["weight"] = ArrayRecord([weight_of(context) - context.run_config["learning-rate"] * gradient])
    return Message(RecordDict(), reply_to=message)
