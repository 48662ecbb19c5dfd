import json
from pathlib import Path

from flwr.app import Context
from flwr.serverapp import Grid, ServerApp
from flwr.serverapp.strategy import FedXgbBagging

from boosting.task import booster_of, load_data, record_of

app = ServerApp()


@app.main()
def main(grid: Grid, context: Context) -> None:
    strategy = FedXgbBagging(fraction_evaluate=0.0)
    result = strategy.start(grid, record_of(b""), num_rounds=context.run_config["num-server-rounds"])
    booster = booster_of(result.arrays)
    if booster is None:
        return

    booster.save_model("model.json")
    # The trees are in the order of the replies, on which predictions do not depend.
    predictions = booster.predict(load_data(9))[:20].tolist()
    Path("result.json").write_text(json.dumps({"trees": booster.num_boosted_rounds(), "predictions": predictions}))
