"""The Flower host and the real machine: the user's files, and a lack of disk, memory or time."""
import contextlib
import os
import shutil
import sqlite3
import subprocess
import sys
import tempfile
import textwrap
import unittest
from pathlib import Path

from driver import SDK, Host, Refused

CASES = Path(__file__).with_name("cases")

# Each case has a large folder of its own, D, so that no case prepares another's.
WRITES = [
    "(Path(D).resolve() / 'old').write_text('new'); assert Path(D, 'old').read_text() == 'new'",
    "(Path(__file__).parent / D / 'sub/new').resolve().write_text('new')",
    "open(os.path.realpath(os.fsencode(D + '/old')), 'a').write('new')",
    "Path(os.environ['PWD'], D, 'new').touch()",
    "assert Path(D, 'latest').resolve().name == 'sub'; Path(D, 'latest/old').write_text('new')\n"
    "assert Path(D, 'sub/old').read_text() == 'new'",
    "Path(D, 'broken').write_text('new')",
    "os.chdir(D); Path('old').write_text('new')",
    "os.remove('old', dir_fd=os.open(D, os.O_RDONLY))",
    "Path(D, 'old').resolve().rename(Path(D, 'sub/old').resolve())",
    "shutil.rmtree(Path(D, 'sub').resolve())",
    "os.truncate(D + '/old', 0)",
    "os.chmod(D + '/old', 0o600); os.utime(D + '/sub/old', (1, 1))",
    "os.symlink('old', D + '/new'); os.link(D + '/old', 'hard'); Path('hard').write_text('new')",
    "os.close(os.open(D + '/new', os.O_CREAT))",
    "np.memmap(Path(D, 'old').resolve(), mode='r+')[0] = 0",
    "insert(sqlite3.connect(D + '/db')); assert len(list(Path(D).rglob('old'))) >= 2",
    "insert(sqlite3.connect(Path(D, 'db').resolve().as_uri() + '?mode=rw', uri=True))",
    "db = sqlite3.Connection(D + '/db'); db.execute('pragma journal_mode=wal'); insert(db)",
    "db = sqlite3.connect(':memory:'); db.execute('attach ? as other', [D + '/db']); insert(db)",
    "db = sqlite3.connect(''); db.executescript(f\"ATTACH DATABASE '{D}/db' AS other\"); insert(db)",
    "sqlite3.connect(':memory:').execute('vacuum into ?', [D + '/new'])",
    "subprocess.run('echo new > new', shell=True, cwd=D, check=True)",
]
PRELUDE = """
import errno, itertools, select, sqlite3, subprocess
from flwr.app import Error

def insert(db):
    db.execute("insert into runs values (2)")
    db.commit()
    assert db.execute("select min(n), max(n) from runs").fetchone() == (1, 2)

@client.evaluate()
def reply_with_error(message, context):
    return Message(Error(0, "training failed: [Errno 28] No space left on device"), reply_to=message)
"""


class InProject(unittest.TestCase):
    def setUp(self):
        self.top = Path(tempfile.mkdtemp()).resolve()
        self.addCleanup(shutil.rmtree, self.top)
        self.folder = shutil.copytree(CASES, self.top / "app")

    def start(self, bodies, **variables):
        self.bodies = list(bodies)
        functions = [f"def case{index}(grid):\n{textwrap.indent(body, '    ')}\n" for index, body in enumerate(bodies)]
        (self.folder / "apps.py").write_text("\n".join([(CASES / "apps.py").read_text(), PRELUDE, *functions]))
        self.host = Host(self.folder, **variables)
        self.addCleanup(self.host.close)
        self.host.call("open")

    def run_body(self, body, in_client=False, **options):
        name = f"case{self.bodies.index(body)}"
        return self.host.run(config={"server": "ask" if in_client else name, "client": name}, **options)


class Files(InProject):
    def make_results(self, name):
        folder = self.top / name
        (folder / "sub").mkdir(parents=True)
        for path in ("old", "sub/old"):
            (folder / path).write_text("old")
        (folder / "latest").symlink_to("sub")
        (folder / "broken").symlink_to(folder / "absent")
        with contextlib.closing(sqlite3.connect(folder / "db")) as db:
            db.executescript("create table runs (n); insert into runs values (1)")
        with open(folder / "large", "wb") as file:
            file.truncate(2**27)
        return folder

    def list_files(self):
        return {path: (path.lstat().st_mtime_ns, path.lstat().st_mode) for path in self.top.rglob("*")}

    def test_writes_stay_in_the_copy(self):
        bodies = []
        for index, write in enumerate(WRITES):
            self.make_results(f"results{index}")
            (self.folder / f"linked{index}").symlink_to(self.make_results(f"elsewhere/{index}"))
            bodies += [f"D = '../results{index}'\n{write}", f"D = 'linked{index}'\n{write}"]
        # The host repeats its second and sixteenth run, and what they remove beside the project stays removed.
        self.start(["pass", *bodies], ORRERY_PROTECT_FILES="project")
        for _ in range(16):
            self.run_body("pass")

        before = self.list_files()
        for body in bodies:
            with self.subTest(body):
                self.assertIsNone(self.run_body(body).end.get("exception"))
        self.assertEqual(self.list_files(), before)

    def test_a_hunt_names_what_it_cannot_prevent(self):
        results, _ = self.make_results("results"), self.make_results("unnamed")
        other = self.make_results("metrics")  # The app has that word, but in no path.
        writes = {
            "os.system('echo new >> ../results/old')": "results/old has changed",
            "os.system('rm -f ../unn' + 'amed/old')": "unnamed/old has changed",
            f"insert(sqlite3.connect('{results}/db'))": "results/db has changed",
            f"open('{results}/sub/old', 'w')": "about to overwrite.*results/sub/old",
        }
        self.start(["pass", *writes], ORRERY_PROTECT_FILES="project")
        for path in (other / "old", self.folder / "edited.py", results / "hunts/ledger.sqlite"):
            path.parent.mkdir(exist_ok=True)
            path.write_text("new")
        with open(results / "hunt.log" if sys.platform == "linux" else other / "hunt.log", "w"):
            self.run_body("pass")

        for body, message in writes.items():
            with self.assertRaisesRegex(Refused, f"aborted userFile.*{message}"):
                self.run_body(body)
        self.assertEqual((results / "sub/old").read_text(), "old")

    def test_a_file_mode_names_no_neighbour(self):
        unrelated = [self.make_results(mode) for mode in ("w", "a", "rb", "r+")]
        self.make_results("x")
        opens = [
            "open('out/new', 'w')",
            "Path('out/new').open('a', encoding='utf-8')",
            "open(os.path.join('out', 'new'), mode='rb')",
            "h5py.File('out/new', 'r+')",
        ]
        write = "os.system('echo new >> ' + os.path.join('..', 'x') + '/old')"
        self.start(["pass", write, *opens], ORRERY_PROTECT_FILES="project")
        self.run_body("pass")

        for folder in unrelated:
            (folder / "old").write_text("changed by another program")
        self.run_body("pass")
        with self.assertRaisesRegex(Refused, "aborted userFile.*x/old has changed"):
            self.run_body(write)

    def test_a_hunt_destroys_no_file_by_its_absolute_path(self):
        # Like compiled code, these stand-ins raise no audit event for the file.
        libraries = {
            "torch/serialization.py": "def save(model, f): os.system(f'echo > {f}')",
            "h5py/_hl/files.py": "class File:\n  def __init__(self, name, mode): os.system(f'echo > {name}')",
        }
        for name, code in libraries.items():
            (self.top / name).parent.mkdir(parents=True)
            (self.top / name).write_text(f"import os\n{code}")
            (self.top / name.split("/")[0] / "__init__.py").touch()
        start = f"import os; from orrery_trainer.overlay import Overlay; Overlay('test-', ['{self.folder}']).install()"
        own_file = "open(P + '2', 'a').write('new'); open(P + '2', 'w').write('new'); os.remove(P + '2')"
        variables = {**os.environ, "PYTHONPATH": f"{SDK}:{self.top}", "ORRERY_PROTECT_FILES": "project"}

        for name, write in (
            ("best.pt", "from torch.serialization import save; save(0, P)"),
            ("best.h5", "from h5py._hl.files import File; File(P, 'w')"),
            ("log", "open(P, 'a'); open(P, 'w')"),
            ("log", "open(P, 'a'); os.remove(P)"),
            (".env", "open(P, 'w')"),
            (".checkpoints/best", "os.remove(P)"),
        ):
            path = self.folder / name
            path.parent.mkdir(exist_ok=True)
            path.write_text("old")
            command = [sys.executable, "-Bc", f"{start}; P = '{path}'; {own_file}; {write}"]
            with self.subTest(write):
                self.assertIn(f"real file {path}\n", subprocess.run(command, env=variables, capture_output=True, text=True).stderr)
                self.assertEqual(path.read_text(), "old")

    def test_a_single_run_warns_and_keeps_absolute_paths_real(self):
        results = self.make_results("results")
        body = f"Path('{results}/old').write_text('new'); os.system('echo new > ../results/sub/old')"
        read, write = "sqlite3.connect('../results/db').close()", "Path('../results/new').write_text('new')"
        self.start([body, read, write])
        self.assertNotIn("fileWarning", self.run_body(read).answers[-1])
        self.assertIn("../results/new is discarded", self.run_body(write).answers[-1]["fileWarning"])
        self.assertIn("results/sub/old", self.run_body(body).answers[-1]["fileWarning"])
        self.assertEqual((results / "old").read_text(), "new")


class Trouble(InProject):
    def test_a_lack_of_resources(self):
        codes = {
            "raise OSError(errno.EDQUOT, 'voll')": "disk",
            "raise OSError('250000 requested and 1024 written')": "disk",
            "np.zeros(2**58)": "memory",
            "try: bytearray(2**60)\nexcept Exception: raise ValueError('no model') from None": "memory",
            "raise RuntimeError(\"DefaultCPUAllocator: can't allocate memory\")": "memory",
            "thread = threading.Thread(target=bytearray, args=[2**60]); thread.start(); thread.join()": "memory",
            "raise RuntimeError('CUDA error: out of memory')": "memory",
            "raise OSError(errno.EMFILE, '')": "openFiles",
        }
        reply = "grid.send_and_receive([Message(RecordDict(), 2, 'evaluate')])"
        bugs = {
            "raise OSError('failed to allocate a client')": "OSError",
            "os.OutOfMemoryError": "AttributeError",
            "raise RuntimeError('simulated out of memory')": "RuntimeError",
            "raise ValueError('the user has too many open files')": "ValueError",
            "try: bytearray(2**60)\nexcept MemoryError: misspelled()": "NameError",
        }
        self.start([*codes, reply, *bugs])
        for body, code in codes.items():
            for in_client in (False, True):
                with self.subTest(body), self.assertRaisesRegex(Refused, f"aborted {code}"):
                    self.run_body(body, in_client)
        with self.assertRaisesRegex(Refused, "aborted disk: the ClientApp replied"):
            self.run_body(reply)
        for body, kind in bugs.items():
            self.assertEqual(self.run_body(body).end["exception"]["type"], kind)

    def test_slow_work_and_endless_loops(self):
        kinds = {
            "for n in range(10**15): pass": "aborted slowApp",
            "n = 0\nwhile n < 10**15: n += 1": "aborted slowApp",
            "while os.times().user < 1e9: pass": "aborted slowApp",
            "for n in itertools.count():\n  if n > 10**15: break": "aborted slowApp",
            "while True:\n  try: abs(1)\n  except StopIteration: break": "aborted slowApp",
            "n = 0\nwhile True: n += 1": "endless",
            "n = 0\nwhile n < 3: m = abs(1)": "endless",
            "rows = iter(range(10**15))\nwhile True: next(rows)": "aborted slowApp",
            "done = False\nwhile True:\n  if done: break": "endless",
            "for n in itertools.count(): pass": "endless",
            "while not os.path.exists('absent'): time.sleep(1)": "endless",
        }
        self.start(kinds)
        for body, kind in kinds.items():
            with self.subTest(body), self.assertRaisesRegex(Refused, f"^{kind}.*still running.*apps.py:"):
                self.run_body(body, in_client=True, limitMs=1000)


class Toml(InProject):
    def load(self, text):
        sys.path.insert(0, str(SDK))
        from orrery_trainer.toml_file import load_toml

        (self.top / "file.toml").write_text(text)
        return load_toml(self.top / "file.toml")

    def test_limits(self):
        for text, message in (
            ("a." * 80_000 + "a = 1", "100 levels"),
            ("[" + '"=" . ' * 30_000 + "a]", "100 levels"),
            ("a = " + "{a=" * 40_000 + "1" + "}" * 40_000, "100 levels"),
            ("a = " + "[" * 80_000 + "]" * 80_000, "100 levels"),
            ("".join(f"k{n}{'.a' * 90} = 1\n" for n in range(900)), "parts"),
            (f"[{'a' * 80_000}]", "characters"),
            ("#" * 2**21, "bytes"),
            ("a = " + '"\\' * 80_000, "string"),
        ):
            with self.subTest(text[:20]), self.assertRaisesRegex(ValueError, message):
                self.load(text)

    def test_dots_in_values_are_no_levels(self):
        dots = "." * 200
        text = f"a = '{dots}' # {dots}\nb = \"\"\"\n\"{dots}\"\"\"\"\nc = [{'0.5,' * 200}]"
        self.assertEqual(self.load(text), {"a": dots, "b": f'"{dots}"', "c": [0.5] * 200})


if __name__ == "__main__":
    unittest.main()
