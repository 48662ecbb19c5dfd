"""The weight and the bias in the file of a linear model, read without Orrery."""
import json

import numpy as np


def read_layer(path):
    with open(path, "rb") as file:
        header = json.loads(file.read(int.from_bytes(file.read(8), "little")))
        body = file.read()
    tensors = header["layer1.weight"], header["layer1.bias"]
    return [np.frombuffer(body[slice(*tensor["data_offsets"])], "<f4").reshape(tensor["shape"]) for tensor in tensors]
