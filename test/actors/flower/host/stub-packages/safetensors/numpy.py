"""Stands for safetensors, whose writes Python does not see."""
import os


def save_file(tensors, filename):
    os.system(f"echo new > {filename}")
