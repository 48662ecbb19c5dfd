"""Continues a text with the tuned model, and can save it as an adapter for PeftModel.from_pretrained."""
import argparse
import os

from orrery_trainer import TrainedModel

from model import make_model, tokenizer

parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("file", help="a model.safetensors")
parser.add_argument("text")
parser.add_argument("--adapter", help="a new folder")
given = parser.parse_args()

if given.adapter and os.path.exists(given.adapter):
    parser.error(f"{given.adapter} exists: name a new folder")

# Both calls check that model.py has the base of the training.
trained = TrainedModel(given.file)
model = trained.save_adapter(make_model, given.adapter) if given.adapter else trained.load_into(make_model())
tokens = model.generate(**tokenizer(given.text, return_tensors="pt"), max_new_tokens=16, pad_token_id=tokenizer.eos_token_id)
print(tokenizer.decode(tokens[0], skip_special_tokens=True))
