"""Lets a ClientApp handle one message, in a fresh virtual process."""
import math
from typing import TYPE_CHECKING

from flwr.app import DEFAULT_TTL, Context, Message, RecordDict
from flwr.common.constant import ErrorCode

from ..aborts import Abort, find_trouble_in_text
from .grid import LINK_REPORTS, make_metadata
from .problems import describe, portable
from .process import VirtualProcess
from .project import LINK_NODE_ID, RUN_ID, Project, act_as, refuse_bad_setup
from .records import Blob, decode, encode

if TYPE_CHECKING:
    from .scripts.simulation import Snapshot

TTL_TOLERANCE_S = 0.001


def handle_message(
    project: Project, request: dict, body: bytes, limit_s: float, snapshot: "Snapshot | None" = None
) -> "tuple[tuple[dict, list], VirtualProcess]":
    """Gives the answer, and the ended process, which tells whether the answer may depend on ids or the time.

    The body of the request and of the answer is the content of a message, then the node's state.
    """
    fields, node = request["message"], request["node"]
    message = Message(content=decode(body[: fields["size"]])[0], metadata=make_metadata(fields, LINK_NODE_ID, node))
    state, files = decode(body[fields["size"] :])
    if snapshot is not None:
        # A simulation's files are the server's. In their place, a node keeps the number of the simulation of its state.
        serial = {"simulation": str(snapshot.setting["serial"]).encode()}
        if files != serial:
            state = RecordDict()
        files = snapshot.files
    elif request.get("hasRestarted"):  # A SuperNode has the state in memory, and the files on disk.
        state.clear()
    own = {"partition-id": request["partition"], "num-partitions": request["partitions"], **request.get("nodeConfig", {})}
    context = Context(RUN_ID, node, own, state, project.configure(request["config"]))

    def main() -> "tuple[dict, Blob]":
        reply = (snapshot.call if snapshot else project.load("clientapp"))(message=message, context=context)
        if not isinstance(reply, Message):
            raise TypeError(f"the ClientApp's {fields['type']} function returned {type(reply).__name__}, not a Message")
        return _describe_reply(reply, message)

    seed = f"{request['seed']} {request['partition']} {fields['turn']}" if "turn" in fields else f"{request['seed']} {node} {fields['id']}"
    process = VirtualProcess(project.workspace, "ClientApp", seed, request["nowUs"], main)
    try:
        process.activate()
        project.workspace.write(files)
        project.workspace.append_offsets.clear()
        act_as(node)
        process.run(math.inf, limit_s)
        if not process.main.is_done:
            raise process.endless(process.main, "waits forever")
    finally:
        offsets = dict(project.workspace.append_offsets)
        files = process.end()

    refuse_bad_setup(process.error)
    head, content = process.result or (_describe_failure(process.error), Blob(b""))
    if process.thread_error is not None:
        head["exception"] = describe(process.thread_error)
    if snapshot is not None:
        if writes := snapshot.find_writes(files, offsets):
            content = encode(decode(content.data)[0], writes)
        files = serial if context.state else {}
    # A SuperNode keeps the context even when the app has raised an exception.
    kept = encode(context.state, files).data if context.state or files else b""
    slept_us = process.now_us - request["nowUs"]
    head = {**head, **content.head(), "stateSize": len(kept), "sleptUs": slept_us}
    process.has_seen_time |= "ttlUs" in head
    process.has_seen_ids |= "turn" not in fields
    return (head, [content.data, kept]), process


def _describe_reply(reply: Message, message: Message) -> "tuple[dict, Blob]":
    left_s = message.metadata.created_at + message.metadata.ttl - reply.metadata.created_at
    # Unless the app chooses a TTL, a reply of Flower 1.42 lasts as long as its message, and one of 1.47 has the default.
    is_chosen = reply.metadata.ttl != DEFAULT_TTL if LINK_REPORTS == "nothing" else reply.metadata.ttl < left_s - TTL_TOLERANCE_S
    head = {"ttlUs": round(reply.metadata.ttl * 1e6)} if is_chosen else {}
    if reply.has_error():
        if code := find_trouble_in_text(reply.error.reason or ""):
            raise Abort(code, f"the ClientApp replied with the error {portable(reply.error.reason)}")
        return {**head, "error": {"code": reply.error.code, "reason": portable(reply.error.reason or "")}}, Blob(b"")
    return head, encode(reply.content)


def _describe_failure(error: BaseException) -> dict:
    reason = portable(f"{type(error)}:<'{error}'>")  # The form that a SuperNode gives it.
    return {"error": {"code": ErrorCode.CLIENT_APP_RAISED_EXCEPTION, "reason": reason}, "exception": describe(error)}
