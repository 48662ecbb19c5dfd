"""Writes fixtures/: small random models, and what `transformers` computes with them and with real ones.

python make-fixtures.py MODELS, where the folder MODELS has distilgpt2 and SmolLM2-135M-Instruct.
"""
import json
import shutil
import sys
from pathlib import Path

import bitnet_models  # First, because it sets a variable that PyTorch reads.
import torch
from safetensors.torch import save_file
from tokenizers import Tokenizer, decoders, models, pre_tokenizers, processors, trainers
from transformers import AutoConfig, AutoModelForCausalLM, AutoTokenizer

OUT = Path(__file__).parent / "fixtures"
TINY = Path(__file__).parents[4] / "scenarios" / "models" / "tiny"
PROSE = (TINY / "facts.txt").read_text().split("\n\n")[0]
TEXTS = [
    "An orrery is", " two  spaces,\ttabs\r\nand lines \n\n", "It's 1610, isn't it ? 3.14159", "naïve Größe 太陽系 🪐👩‍🚀", "a<|endoftext|>b",
]
CHAT = [{"role": "user", "content": "Hello!"}, {"role": "assistant", "content": "Hi."}, {"role": "user", "content": "Why is Mars red?"}]

GPT2 = dict(model_type="gpt2", n_layer=2, n_embd=16, n_head=2, n_positions=32, vocab_size=32)
LLAMA = dict(model_type="llama", num_hidden_layers=2, hidden_size=16, intermediate_size=24, num_attention_heads=2, vocab_size=32)
LLAMA3 = dict(rope_type="llama3", factor=8.0, low_freq_factor=1.0, high_freq_factor=4.0, original_max_position_embeddings=64)
SMOLLM3 = dict(LLAMA, model_type="smollm3", num_key_value_heads=1, pad_token_id=None)
# Each config.json is written as it stands here, so that the defaults and the former spellings are tested.
VARIANTS = {
    "gpt2": (torch.float32, GPT2),
    "gpt2-own-head": (torch.float16, dict(GPT2, tie_word_embeddings=False, n_inner=20, activation_function="gelu_pytorch_tanh")),
    "llama-shards": (torch.bfloat16, dict(LLAMA, num_attention_heads=4, num_key_value_heads=2, head_dim=12, rms_norm_eps=0.01)),
    "llama-biases": (torch.float16, dict(LLAMA, attention_bias=True, mlp_bias=True, tie_word_embeddings=True, rope_theta=50.0)),
    "llama-linear": (torch.bfloat16, dict(LLAMA, rope_theta=500.0, rope_scaling=dict(type="linear", factor=4.0))),
    "llama3": (torch.bfloat16, dict(LLAMA, rope_theta=100.0, rope_scaling=LLAMA3)),
    "llama3-parameters": (torch.bfloat16, dict(LLAMA, rope_parameters=dict(LLAMA3, rope_theta=200.0))),
    "mistral": (torch.bfloat16, dict(LLAMA, model_type="mistral", num_key_value_heads=1, sliding_window=24)),
    "qwen2": (torch.bfloat16, dict(LLAMA, model_type="qwen2", num_key_value_heads=1, sliding_window=4, tie_word_embeddings=True)),
    "qwen3": (torch.bfloat16, dict(LLAMA, model_type="qwen3", num_hidden_layers=1, num_key_value_heads=1, tie_word_embeddings=True)),
    "qwen3-biases": (torch.bfloat16, dict(LLAMA, model_type="qwen3", num_attention_heads=4, num_key_value_heads=2, head_dim=12, attention_bias=True)),
    "smollm3": (torch.bfloat16, dict(SMOLLM3, num_hidden_layers=5)),
    "smollm3-listed": (torch.bfloat16, dict(SMOLLM3, no_rope_layers=[0, 1], mlp_bias=True, rope_theta=50.0, tie_word_embeddings=False)),
}


def logits_of(folder, tokens):
    model = AutoModelForCausalLM.from_pretrained(folder, dtype=torch.float32, attn_implementation="eager")
    return model, model(torch.tensor([tokens])).logits[0]


def write_json(name, value):
    (OUT / name).write_text(json.dumps(value, ensure_ascii=False) + "\n")


def random_models():
    tokens = [(7 * at * at + 3 * at + 1) % 31 for at in range(24)]
    logits = {"tokens": torch.tensor(tokens, dtype=torch.float32)}
    for name, (dtype, keys) in VARIANTS.items():
        folder, text = OUT / name, json.dumps(keys) + "\n"
        folder.mkdir()
        (folder / "config.json").write_text(text)
        model = AutoModelForCausalLM.from_config(AutoConfig.from_pretrained(folder))
        for parameter in model.parameters():
            parameter.normal_(0, 0.4)
        model.to(dtype).save_pretrained(folder, max_shard_size="8KB" if name == "llama-shards" else "1GB")
        (folder / "config.json").write_text(text)
        (folder / "generation_config.json").unlink()
        logits[name] = logits_of(folder, tokens)[1]
    save_file(logits, OUT / "logits.safetensors")


def sentence_pieces():
    """A tokenizer of the kind that Llama 2 and Mistral have: a mark for spaces, bytes for unknown characters, and a first token."""
    tokenizer = Tokenizer(models.BPE(byte_fallback=True))
    tokenizer.pre_tokenizer = pre_tokenizers.Metaspace(prepend_scheme="first")
    tokenizer.train_from_iterator([PROSE], trainers.BpeTrainer(vocab_size=150, special_tokens=["<s>", "</s>"]))
    definition = json.loads(tokenizer.to_str())
    definition["model"]["vocab"].update({f"<0x{byte:02X}>": 150 + byte for byte in range(256)})
    tokenizer = Tokenizer.from_str(json.dumps(definition))
    tokenizer.decoder = decoders.Sequence([decoders.Replace("▁", " "), decoders.ByteFallback(), decoders.Fuse(), decoders.Strip(" ", 1)])
    tokenizer.post_processor = processors.TemplateProcessing(single="<s> $A", special_tokens=[("<s>", 0)])
    tokenizer.save(str(OUT / "sentence-pieces.json"), pretty=False)
    return {"texts": [[text, tokenizer.encode(text).ids] for text in TEXTS]}


def reference(folder):
    """Of the logits of each position, those of the likeliest token, of the next one and of six others are kept."""
    tokenizer = AutoTokenizer.from_pretrained(folder)
    tokens = tokenizer.encode(PROSE)[:193]
    model, logits = logits_of(folder, tokens[:-1])
    kept = [[int(row.argmax()), tokens[at + 1], *torch.randint(len(row), (6,)).tolist()] for at, row in enumerate(logits)]
    chat = tokenizer.apply_chat_template(CHAT, add_generation_prompt=True, return_dict=False) if tokenizer.chat_template else None
    prompt = chat or tokenizer.encode(TEXTS[0])
    return {
        "texts": [[text, tokenizer.encode(text)] for text in TEXTS],
        "chat": chat and [CHAT, chat],
        "greedy": [prompt, model.generate(torch.tensor([prompt]), max_new_tokens=12, do_sample=False)[0, len(prompt) :].tolist()],
        "tokens": tokens,
        "logits": [[[token, round(float(row[token]), 6)] for token in chosen] for row, chosen in zip(logits, kept)],
        "perplexity": float(torch.nn.functional.cross_entropy(logits, torch.tensor(tokens[1:])).exp()),
    }


torch.manual_seed(0)
torch.set_grad_enabled(False)
shutil.rmtree(OUT, ignore_errors=True)
OUT.mkdir()
random_models()
write_json("sentence-pieces.reference.json", sentence_pieces())
for source in [TINY, Path(sys.argv[1]) / "distilgpt2", Path(sys.argv[1]) / "SmolLM2-135M-Instruct"]:
    write_json(f"{source.name.lower()}.reference.json", reference(source))
bitnet_models.write_models(OUT / "bitnet", bitnet_models.NARROW, texts=1, length=24)
