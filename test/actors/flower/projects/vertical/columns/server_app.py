import json
import time
from pathlib import Path

import numpy as np
from flwr.app import ArrayRecord, Context, Message, RecordDict
from flwr.serverapp import Grid, ServerApp

from columns.task import LABELS

app = ServerApp()


@app.main()
def main(grid: Grid, context: Context) -> None:
    bias, losses = 0.0, []
    for _ in range(context.run_config["num-server-rounds"]):
        while not (nodes := list(grid.get_node_ids())):
            time.sleep(1)

        replies = grid.send_and_receive([Message(RecordDict(), node, "query.forward") for node in nodes], timeout=300)
        parts = {one.metadata.src_node_id: one.content["logits"]["0"].numpy() for one in replies if one.has_content()}
        logits = bias + sum(parts.values())
        losses.append(float(np.mean(np.logaddexp(0, logits) - LABELS * logits)))

        gradient = (1 / (1 + np.exp(-logits)) - LABELS) / len(LABELS)
        bias -= context.run_config["learning-rate"] * gradient.sum()
        content = RecordDict({"gradient": ArrayRecord([gradient])})
        # The next forward pass queues behind these messages, so nothing waits for their replies.
        grid.push_messages([Message(content, node, "train.backward") for node in parts])

    Path("result.json").write_text(json.dumps({"bias": bias, "losses": losses}))
