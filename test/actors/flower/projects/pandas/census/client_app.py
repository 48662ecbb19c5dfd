import numpy as np
import pandas as pd
from flwr.app import Context, Message, MetricRecord, RecordDict
from flwr.clientapp import ClientApp

app = ClientApp()


def load_table(partition):
    random = np.random.default_rng(partition)
    rows = 30 + 10 * partition
    return pd.DataFrame({"ward": random.choice(["east", "north", "west"], rows), "days": random.gamma(2, 3, rows)})


@app.query()
def summarise(message: Message, context: Context) -> Message:
    groups = load_table(context.node_config["partition-id"]).groupby(message.content["query"]["by"])["days"]
    records = {"sums": MetricRecord(groups.sum().to_dict()), "counts": MetricRecord(groups.count().to_dict())}
    return Message(RecordDict(records), reply_to=message)
