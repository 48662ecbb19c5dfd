"""Checks the SDK's loops for text and `save_adapter`, on tiny models with random weights, against transformers and peft."""
import json
import os
import shutil

import numpy as np
import peft
import pytest
import torch
import transformers as hf
from orrery_trainer import TrainedModel, channel, drawn, pytorch
from orrery_trainer.digests import digest_of
from orrery_trainer.torch_state import held_tensors
from safetensors.numpy import save_file
from tokenizers import Tokenizer, models, pre_tokenizers

WORDS = ["<end>", "a", "good", "bad", "film", "very"]
TEXTS = ["a good film", "a very bad film", "good", "very very bad"] * 2
CLASSIFIER, LANGUAGE_MODEL = hf.AutoModelForSequenceClassification, hf.AutoModelForCausalLM
words = Tokenizer(models.WordLevel({word: at for at, word in enumerate(WORDS)}, "<end>"))
words.pre_tokenizer = pre_tokenizers.Whitespace()
tokenizer = hf.PreTrainedTokenizerFast(tokenizer_object=words, eos_token="<end>", pad_token="<end>")


@pytest.fixture(scope="module")
def bases(tmp_path_factory):
    """No encoder has a head, and the bare one has no pooler either, so loading it as a classifier draws them."""
    folder = tmp_path_factory.mktemp("bases")
    torch.manual_seed(0)
    sizes = {"vocab_size": 6, "hidden_size": 8, "intermediate_size": 16, "num_hidden_layers": 1, "num_attention_heads": 2}
    hf.BertModel(hf.BertConfig(**sizes, initializer_range=0.5)).save_pretrained(folder / "encoder")
    hf.BertModel(hf.BertConfig(**sizes, initializer_range=0.5), add_pooling_layer=False).save_pretrained(folder / "bare")
    hf.LlamaForCausalLM(hf.LlamaConfig(**sizes, initializer_range=0.5)).save_pretrained(folder / "decoder")
    return folder


@pytest.fixture(autouse=True)
def working_folder(bases, tmp_path, monkeypatch):
    shutil.copytree(bases, tmp_path, dirs_exist_ok=True)
    monkeypatch.chdir(tmp_path)


class Training:
    """Sends the trainer the requests that Orrery would, and writes its model file."""

    def __init__(self, make_model, predict, samples=TEXTS, **options):
        servers = []
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(pytorch, "answer_requests", servers.append)
            pytorch.serve_torch(make_model, **{"tokenizer": tokenizer, "base": "tiny", **options})
        (self.server,) = servers
        rows = [[sample] if isinstance(sample, str) else sample for sample in samples]
        classes = 1 if predict == "text" else 2
        self.head = {"seed": 1, "data": {"shape": [len(rows[0])], "classes": classes, "predict": predict, "isText": True}}
        self.samples = {
            "x": np.array([[len(text) for text in row] for row in rows], np.float32),
            "y": np.arange(len(rows), dtype=np.int32) % classes,
            "text": np.frombuffer("".join(map("".join, rows)).encode(), np.uint8),
        }
        with pytest.MonkeyPatch.context() as patch:
            # A second model in this process takes the place of the process that finds the drawn tensors.
            torch.manual_seed(3)
            digests = {name: digest_of({name: tensor}) for name, tensor in held_tensors(make_model()).items()}
            patch.setattr(drawn, "_run_probe", lambda _head: digests)
            patch.setattr(channel, "is_serving", True)
            reply, parts = self.server.answer({**self.head, "call": "initialize"}, {})
        self.adapter_metadata = {"orrery.adapter": json.dumps(reply["adapter"])} if "adapter" in reply else {}
        travelling = [(tensor, np.array(part)) for tensor, part in zip(reply["tensors"], parts) if "viewOf" not in tensor]
        self.tensors, self.weights = [tensor for tensor, _ in travelling], np.concatenate([part for _, part in travelling])

    def call(self, call, **settings):
        head = {**self.head, "call": call, "tensors": self.tensors, **settings}
        reply, parts = self.server.answer(head, {"weights": self.weights.copy(), **self.samples})
        return reply, np.concatenate([np.zeros(0, np.float32), *map(np.array, parts)])

    def train(self, **settings):
        reply, self.weights = self.call("train", epochs=2, batch=4, rate=0.05, optimizer="adam", weightDecay=0, **settings)
        ends = np.cumsum([np.prod(tensor["shape"], dtype=int) for tensor in self.tensors])
        named = {one["name"]: part.reshape(one["shape"]) for one, part in zip(self.tensors, np.split(self.weights, ends))}
        predict = self.head["data"]["predict"]
        encoding = {"kind": "text", "shape": [1, 1, 1], "predicts": predict, "outputs": [] if predict == "text" else ["up", "down"]}
        metadata = {"orrery.encoding": json.dumps(encoding)}
        if base := reply.get("base"):
            metadata.update({"orrery.base": base["name"], "orrery.base.sha256": base["sha256"]})
            metadata.update({"orrery.base.exceptions": json.dumps(base["exceptions"])} if "exceptions" in base else {})
        metadata.update(self.adapter_metadata)
        save_file(named, "model.safetensors", metadata)
        return reply


def loss_by_transformers(model, predict):
    """The mean loss of all labels, with each text taken alone."""
    losses, counts = [], []
    for row, text in enumerate(TEXTS):
        tokens = tokenizer(text + " <end>" * (predict == "text"), return_tensors="pt").input_ids
        labels = tokens if predict == "text" else torch.tensor([row % 2])
        # Only the virtual tokens of a learned prompt predict the first token. Prefix tuning has none among its inputs.
        config = getattr(model, "active_peft_config", None)
        predicts_first = getattr(config, "is_prompt_learning", False) and config.peft_type != "PREFIX_TUNING"
        counts.append(labels.numel() - (predict == "text" and not predicts_first))
        losses.append(model.eval()(input_ids=tokens, attention_mask=torch.ones_like(tokens), labels=labels).loss.item())
    return np.average(losses, weights=counts)


def maker(base, config, unfrozen=(), **options):
    def make_model(job=None):
        model = peft.get_peft_model((LANGUAGE_MODEL if base == "decoder" else CLASSIFIER).from_pretrained(base), config(), **options)
        for name, parameter in model.named_parameters():
            parameter.requires_grad_(parameter.requires_grad or any(part in name for part in unfrozen))
        return model

    return make_model


def lora(task="SEQ_CLS", **options):
    return lambda: peft.LoraConfig(task_type=task, r=2, **options)


def prompt(config, task, **options):
    return lambda: config(task_type=task, num_virtual_tokens=2, **options)


METHODS = {
    "lora": ("encoder", lora(), {}),
    "lora with all biases": ("encoder", lora(bias="all"), {}),
    "dora": ("decoder", lora("CAUSAL_LM", use_dora=True), {}),
    "pissa": ("decoder", lora("CAUSAL_LM", init_lora_weights="pissa"), {}),
    "modules_to_save": ("decoder", lora("CAUSAL_LM", modules_to_save=["lm_head", "norm"]), {}),
    "trainable tokens": ("decoder", lora("CAUSAL_LM", trainable_token_indices=[1, 2]), {}),
    "ia3": ("encoder", lambda: peft.IA3Config(task_type="SEQ_CLS"), {}),
    "vera": ("decoder", lambda: peft.VeraConfig(task_type="CAUSAL_LM", r=2), {}),
    "loha": ("decoder", lambda: peft.LoHaConfig(task_type="CAUSAL_LM", r=2, target_modules=["q_proj"]), {}),
    "layer norms": ("decoder", lambda: peft.LNTuningConfig(task_type="CAUSAL_LM"), {}),
    "prompt tuning": ("decoder", prompt(peft.PromptTuningConfig, "CAUSAL_LM"), {}),
    "prompt tuning of a classifier": ("encoder", prompt(peft.PromptTuningConfig, "SEQ_CLS"), {}),
    "prefix tuning": ("decoder", prompt(peft.PrefixTuningConfig, "CAUSAL_LM"), {}),
    "p-tuning": ("decoder", prompt(peft.PromptEncoderConfig, "CAUSAL_LM", encoder_hidden_size=4), {}),
    "an adapter with a name": ("encoder", lora(), {"adapter_name": "mine"}),
    "layers that peft does not know to be trained": ("encoder", lora(), {"unfrozen": ["LayerNorm"]}),
    "such layers beside a prompt": ("encoder", prompt(peft.PromptTuningConfig, "SEQ_CLS"), {"unfrozen": ["pooler"]}),
    "a head that peft does not know": ("encoder", lora(None), {"unfrozen": ["classifier"]}),
    "a drawn pooler": ("bare", lora(), {}),
    "no base": ("bare", lora(), {"base": None}),
}


@pytest.mark.parametrize("method", METHODS)
def test_the_adapter_gives_the_loss_of_the_training(method):
    base, config, options = METHODS[method]
    of_training = {key: value for key, value in options.items() if key == "base"}
    make_model = maker(base, config, **{key: value for key, value in options.items() if key not in of_training})
    predict = "text" if base == "decoder" else "classes"
    training = Training(make_model, predict, **of_training)
    before = training.call("evaluate")[0]["loss"]
    training.train()
    after = training.call("evaluate")[0]["loss"]
    assert abs(after - before) > 1e-3

    torch.manual_seed(7)
    TrainedModel("model.safetensors").save_adapter(make_model, "out/adapter")
    loaded = peft.PeftModel.from_pretrained((LANGUAGE_MODEL if base == "decoder" else CLASSIFIER).from_pretrained(base), "out/adapter")
    assert loss_by_transformers(loaded, predict) == pytest.approx(after, abs=1e-4)
    assert os.listdir("out") == ["adapter"]
    with open("out/adapter/orrery.json") as file:
        description = json.load(file)
    expected = {"format": 1, "base": of_training.get("base", "tiny"), "predicts": predict}
    assert description.items() >= {**expected, "outputs": [] if predict == "text" else ["up", "down"]}.items()


def test_frozen_lora_matrices_are_saved_and_the_base_is_recognised():
    def make_model(job=None):
        model = maker("encoder", lora())()
        for name, parameter in model.named_parameters():
            if "lora_A" in name:
                parameter.requires_grad_(False)
        return model

    def load(module):
        return loss_by_transformers(TrainedModel("model.safetensors").load_into(module), "classes")

    training = Training(make_model, "classes")
    training.train()
    loss = pytest.approx(training.call("evaluate")[0]["loss"], abs=5e-5)
    # Two layers have two matrices each. Beside the head's two trained tensors is its drawn original weight.
    assert len(training.tensors) == 2 * 2 + 2 + 1

    torch.manual_seed(7)
    model = make_model()
    assert load(model) == loss
    model.save_pretrained("adapter")
    assert load(peft.PeftModel.from_pretrained(CLASSIFIER.from_pretrained("encoder"), "adapter")) == loss
    model.get_input_embeddings().weight.data[1, 1] += 0.01
    with pytest.raises(ValueError, match="other_base=True"):
        load(model)


@pytest.mark.parametrize("change", [{"lora_alpha": 32}, {"use_rslora": True}, {"alpha_pattern": {"query": 32}}])
@pytest.mark.parametrize("base", ["tiny", None])
def test_a_setting_that_keeps_all_shapes_must_be_that_of_the_training(change, base):
    Training(maker("encoder", lora(lora_alpha=8, lora_dropout=0.1)), "classes", base=base).train()
    trained = TrainedModel("model.safetensors")
    with pytest.raises(ValueError, match=f"was trained with {next(iter(change))}="):
        trained.save_adapter(maker("encoder", lora(**change)), "adapter")
    assert not os.path.exists("adapter")
    trained.save_adapter(maker("encoder", lora(lora_alpha=8.0)), "adapter")


def test_nothing_is_written_if_the_adapter_would_be_wrong():
    make_model = maker("encoder", lora())
    Training(make_model, "classes").train()
    trained, other = TrainedModel("model.safetensors"), make_model()
    other.get_input_embeddings().weight.data[1, 1] += 0.01
    with pytest.raises(ValueError, match="was trained on the base 'tiny'"):
        trained.save_adapter(other, "adapter")
    with pytest.raises(TypeError, match="needs a model of get_peft_model"):
        trained.save_adapter(CLASSIFIER.from_pretrained("encoder"), "adapter")
    with pytest.raises(FileExistsError):
        trained.save_adapter(make_model, "encoder")

    make_model = maker("encoder", lora(), unfrozen=["query.base_layer.weight"])
    Training(make_model, "classes").train()
    with pytest.raises(ValueError, match="query.base_layer.weight, and an adapter cannot hold"):
        TrainedModel("model.safetensors").save_adapter(make_model, "adapter")
    assert sorted(os.listdir()) == ["bare", "decoder", "encoder", "model.safetensors"]


@pytest.mark.parametrize("read", [
    lambda config: config.get("alpha", 16),
    lambda config: config["alpha"] if "alpha" in config else 16,
    lambda config: config["alpha"] if config else 16,
    lambda config: {"alpha": 16, **config}["alpha"],
    lambda config: config.copy().pop("alpha", 16),
    lambda config: config.setdefault("alpha", 16),
])
def test_a_function_that_reads_the_config_needs_that_of_the_training(read):
    def make_model(job=None):
        alpha = 32 if job is None else read(job.config)
        return peft.get_peft_model(CLASSIFIER.from_pretrained("encoder"), peft.LoraConfig(task_type="SEQ_CLS", lora_alpha=alpha))

    Training(lambda job=None: make_model(), "classes").train()
    trained = TrainedModel("model.safetensors")
    with pytest.raises(ValueError, match="pass the scenario's trainerConfig"):
        trained.save_adapter(make_model, "adapter")
    trained.save_adapter(make_model, "adapter", config={"alpha": 32})
    assert peft.PeftConfig.from_pretrained("adapter").lora_alpha == 32


def test_only_the_answer_to_a_prompt_is_learned():
    reply, _ = Training(maker("decoder", lora("CAUSAL_LM")), "text", [("a very ", "good film")]).call("evaluate")
    tokens = torch.tensor([[1, 5, 2, 4, 0]])
    expected = LANGUAGE_MODEL.from_pretrained("decoder")(tokens, labels=torch.tensor([[-100, -100, 2, 4, 0]]))
    assert reply["loss"] == pytest.approx(expected.loss.item(), abs=1e-5)
    assert reply["accuracy"] == pytest.approx((expected.logits[0, 1:4].argmax(1) == tokens[0, 2:]).float().mean().item())


def test_a_pair_of_texts_is_classified():
    training = Training(maker("encoder", lora()), "classes", [("a film", "good"), ("a film", "bad")])
    first, second = training.call("evaluate", wantsOutputs=True)[1].reshape(2, 2)
    assert not np.allclose(first, second)


def test_cut_texts_and_unfit_models_are_reported():
    make_model = maker("encoder", lora())
    assert "warning" not in Training(make_model, "classes").train()
    assert "more than 3 tokens, and are cut" in Training(make_model, "classes", tokens_max=3).train()["warning"]
    with pytest.raises(ValueError, match="no causal language model"):
        Training(make_model, "text")
    with pytest.raises(ValueError, match="give serve_torch a tokenizer"):
        Training(make_model, "classes", tokenizer=None).train()


@pytest.mark.parametrize("predict", ["classes", "text"])
@pytest.mark.parametrize("persons", [None, 4])
def test_dp_sgd_clips_each_text(predict, persons):
    pytest.importorskip("opacus")
    make_model = maker("decoder", lora("CAUSAL_LM")) if predict == "text" else maker("encoder", lora())
    training = Training(make_model, predict)
    privacy = {"mechanism": "dp-sgd", "clip": 1e-3, "noiseMultiplier": 1e-6, "samplingRate": 1, "steps": 1, "secret": "00" * 32}
    if persons:
        privacy["persons"], training.samples["rowsOfPersons"] = persons, np.full(persons, 2, np.int32)
    reply, weights = training.call("train", batch=8, rate=1, optimizer="sgd", momentum=0, weightDecay=0, privacy=privacy)
    assert reply["privacy"]["steps"] == 1 and "warning" not in reply
    assert 1e-5 < np.linalg.norm(weights - training.weights) <= 1.001e-3
