import time

import pandas as pd
from flwr.app import ConfigRecord, Context, Message, MessageType, RecordDict
from flwr.serverapp import Grid, ServerApp

app = ServerApp()


@app.main()
def main(grid: Grid, context: Context) -> None:
    while len(nodes := list(grid.get_node_ids())) < context.run_config["quorum"]:
        time.sleep(2)

    query = RecordDict({"query": ConfigRecord({"by": "ward"})})
    messages = [Message(query, node, MessageType.QUERY, group_id="1") for node in nodes]
    replies = grid.send_and_receive(messages, timeout=context.run_config["timeout"])

    answers = [reply.content for reply in replies if reply.has_content()]
    sums, counts = (pd.DataFrame([dict(answer[name]) for answer in answers]).sum() for name in ("sums", "counts"))
    pd.DataFrame({"mean": sums / counts, "count": counts}).to_json("result.json")
