"""Tunes the adapters on a site's .txt files. Each line is one example, and every fifth is held out."""
from orrery_trainer import serve_torch
from pathlib import Path

import torch

from model import BASE, make_model, tokenizer

TOKENS_MAX = 256  # The rest of a longer line is not used.


def lines_of(job, held_out):
    site = Path(job.site)
    files = sorted(site.glob("*.txt")) if site.is_dir() else [site]
    lines = [line for file in files for line in file.read_text("utf-8-sig").splitlines() if line.strip()]
    if len(lines) < 25:  # By default, a site releases no figure of fewer than five held-out lines.
        raise ValueError(f"{site} needs at least 25 lines of text in .txt files")
    return [line for number, line in enumerate(lines, 1) if (number % 5 == 0) == held_out]


def loss_of(model, lines):
    texts = [line + tokenizer.eos_token for line in lines]
    batch = tokenizer(texts, padding=True, truncation=True, max_length=TOKENS_MAX, return_tensors="pt").to(model.device)
    return model(**batch, labels=batch.input_ids.masked_fill(batch.attention_mask == 0, -100)).loss


def train(model, job):
    lines, losses = lines_of(job, held_out=False), []
    optimizer = torch.optim.Adam(model.parameters(), lr=job.rate)
    for batch in job.batches(lines):
        optimizer.zero_grad()
        loss = loss_of(model, batch)
        loss.backward()
        optimizer.step()
        losses.append(loss.item())
    return {"loss": sum(losses) / len(losses), "samples": len(lines)}


def evaluate(model, job):
    losses = [loss_of(model, [line]).item() for line in lines_of(job, held_out=True)]
    return {"loss": sum(losses) / len(losses), "samples": len(losses)}


serve_torch(make_model, train=train, evaluate=evaluate, base=BASE)
