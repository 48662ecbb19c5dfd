"""Writes random BitNet checkpoints in each supported form, and the logits that `transformers` computes with them.

python bitnet_models.py FOLDER writes models that are wider than one group of the kernels. make-fixtures.py records
narrow ones.
"""
import json
import os
import sys
from pathlib import Path

# The BitNet layers of transformers would otherwise be compiled, which takes minutes and a C++ compiler.
os.environ["TORCHDYNAMO_DISABLE"] = "1"

import torch
from safetensors.torch import save_file
from transformers import AutoConfig, AutoModelForCausalLM
from transformers.integrations.bitnet import pack_weights

NARROW = dict(hidden_size=16, intermediate_size=24, num_attention_heads=2, num_key_value_heads=1)
WIDE = dict(hidden_size=160, intermediate_size=216, num_attention_heads=10, num_key_value_heads=5)
LOGITS_KEPT = 32

AUTO = dict(quant_method="bitnet", linear_class="autobitlinear", quantization_mode="offline")
ONLINE = dict(AUTO, quantization_mode="online")
# The keys of microsoft/bitnet-b1.58-2B-4T, with the vocabulary of the tiny model's tokenizer.
MICROSOFT = dict(
    architectures=["BitNetForCausalLM"],
    auto_map=dict(AutoConfig="configuration_bitnet.BitNetConfig", AutoModelForCausalLM="modeling_bitnet.BitNetForCausalLM"),
    hidden_act="relu2",
    max_position_embeddings=4096,
    rms_norm_eps=1e-5,
    rope_theta=500000.0,
    tie_word_embeddings=True,
    torch_dtype="bfloat16",
    vocab_size=512,
    quantization_config=AUTO,
)
# How the matrices of the blocks are stored, and the keys of config.json.
VARIANTS = {
    "autobitlinear": ("packed", MICROSOFT),
    "autobitlinear-unpacked": ("levels", dict(quantization_config=AUTO, attention_bias=True, hidden_act="silu")),
    "bitlinear": ("packed", dict(quantization_config=dict(quant_method="bitnet"), attention_bias=True)),
    "master": ("floats", dict(quantization_config=ONLINE, attention_bias=True)),
    "unquantised": ("floats", dict()),
    "llama": ("packed", dict(model_type="llama", quantization_config=dict(quant_method="bitnet", modules_to_not_convert=["lm_head"]))),
    "qwen3": ("floats", dict(model_type="qwen3", head_dim=12, quantization_config=ONLINE)),
}


def random_tensors(keys, storage):
    """The tensors that the architecture has without quantisation, with those of the blocks' matrices in `storage`."""
    plain = {key: value for key, value in keys.items() if key not in ("quantization_config", "auto_map")}
    model = AutoModelForCausalLM.from_config(AutoConfig.for_model(**plain))
    tensors = {}
    for name, parameter in model.named_parameters():
        size = parameter.shape[-1] ** -0.5
        if not name.endswith("_proj.weight") or storage == "floats":
            mean, deviation = (1, 0.4) if "norm" in name else (0, 1.5 * size)
            tensors[name] = torch.normal(mean, deviation, parameter.shape).bfloat16()
            continue
        levels = torch.randint(-1, 2, parameter.shape)
        tensors[name] = pack_weights(levels) if storage == "packed" else levels.bfloat16()
        scale = (1 + torch.rand(1)) * size
        is_divisor = "linear_class" not in keys["quantization_config"]
        tensors[f"{name}_scale"] = (1 / scale if is_divisor else scale).bfloat16()
    return tensors


@torch.no_grad()
def write_models(out, sizes, texts, length):
    torch.manual_seed(0)
    tokens = torch.randint(LOGITS_KEPT, (texts, length))
    logits = {"tokens": tokens.float()}
    for name, (storage, own_keys) in VARIANTS.items():
        keys = dict(model_type="bitnet", num_hidden_layers=2, vocab_size=LOGITS_KEPT, bos_token_id=1, eos_token_id=2, **sizes) | own_keys
        folder = out / name
        folder.mkdir(parents=True)
        (folder / "config.json").write_text(json.dumps(keys) + "\n")
        save_file(random_tensors(keys, storage), folder / "model.safetensors")
        model = AutoModelForCausalLM.from_pretrained(folder, dtype=torch.float32, attn_implementation="eager")
        # Quantised modules keep the type of their stored tensors, and the model itself refuses a cast.
        torch.nn.Module.float(model)
        logits[name] = model(tokens).logits[..., :LOGITS_KEPT].contiguous()
    save_file(logits, out / "logits.safetensors")


if __name__ == "__main__":
    write_models(Path(sys.argv[1]), WIDE, texts=32, length=5)
