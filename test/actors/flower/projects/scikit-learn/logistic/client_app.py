import warnings

from flwr.app import ArrayRecord, Context, Message, MetricRecord, RecordDict
from flwr.clientapp import ClientApp
from sklearn.datasets import make_classification
from sklearn.exceptions import ConvergenceWarning
from sklearn.linear_model import LogisticRegression

app = ClientApp()


@app.train()
def train(message: Message, context: Context) -> Message:
    share = slice(context.node_config["partition-id"], None, context.node_config["num-partitions"])
    inputs, labels = (whole[share] for whole in make_classification(201, n_features=5, random_state=1))

    model = LogisticRegression(warm_start=True, max_iter=context.run_config["local-epochs"])
    model.coef_, model.intercept_ = message.content["arrays"].to_numpy_ndarrays()
    with warnings.catch_warnings():
        warnings.simplefilter("ignore", ConvergenceWarning)
        model.fit(inputs, labels)

    arrays = ArrayRecord([model.coef_, model.intercept_])
    metrics = MetricRecord({"accuracy": model.score(inputs, labels), "num-examples": len(inputs)})
    return Message(RecordDict({"arrays": arrays, "metrics": metrics}), reply_to=message)
