"""A script that calls `start_client`. Its process lives from message to message, with all its objects."""
import math
from typing import Callable

import grpc
from flwr.app import Context, Message, RecordDict
from flwr.clientapp import ClientApp
from flwr.server.compat.grid_client_proxy import compat

from ..grid import make_metadata
from ..problems import describe
from ..process import VirtualProcess
from ..project import RUN_ID, act_as, refuse_bad_setup
from ..records import Blob, decode, encode
from ..scheduler import local
from ..workspace import Workspace
from .execution import run_script
from .wire import serialize

NODE_ID = -1  # A client on a stream has no id.

# By the type of a message, the function that reads the result from its reply.
_RESULT_READERS: dict[str, Callable] = {
    "get_properties": compat.recorddict_to_getpropertiesres,
    "get_parameters": lambda content: compat.recorddict_to_getparametersres(content, keep_input=True),
    "train": lambda content: compat.recorddict_to_fitres(content, keep_input=True),
    "evaluate": compat.recorddict_to_evaluateres,
}


class StreamClosed(grpc.RpcError):
    """What `start_client` raises when the server has closed the stream, or is gone."""

    def code(self) -> grpc.StatusCode:
        return grpc.StatusCode.UNAVAILABLE

    def details(self) -> str:
        return str(self)


class ClientScript:
    """If one script starts several clients, `rank` says which of its calls of `start_client` is this client."""

    def __init__(self, workspace: Workspace, command: str, rank: "int | None", seed: str, now_us: int):
        self.at = ""  # A digest of all that it has been given.
        self._workspace, self._rank = workspace, rank
        self.callers: dict[object, int] = {}
        self._event: "dict | None" = None
        self._reply: "Blob | None" = None
        self._raised: "BaseException | None" = None
        self._is_listening = False

        starters = {"start_client": self._serve}
        if rank is not None:
            starters["start_server"] = lambda **_: local.thread.wait()
        self.process = VirtualProcess(workspace, "client", seed, now_us, lambda: run_script(command, starters))

    def start(self, files: dict, limit_s: float) -> bool:
        """Runs the script until it connects, and says whether it does."""
        self.process.activate()
        self._workspace.write(files)
        self._run(limit_s)
        return self._is_listening

    def resume(self, event: dict, now_us: int, limit_s: float) -> tuple[dict, list[bytes]]:
        """Gives it a message, or the news that its stream is `closed`. Answers as `handle_message` does."""
        process = self.process
        process.activate()
        process.now_us = started_us = max(process.now_us, now_us)
        self._event, self._reply, self._raised = event, None, None
        if self._is_listening:
            self._is_listening = False
            self._run(limit_s)

        content, files = self._reply or Blob(b""), self._workspace.read(self._workspace.changes())
        kept = encode(RecordDict(), files).data if files else b""
        head = {**content.head(), "stateSize": len(kept), "sleptUs": process.now_us - started_us}
        if self._reply is None:
            head["afterClose"] = "reconnects" if self._is_listening else "exits"
        error = self._raised or process.thread_error or process.error
        refuse_bad_setup(error)
        if error is not None and "closed" not in event and not (isinstance(error, SystemExit) and not error.code):
            head["exception"] = describe(error)
        return head, [content.data, kept]

    def _run(self, limit_s: float) -> None:
        act_as(0)
        self.process.run(math.inf, limit_s)

    def _serve(self, client: object = None, client_fn: "Callable | None" = None, **_: object) -> None:
        thread = local.thread
        if self._rank not in (None, self.callers.setdefault(thread, len(self.callers))):
            thread.wait()
        if (client is None) == (client_fn is None):
            raise ValueError("start_client needs either `client` or `client_fn`")

        app = ClientApp(client_fn=client_fn or (lambda context: client))
        context = Context(RUN_ID, NODE_ID, {}, RecordDict(), {})
        while True:
            # The script's other threads rest until the next message.
            self._is_listening, self._event, self.process.horizon_us = True, None, self.process.now_us
            thread.wait(lambda: self._event is not None)
            if "closed" in self._event:
                raise StreamClosed("the server has closed the stream")
            try:
                self._reply = self._answer(app, context)
            except Exception as error:
                self._raised = error
                raise

    def _answer(self, app: ClientApp, context: Context) -> Blob:
        kind = self._event["type"]
        fields = {"id": "message", "type": kind, "group": "", "createdUs": self.process.now_us, "ttlUs": 10**15}
        content = app(Message(content=decode(self._event["data"])[0], metadata=make_metadata(fields, 0, 0)), context).content
        serialize(_RESULT_READERS[kind](content))  # A real client raises here if a field has a wrong type.
        return encode(content)
