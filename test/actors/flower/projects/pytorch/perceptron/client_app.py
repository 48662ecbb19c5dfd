import torch
from flwr.app import ArrayRecord, Context, Message, MetricRecord, RecordDict
from flwr.clientapp import ClientApp

from perceptron.task import load_data, make_network

app = ClientApp()


@app.train()
def train(message: Message, context: Context) -> Message:
    network = make_network()
    network.load_state_dict(message.content["arrays"].to_torch_state_dict())
    data = load_data(context.node_config["partition-id"])
    order = torch.Generator().manual_seed(message.content["config"]["server-round"])

    optimizer = torch.optim.SGD(network.parameters(), lr=context.run_config["learning-rate"], momentum=0.9)
    for points, labels in torch.utils.data.DataLoader(data, batch_size=16, shuffle=True, generator=order):
        optimizer.zero_grad()
        loss = torch.nn.functional.cross_entropy(network(points), labels)
        loss.backward()
        optimizer.step()

    metrics = MetricRecord({"loss": loss.item(), "num-examples": len(data)})
    return Message(RecordDict({"arrays": ArrayRecord(network.state_dict()), "metrics": metrics}), reply_to=message)
