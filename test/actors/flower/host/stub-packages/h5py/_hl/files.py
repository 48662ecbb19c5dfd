"""Stands for h5py, whose writes Python does not see."""
import os


class File:
    def __init__(self, name, mode="r"):
        if mode == "w":
            os.system(f"echo new > {name}")
