import xgboost
from flwr.app import Context, Message, MetricRecord, RecordDict
from flwr.clientapp import ClientApp
from flwr.common.config import unflatten_dict

from boosting.task import booster_of, load_data, record_of

app = ClientApp()


@app.train()
def train(message: Message, context: Context) -> Message:
    params = {key.replace("-", "_"): value for key, value in unflatten_dict(context.run_config)["params"].items()}
    data = load_data(context.node_config["partition-id"])
    booster = xgboost.train(params, data, num_boost_round=1, xgb_model=booster_of(message.content["arrays"]))

    new_tree = booster[booster.num_boosted_rounds() - 1]
    metrics = MetricRecord({"num-examples": data.num_row()})
    return Message(RecordDict({"arrays": record_of(new_tree.save_raw("json")), "metrics": metrics}), reply_to=message)
