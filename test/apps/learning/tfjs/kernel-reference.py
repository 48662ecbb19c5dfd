"""Computes the cases of kernel-cases.ts with NumPy in float64, and their derivatives by central differences.

Reads a list of calls as JSON, and writes a list of answers. Arrays travel as their shape and their bytes in base64.
"""
import base64
import itertools
import json
import math
import sys
import warnings

import numpy as np

erf = np.vectorize(math.erf, otypes=[float])


def softmax(x):
    powers = np.exp(x - x.max(-1, keepdims=True, initial=-np.inf))
    return powers / powers.sum(-1, keepdims=True)


def scan(operation, start, x, axis, exclusive, reverse):
    x = np.moveaxis(x, axis, 0)[:: -1 if reverse else 1]
    results = operation(np.concatenate([np.full((1, *x.shape[1:]), start), x]), 0)
    results = results[:-1] if exclusive else results[1:]
    return np.moveaxis(results[:: -1 if reverse else 1], 0, axis)


def scatter(start, indices, updates, adds=True):
    result = np.array(start, float)
    if adds:
        np.add.at(result, indices, updates)
    else:
        result[indices] = updates
    return result


def windows(x, sizes, strides, pad, dilations=1, fill=0.0):
    """Gives [batch, *places, channels, *sizes] for images or volumes with their channels last."""
    count = len(sizes)
    strides, dilations = np.broadcast_to(strides, count), np.broadcast_to(dilations, count)
    spans = [(size - 1) * dilation + 1 for size, dilation in zip(sizes, dilations)]
    if pad == "same":
        totals = [max(0, (-(-side // stride) - 1) * stride + span - side) for side, stride, span in zip(x.shape[1:], strides, spans)]
        margins = [(total // 2, total - total // 2) for total in totals]
    else:
        margins = [(0, 0) if pad == "valid" else (pad, pad)] * count
    padded = np.pad(x, [(0, 0), *margins, (0, 0)], constant_values=fill)
    views = np.lib.stride_tricks.sliding_window_view(padded, spans, tuple(range(1, count + 1)))
    every = slice(None)
    return views[(every, *[slice(None, None, step) for step in strides], every, *[slice(None, None, step) for step in dilations])]


def convolve(x, kernel, strides, pad, dilations=1):
    count = kernel.ndim - 2
    return np.tensordot(windows(x, kernel.shape[:count], strides, pad, dilations), np.moveaxis(kernel, count, 0), count + 1)


def depthwise(x, kernel, strides, pad, dilations=1):
    sums = np.einsum("nyxchw,hwcm->nyxcm", windows(x, kernel.shape[:2], strides, pad, dilations), kernel)
    return sums.reshape(*sums.shape[:3], kernel.shape[2] * kernel.shape[3])


def transposed(x, kernel, stride):
    """The transposed convolution without padding: each element adds a copy of the kernel."""
    sizes, sides = kernel.shape[:-2], x.shape[1:-1]
    result = np.zeros((len(x), *[(side - 1) * stride + size for side, size in zip(sides, sizes)], kernel.shape[-2]))
    for offsets in itertools.product(*map(range, sizes)):
        places = [slice(offset, offset + (side - 1) * stride + 1, stride) for offset, side in zip(offsets, sides)]
        result[(slice(None), *places)] += x @ kernel[offsets].T
    return result


def max_pool(x, sizes, strides, pad):
    return windows(x, sizes, strides, pad, fill=-np.inf).max(tuple(range(-len(sizes), 0)))


def avg_pool(x, sizes, strides, pad):
    add = lambda values: windows(values, sizes, strides, pad).sum(tuple(range(-len(sizes), 0)))
    return add(x) / add(np.ones_like(x))


def local_norm(x, radius, bias, alpha, beta):
    channels = np.arange(x.shape[-1])
    return x / (bias + alpha * np.where(abs(channels[:, None] - channels) <= radius, (x * x)[..., None, :], 0).sum(-1)) ** beta


def sample(x, axis, places, nearest):
    """Reads an axis at fractional places, which are first brought into the axis."""
    places = np.clip(places, 0, x.shape[axis] - 1)
    low = np.floor(places).astype(int)
    if nearest:
        return x.take(low, axis)
    share = (places - low).reshape([-1] + [1] * (x.ndim - axis - 1))
    return x.take(low, axis) * (1 - share) + x.take(np.ceil(places).astype(int), axis) * share


def resize(x, sizes, corners, centers, nearest):
    for axis, size in enumerate(sizes, 1):
        scale = (x.shape[axis] - 1) / (size - 1) if corners else x.shape[axis] / size
        places = (np.arange(size) + 0.5 * centers) * scale - 0.5 * (centers and not nearest) + 0.5 * (corners and nearest)
        x = sample(x, axis, places, nearest)
    return x


def crop(image, box, sizes):
    for axis, size in enumerate(sizes):
        image = sample(image, axis, np.linspace(box[axis], box[axis + 2], size) * (image.shape[axis] - 1), False)
    return image


def decode(array):
    values = np.frombuffer(base64.b64decode(array["bytes"])).reshape(array["shape"])
    return values.astype(int) if array.get("isIndex") else values


def encode(values):
    values = np.asarray(values, float)
    return {"shape": values.shape, "bytes": base64.b64encode(values.tobytes()).decode()}


def answer(call):
    inputs = [decode(array) for array in call["inputs"]]
    compute = lambda given: np.asarray(eval(call["formula"], {**globals(), **dict(zip("xyzuv", given))}), float)
    try:
        found = {"result": encode(compute(inputs)), "slopes": []}
    except (ValueError, IndexError, ZeroDivisionError) as error:
        return {"error": str(error)}
    for place, direction in call["directions"]:
        step = 1e-7 * decode(direction)
        above, below = (compute([*inputs[:place], inputs[place] + move, *inputs[place + 1 :]]) for move in (step, -step))
        weights = decode(call["weights"]).ravel()
        changes = np.ravel(above - below)
        found["slopes"].append(encode(changes @ weights / 2e-7 if len(changes) == len(weights) else np.nan))
    return found


warnings.simplefilter("ignore")
json.dump([answer(call) for call in json.load(sys.stdin)], sys.stdout)
