"""`python -m orrery_trainer train.py [ARGUMENTS]` runs a script after the protocol has left standard output."""
import os
import runpy
import sys

if len(sys.argv) < 2:
    sys.exit("usage: python -m orrery_trainer SCRIPT [ARGUMENTS]")
del sys.argv[0]
sys.path.insert(0, os.path.dirname(os.path.abspath(sys.argv[0])))
runpy.run_path(sys.argv[0], run_name="__main__")
