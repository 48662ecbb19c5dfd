"""Counts its messages in the state, in a module's global and in a file, and does what each of them orders."""
import os
import time
from pathlib import Path

from flwr.app import ConfigRecord, Context, Error, Message, RecordDict
from flwr.clientapp import ClientApp

app = ClientApp()
handled = []


@app.query()
def obey(message: Message, context: Context) -> Message:
    order = message.content["order"]
    count = context.state.get("seen", {"count": 0})["count"] + 1
    context.state["seen"] = ConfigRecord({"count": count})
    handled.append(message)
    with open("tally", "a") as tally:
        tally.write("x")

    if "sleep" in order:
        print(f"probe: a client sleeps in process {os.getpid()}.")
        time.sleep(order["sleep"])
    if "fail" in order:
        raise ValueError(order["fail"])
    if "refuse" in order:
        return Message(Error(order["refuse"], "refused"), reply_to=message)

    facts = {
        "count": count,
        "inModule": len(handled),
        "inFile": len(Path("tally").read_text()),
        "partition": context.node_config["partition-id"],
        "knowsItsId": context.node_id == message.metadata.dst_node_id,
    }
    return Message(RecordDict({"facts": ConfigRecord(facts)}), reply_to=message, ttl=order.get("reply_ttl"))
