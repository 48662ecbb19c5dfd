"""Python runs this file at its start, if the folder is in PYTHONPATH, as it is in the tests.

Importing PyTorch creates about a million objects, and by default Python searches them for cycles again and again.
Searching less often saves a seventh of the time of such an import.
"""
import gc

gc.set_threshold(100_000)
