"""Prints the perplexity of distilgpt2 on the sites' test rows, without and with the adapter. It uses nothing of Orrery."""
import glob
import json
import math
import sys

import torch
from peft import PeftModel
from transformers import AutoModelForCausalLM, AutoTokenizer

BASE, TOKENS_MAX = "distilbert/distilgpt2", int(sys.argv[1])
tokenizer = AutoTokenizer.from_pretrained(BASE)


def encode(row):
    prompt = f"### Instruction:\n{row['instruction']}\n\n"
    if row["input"]:
        prompt += f"### Input:\n{row['input']}\n\n"
    prompt += "### Response:\n"
    tokens, of_prompt = tokenizer([prompt + row["output"] + tokenizer.eos_token, prompt]).input_ids
    start = next((place for place, token in enumerate(of_prompt) if token != tokens[place]), len(of_prompt))
    labels = [-100] * start + tokens[start:]
    # A prompt gives up its beginning until it takes half of the tokens.
    first = max(0, min(len(tokens) - TOKENS_MAX, start - TOKENS_MAX // 2))
    return [torch.tensor([one[first:first + TOKENS_MAX]]) for one in (tokens, labels)]


rows = [encode(row) for path in glob.glob("sites/*/test.jsonl") for row in json.load(open(path, encoding="utf-8"))]
counts = [(labels[0, 1:] != -100).sum().item() for _, labels in rows]


@torch.no_grad()
def measure_perplexity(model):
    losses = [model.eval()(input_ids=tokens, labels=labels).loss.item() for tokens, labels in rows]
    return math.exp(sum(loss * count for loss, count in zip(losses, counts)) / sum(counts))


base = AutoModelForCausalLM.from_pretrained(BASE)
before = measure_perplexity(base)
after = measure_perplexity(PeftModel.from_pretrained(base, "adapter"))
print(json.dumps({"tokens": sum(counts), "before": before, "after": after}))
