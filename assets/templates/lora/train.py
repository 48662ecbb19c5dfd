"""Tunes the adapters on the texts that Orrery has read. `help(serve_torch)` says how to write a loop of your own."""
from orrery_trainer import serve_torch

from model import BASE, make_model, tokenizer

serve_torch(make_model, tokenizer=tokenizer, tokens_max=256, base=BASE)
