"""Writes the folder `fixtures` beside this file. Needs numpy, pillow, safetensors and torch."""
import json
import os
from pathlib import Path

import numpy as np
import torch
from PIL import Image, ImageOps
from safetensors.torch import save_file

os.chdir(Path(__file__).parent / "fixtures")
x, y = np.arange(18).reshape(6, 3), np.array([0, 1, 2, 0, 1, 2])
by_kind = {"b": x % 2, "u": x * 15, "i": x - 9, "f": (x - 9) / 4}
np.savez_compressed("types.npz", y=y, **{
    f"{code}-{name}-{order}": np.array(by_kind[code[0]], dtype=mark + code, order=order)
    for code in "b1 u1 u2 u4 u8 i1 i2 i4 i8 f2 f4 f8".split() for mark, name in [("<", "little"), (">", "big")] for order in "CF"
})
types = "bool uint8 uint16 uint32 uint64 int8 int16 int32 int64 float16 float32 float64".split()
tensors = {name: torch.tensor(by_kind[name[0]]).to(getattr(torch, name)) for name in types}
save_file({**tensors, "float-brain": tensors["float32"].bfloat16(), "y": torch.tensor(y)}, "types.safetensors", {"format": "pt"})
np.save("x.npy", x.astype("float32"))
for name, array, version in [("y.npy", y, (2, 0)), ("table.npy", np.asfortranarray(np.c_[y, x, [7, 7, 7, 7, 3, 3]]), (3, 0))]:
    with open(name, "wb") as file:
        np.lib.format.write_array(file, array, version)
torch.save({"x": torch.zeros(2)}, "torch.pt")

first = np.arange(6 * 3 * 5 * 6).reshape(6, 3, 5, 6) % 251
last = first.transpose(0, 2, 3, 1).astype("uint8")
np.savez("keras.npz", x_train=last[:4], y_train=y[:4, None], x_test=last[4:], y_test=y[4:, None])
names = np.array(["cat", "dog", "émeu"])[y]
np.savez_compressed(
    "forms.npz", x=x, y=y, names=names, utf8=np.char.encode(names, "utf8"), hot=np.eye(3)[y], signs=y - 1, gaps=y * 2, amounts=x[:, :2] / 2,
    site=np.array([10, 2, 2, 10, 1, 2]) + 2**60, input_ids=x * 1000, first=first.astype("float32"), last=np.asfortranarray(last),
    cube=np.zeros((6, 3, 3, 3)), nan=np.where(x == 4, np.nan, x), objects=names.astype(object), complex=x * 1j, short=y[:5],
    records=np.rec.fromarrays([y, y]), halves=np.array([2**-24, 2**-14, 65504, -1, 0, 1 + 2**-10], dtype="float16"), empty=x[:0],
)

image = Image.fromarray(np.random.default_rng(1).integers(0, 256, (9, 14, 4), dtype="uint8"))
rgb, turned = image.convert("RGB"), Image.Exif()
turned[274] = 6
pictures = {
    "bits.png": (rgb.convert("1"), {}), "grey.png": (rgb.convert("L"), {}), "grey-alpha.png": (image.convert("LA"), {}),
    "palette.png": (rgb.quantize(4), {"bits": 2, "transparency": 1}), "rgb.png": (rgb, {}), "alpha.png": (image, {}),
    "small.png": (rgb.crop((0, 0, 3, 2)), {}), "grey.jpg": (rgb.convert("L"), {}), "rgb.jpg": (rgb, {}),
    "progressive.jpg": (rgb, {"progressive": True}), "turned.jpg": (rgb, {"exif": turned}),
}
expected = {}
for name, (picture, options) in pictures.items():
    picture.save(name, **options)
    read = ImageOps.exif_transpose(Image.open(name)).convert("RGBA")
    flat = Image.alpha_composite(Image.new("RGBA", read.size, "white"), read).convert("RGB").resize((5, 3), Image.BILINEAR)
    expected[name] = {"rgb": np.asarray(flat).transpose(2, 0, 1).tobytes().hex(), "grey": flat.convert("L").tobytes().hex()}
rgb.convert("CMYK").save("cmyk.jpg")
Path("pillow.json").write_text(json.dumps(expected, indent=2) + "\n")
