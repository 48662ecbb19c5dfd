"""Writes fixtures/image-forms.json: images in each orientation, colour type and depth, with their pixels."""
import base64
import io
import json
import struct
import zlib
from pathlib import Path

import numpy as np
from PIL import Image, ImageOps, PngImagePlugin

random = np.random.default_rng(1)
forms = []


def add(name, file, pixels=None):
    """Pillow gives the pixels, unless they are given: it reads 16-bit colours as 8 bits."""
    if pixels is None:
        pixels = np.asarray(ImageOps.exif_transpose(Image.open(io.BytesIO(file))).convert("RGBA"))
    forms.append([name, base64.b64encode(file).decode(), pixels.shape[1], pixels.flatten().tolist()])


def saved(image, kind, **options):
    file = io.BytesIO()
    image.save(file, kind, optimize=True, **options)
    return file.getvalue()


def chunk(kind, content):
    return struct.pack(">I", len(content)) + kind + content + struct.pack(">I", zlib.crc32(kind + content))


picture = Image.fromarray(random.integers(0, 256, (2, 3), dtype="uint8"))
for orientation in range(1, 9):
    exif = Image.Exif()
    exif.endian = "<>"[orientation % 2]
    exif[271], exif[274] = "maker", orientation
    for kind in ["PNG", "JPEG"]:
        add(f"{kind} in orientation {orientation}", saved(picture, kind, exif=exif))
xmp = '<rdf:Description tiff:Orientation="6"/>'
add("JPEG with XMP", saved(picture, "JPEG", xmp=xmp.encode()))
file = saved(picture, "JPEG", exif=exif)
segment = b"http://ns.adobe.com/xap/1.0/\0" + xmp.encode()
add("JPEG with XMP before EXIF", file[:2] + b"\xff\xe1" + struct.pack(">H", len(segment) + 2) + segment + file[2:])
file = saved(picture, "PNG")
add("PNG with EXIF at its end", file[:-12] + chunk(b"eXIf", exif.tobytes()[6:]) + file[-12:])
for packed in [False, True]:
    with_xmp, with_profile = PngImagePlugin.PngInfo(), PngImagePlugin.PngInfo()
    with_xmp.add_itxt("XML:com.adobe.xmp", xmp, zip=packed)
    with_profile.add_text("Raw profile type exif", f"\nexif\n{len(exif.tobytes())}\n{exif.tobytes().hex()}\n", zip=packed)
    add(f"PNG with XMP, compressed: {packed}", saved(picture, "PNG", pnginfo=with_xmp))
    add(f"PNG with EXIF as text, compressed: {packed}", saved(picture, "PNG", pnginfo=with_profile))
add("JPEG stored as RGB", saved(Image.fromarray(random.integers(0, 256, (2, 3, 3), dtype="uint8")), "JPEG", keep_rgb=True))


def png(values, colour, depth, interlaced, chunks):
    adam7 = [(0, 0, 8, 8), (0, 4, 8, 8), (4, 0, 8, 4), (0, 2, 4, 4), (2, 0, 4, 2), (0, 1, 2, 2), (1, 0, 2, 1)]
    passes = [values[y::down, x::across] for y, x, down, across in adam7] if interlaced else [values]
    bits = [row.reshape(-1, 1) >> np.arange(depth)[::-1] & 1 for rows in passes for row in rows if row.size]
    data = zlib.compress(b"".join(b"\0" + np.packbits(row).tobytes() for row in bits))
    header = struct.pack(">IIBBBBB", 3, 2, depth, colour, 0, 0, interlaced)
    return b"\x89PNG\r\n\x1a\n" + chunk(b"IHDR", header) + chunks + chunk(b"IDAT", data) + chunk(b"IEND", b"")


colours = [(0, 1, [1, 2, 4, 8, 16]), (2, 3, [8, 16]), (3, 1, [1, 2, 4, 8]), (4, 2, [8, 16]), (6, 4, [8, 16])]
for colour, channels, depths in colours:
    for depth in depths:
        for form in ["plain", "interlaced", "with tRNS"][:3 if colour < 4 else 2]:
            name = f"PNG of colour type {colour} and {depth} bits, {form}"
            levels = min(2**depth, 4) if colour == 3 else 2**depth
            values = random.integers(0, levels, (2, 3, channels))
            chunks = chunk(b"PLTE", random.bytes(3 * levels)) if colour == 3 else b""
            if form == "with tRNS":
                chunks += chunk(b"tRNS", b"\x80" if colour == 3 else values[0, 0].astype(">u2").tobytes())
            white = 65535 if depth == 16 else 255
            scaled = values * (white // (2**depth - 1))
            opaque = (values != values[0, 0]).any(axis=2) | (form != "with tRNS")
            rgb = scaled[:, :, [0, 1, 2] if channels > 2 else [0, 0, 0]]
            pixels = np.dstack([rgb, scaled[:, :, -1] if colour > 3 else white * opaque])
            add(name, png(values, colour, depth, form == "interlaced", chunks), None if colour == 3 else pixels)

rows = ",\n".join(json.dumps(form, separators=(",", ":")) for form in forms)
(Path(__file__).parent / "fixtures/image-forms.json").write_text(f"[\n{rows}\n]\n")
