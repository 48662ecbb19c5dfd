"""Continues a text with the tuned model, and can save it as an adapter for PeftModel.from_pretrained."""
import argparse
import os
import warnings

from safetensors import safe_open
from safetensors.torch import load_file

from model import BASE, make_model, tokenizer

parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("file", help="a model.safetensors")
parser.add_argument("text")
parser.add_argument("--adapter", help="a new folder")
given = parser.parse_args()

needed = (safe_open(given.file, "pt").metadata() or {}).get("orrery.base")
if needed != BASE:
    difference = f"{given.file} needs the base {needed}, and model.py has {BASE}"
    # A copy of the base has another path at each site.
    if needed is None or not (os.path.isabs(BASE) or os.path.isabs(needed)):
        parser.error(difference)
    warnings.warn(f"{difference}, which is taken for a copy of it")
if given.adapter and os.path.exists(given.adapter):
    parser.error(f"{given.adapter} exists: name a new folder")

model = make_model().eval()
model.load_state_dict({**model.state_dict(), **load_file(given.file)})
if given.adapter:
    model.save_pretrained(given.adapter)
tokens = model.generate(**tokenizer(given.text, return_tensors="pt"), max_new_tokens=16, pad_token_id=tokenizer.eos_token_id)
print(tokenizer.decode(tokens[0], skip_special_tokens=True))
