"""Checks that a tied embedding travels once, and that transformers and peft load the result with the same logits."""
import numpy as np
import peft
import pytest
import torch
import transformers as hf
from checks import LANGUAGE_MODEL, Training, loss_by_transformers
from orrery_trainer import TrainedModel

SIZES = {"hidden_size": 8, "intermediate_size": 16, "num_hidden_layers": 1, "num_attention_heads": 2}
PRETRAINED_TOKENS, TOKENS = 5, 6
TOKEN_IDS = torch.tensor([[1, 5, 2, 4, 0]])


@pytest.fixture(autouse=True)
def working_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    torch.manual_seed(0)
    config = hf.LlamaConfig(**SIZES, vocab_size=PRETRAINED_TOKENS, initializer_range=0.5, tie_word_embeddings=True)
    hf.LlamaForCausalLM(config).save_pretrained("decoder")


def load_with_added_token():
    model = LANGUAGE_MODEL.from_pretrained("decoder")
    model.resize_token_embeddings(TOKENS, mean_resizing=False)
    return model


def count_embeddings(training):
    return sum(tuple(tensor["shape"]) == (TOKENS, SIZES["hidden_size"]) for tensor in training.tensors)


BOTH = ["embed_tokens", "lm_head"]
# The options of LoRA, whether the embedding is unfrozen, and how many different embeddings the model then has.
METHODS = {
    "a frozen embedding": ({}, False, 1),
    "an unfrozen embedding": ({}, True, 1),
    "trainable tokens": ({"trainable_token_indices": [5]}, False, 1),
    "one trained copy": ({"modules_to_save": ["embed_tokens"], "ensure_weight_tying": True}, False, 2),
    "two trained copies": ({"modules_to_save": BOTH}, False, 3),
}


@pytest.mark.parametrize("base", ["tiny", None])
@pytest.mark.parametrize("method", METHODS)
def test_an_adapter_with_an_added_token(method, base):
    options, is_unfrozen, embeddings = METHODS[method]

    def make_model(job=None):
        model = peft.get_peft_model(load_with_added_token(), peft.LoraConfig(task_type="CAUSAL_LM", r=2, **options))
        if is_unfrozen:
            model.get_input_embeddings().weight.requires_grad_()
        return model

    training = Training(make_model, "text", base=base)
    assert count_embeddings(training) == embeddings
    training.train()
    loss = pytest.approx(training.call("evaluate")[0]["loss"], abs=1e-4)
    training.server._built_for = None  # As in a new process, which learns of the drawn tensors from the request.
    assert training.call("evaluate")[0]["loss"] == loss

    torch.manual_seed(7)
    tuned = TrainedModel("model.safetensors").save_adapter(make_model, "adapter")
    loaded = peft.PeftModel.from_pretrained(load_with_added_token(), "adapter")
    assert loss_by_transformers(loaded, "text") == loss
    assert torch.allclose(loaded(TOKEN_IDS).logits, tuned(TOKEN_IDS).logits, atol=1e-5)


WHOLE_MODELS = {
    "gpt2": lambda: hf.GPT2LMHeadModel(hf.GPT2Config(vocab_size=TOKENS, n_embd=8, n_layer=1, n_head=2, n_positions=16)),
    "bert": lambda: hf.BertForMaskedLM(hf.BertConfig(**SIZES, vocab_size=TOKENS)),
    "t5": lambda: hf.T5ForConditionalGeneration(
        hf.T5Config(vocab_size=TOKENS, d_model=8, d_kv=4, d_ff=16, num_layers=1, num_heads=2, decoder_start_token_id=0)
    ),
}


@pytest.mark.parametrize("family", WHOLE_MODELS)
def test_transformers_opens_the_file_of_a_whole_training(family):
    def make_model(job=None):
        torch.manual_seed(1)
        return WHOLE_MODELS[family]()

    def step(model, job=None):
        model.eval()(input_ids=TOKEN_IDS, labels=TOKEN_IDS).loss.backward()
        torch.optim.SGD(model.parameters(), lr=0.5).step()
        return {"loss": 1}

    training, plain = Training(make_model, "text", base=None, tokenizer=None, train=step), make_model()
    assert len(training.weights) == plain.num_parameters()
    training.train()
    step(plain)
    plain.config.save_pretrained(".")
    loaded = type(plain).from_pretrained(".")
    assert loaded.get_output_embeddings().weight is loaded.get_input_embeddings().weight
    assert torch.allclose(*(model(input_ids=TOKEN_IDS, labels=TOKEN_IDS).logits for model in (loaded, plain)), atol=1e-5)


def test_dp_sgd_clips_a_tied_embedding_once():
    pytest.importorskip("opacus")
    training = Training(lambda job=None: WHOLE_MODELS["gpt2"](), "text", ["a good film"], base=None)
    privacy = {"mechanism": "dp-sgd", "clip": 0.1, "noiseMultiplier": 1e-9, "samplingRate": 1, "steps": 1, "secret": "00" * 32}
    _, weights = training.call("train", batch=1, rate=1, optimizer="sgd", momentum=0, weightDecay=0, privacy=privacy)
    assert np.linalg.norm(weights - training.weights) == pytest.approx(0.1, rel=1e-3)
