"""The model. Every site loads the same base for itself."""
from peft import LoraConfig, get_peft_model
from transformers import AutoModelForCausalLM, AutoTokenizer

BASE = "distilbert/distilgpt2"  # A model of Hugging Face, or the absolute path of a folder.

tokenizer = AutoTokenizer.from_pretrained(BASE)


def make_model(job=None):
    lora = LoraConfig(task_type="CAUSAL_LM", r=8, lora_alpha=16, target_modules=["c_attn"], fan_in_fan_out=True)
    return get_peft_model(AutoModelForCausalLM.from_pretrained(BASE), lora)
