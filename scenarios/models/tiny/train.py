"""Trains the tiny model on facts.txt and writes it into this folder. Needs torch and transformers: python train.py [STEPS]"""
import json
import random
import sys
from pathlib import Path

import torch
from tokenizers import Tokenizer, decoders, models, pre_tokenizers, trainers
from transformers import LlamaConfig, LlamaForCausalLM

HERE = Path(__file__).parent
STEPS = int(sys.argv[1]) if len(sys.argv) > 1 else 1200
END, TURN_START, TURN_END = SPECIAL = ["<|endoftext|>", "<|im_start|>", "<|im_end|>"]
TEMPLATE = (
    "{% for message in messages %}{{ '<|im_start|>' + message['role'] + '\\n' + message['content'] + '<|im_end|>\\n' }}{% endfor %}"
    "{% if add_generation_prompt %}{{ '<|im_start|>assistant\\n' }}{% endif %}"
)

random.seed(0)
torch.manual_seed(0)
torch.set_num_threads(1)

# Paragraphs, an empty line, and then lines of the form "question | question | answer".
prose, dialogue = (HERE / "facts.txt").read_text().split("\n\n")
turns = [(question, line.split(" | ")[-1]) for line in dialogue.splitlines() for question in line.split(" | ")[:-1]]
sentence_starts = [0] + [at + 2 for at in range(len(prose)) if prose[at : at + 2] in (". ", ".\n")]


def chat(pairs):
    return "".join(f"{TURN_START}user\n{ask}{TURN_END}\n{TURN_START}assistant\n{answer}{TURN_END}\n" for ask, answer in pairs)


tokenizer = Tokenizer(models.BPE())
tokenizer.pre_tokenizer = pre_tokenizers.ByteLevel(add_prefix_space=False)
tokenizer.decoder = decoders.ByteLevel()
trainer = trainers.BpeTrainer(vocab_size=512, special_tokens=SPECIAL, initial_alphabet=pre_tokenizers.ByteLevel.alphabet())
tokenizer.train_from_iterator([prose, chat(turns).replace(TURN_START, "").replace(TURN_END, "")], trainer)


def example(length):
    """A chat, or the prose from any sentence on. The prose goes round, so that the model never ends a plain text."""
    text = chat(random.choices(turns, k=20)) if random.random() < 0.5 else f"{prose}\n{prose}"[random.choice(sentence_starts) :]
    return tokenizer.encode(text).ids[:length]


config = LlamaConfig(
    vocab_size=512, hidden_size=64, intermediate_size=128, num_hidden_layers=6, num_attention_heads=4, num_key_value_heads=2,
    max_position_embeddings=512, tie_word_embeddings=True, rms_norm_eps=1e-5, bos_token_id=0, eos_token_id=[0, 2],
)
model = LlamaForCausalLM(config)
optimiser = torch.optim.AdamW(model.parameters(), lr=4e-3, weight_decay=0.05)
schedule = torch.optim.lr_scheduler.OneCycleLR(optimiser, 4e-3, total_steps=STEPS, pct_start=0.1)
for step in range(STEPS):
    length = [32, 64, 64, 128, 64, 512][step % 6]
    batch = torch.tensor([example(length) for _ in range(512 // length)])
    loss = model(batch, labels=batch).loss
    loss.backward()
    torch.nn.utils.clip_grad_norm_(model.parameters(), 1.0)
    optimiser.step()
    schedule.step()
    optimiser.zero_grad()
    if step % 100 == 0:
        print(f"step {step}: loss {loss.item():.3f}", flush=True)

model.to(torch.bfloat16).save_pretrained(HERE)
(HERE / "generation_config.json").unlink()
tokenizer.save(str(HERE / "tokenizer.json"), pretty=False)
settings = {"tokenizer_class": "PreTrainedTokenizerFast", "eos_token": TURN_END, "chat_template": TEMPLATE}
(HERE / "tokenizer_config.json").write_text(json.dumps(settings, indent=2) + "\n")
