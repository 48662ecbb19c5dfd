"""The framing of the protocol: a line of JSON, then a body on the pipe or in a shared file."""
import faulthandler
import json
import os
import signal
import sys

VERSION = 1
PIPED_BYTES_MAX = 64 * 1024


class Channel:
    """Takes over descriptors 0 and 1. What Python, C libraries or child processes print then goes to standard error."""

    def __init__(self, folder):
        self._input = os.fdopen(os.dup(0), "rb")
        self._output = os.fdopen(os.dup(1), "wb")
        with open(os.devnull, "rb") as nothing:
            os.dup2(nothing.fileno(), 0)
        os.dup2(2, 1)
        sys.stdout.flush()
        sys.stdout = sys.stderr
        if hasattr(signal, "SIGURG"):  # Orrery sends it shortly before a call's time limit, to learn where the call is.
            faulthandler.register(signal.SIGURG, file=2, all_threads=False)
        self._request, self._reply = (os.path.join(folder, name) for name in ("request", "reply"))
        # In a container or on another machine the files are out of reach.
        self._shares = bool(folder) and os.access(self._request, os.R_OK)
        self._mapped = None

    def greet(self, map_file=None, **more):
        """With `map_file`, the class MappedFile, large requests are not copied out of the shared file."""
        if map_file and self._shares:
            self._mapped = map_file(self._request)
        self._output.write(b"\n")  # Ends a line that earlier output may have begun.
        self._write({"orrery": VERSION, "shared": self._shares, "inPlace": self._mapped is not None, **more})

    def receive(self, allocate):
        """The head and body of the next request, or None at the end. `allocate(size)` makes the body's buffer."""
        line = self._input.readline()
        if not line.endswith(b"\n"):
            return None
        head = json.loads(line)
        if head.pop("inPlace", False) and (body := self._mapped.lend(head["bytes"])) is not None:
            return head, body
        body = allocate(head["bytes"])
        if head["shared"]:
            with open(self._request, "rb") as file:
                size = file.readinto(body)
        else:
            size = self._input.readinto(body)
        return (head, body) if size == head["bytes"] else None

    def send(self, head, parts=()):
        self.send_framed(*self.frame(head, parts))

    def frame(self, head, parts):
        """Puts a large body into a shared file. Returns the line and the parts that are left for the pipe."""
        size = sum(part.nbytes for part in parts)
        if size <= PIPED_BYTES_MAX:
            shared, parts = False, [b"".join(parts)]  # The copy holds no view of the request.
        elif self._mapped and self._mapped.begins_with(parts):
            shared = "request"
        else:
            shared = self._shares and self._share(parts)
        return {**head, "bytes": size, "shared": shared}, () if shared else parts

    def send_framed(self, head, parts):
        """Ends a call. A mapped request keeps its file if anything still refers to it."""
        if self._mapped and self._mapped.end_call():
            head = {**head, "keepsRequest": True}
        self._write(head, parts)

    def _share(self, parts):
        try:
            with open(self._reply, "r+b") as file:
                file.writelines(parts)
            return True
        except OSError:  # Shared memory is full; the pipe has no limit.
            return False

    def _write(self, head, parts=()):
        self._output.writelines([json.dumps(head).encode() + b"\n", *parts])
        self._output.flush()


# The variable is removed, so that child processes, such as those of a DataLoader, keep their own output.
_folder = os.environ.pop("ORRERY_TRAINER_SHARED", None)
is_under_orrery = _folder is not None
_channel = Channel(_folder) if is_under_orrery else None
# Whether this process answers requests, as opposed to a test that calls a server's methods.
is_serving = False


def open_channel():
    global is_serving
    is_serving = True
    if _channel is None and sys.stdin.isatty():
        sys.exit(f'Orrery starts this trainer. Name it in a scenario: training: {{ trainer: "python {sys.argv[0]}" }}')
    return _channel or Channel("")
