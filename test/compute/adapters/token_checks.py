"""Checks the tokens, labels, losses and steps of the SDK's loops for text against a plain loop of transformers."""
import copy
import json

import numpy as np
import pytest
import torch
import transformers as hf
from checks import Training
from tokenizers import Tokenizer, models, pre_tokenizers, processors

WORDS = ["<pad>", "<s>", "</s>", "<unk>", "<turn>", "<stop>", "user", "assistant", "a", "b", "c", "d", "ab", "\n"]
SPECIAL = {"pad_token": "<pad>", "bos_token": "<s>", "eos_token": "</s>", "unk_token": "<unk>"}
CHAT_TEMPLATE = (
    "<s>{% for message in messages %}<turn>{{ message.role }} {{ message.content }}<stop>{{ '\n' }}{% endfor %}"
    "{% if add_generation_prompt %}<turn>assistant {% endif %}"
)
IGNORED = -100

# By the model whose tokenizer acts so: where it adds tokens, its settings, and what a learned text begins with.
TOKENIZERS = {
    "GPT-2": ("$A", {"pad_token": None}, ""),
    "Qwen": ("$A", {"pad_token": "</s>"}, ""),
    "Llama": ("<s> $A", {"pad_token": "</s>", "padding_side": "left"}, "<s> "),
    "T5": ("$A </s>", {"bos_token": None}, ""),
    "RoBERTa": ("<s> $A </s>", {}, "<s> "),
    "BERT": ("<s> $A </s>", {"bos_token": None, "eos_token": None}, "<s> "),
}


def make_tokenizer(template, **settings):
    inner = Tokenizer(models.WordLevel({word: at for at, word in enumerate(WORDS)}, "<unk>"))
    inner.pre_tokenizer = pre_tokenizers.Sequence([pre_tokenizers.Split(" ", "removed"), pre_tokenizers.Split("\n", "isolated")])
    inner.post_processor = processors.TemplateProcessing(template, f"{template} $B:1", [("<s>", 1), ("</s>", 2)])
    inner.add_special_tokens(WORDS[:6])
    return hf.PreTrainedTokenizerFast(tokenizer_object=inner, **{**SPECIAL, **settings})


def make_gpt2(kind=hf.GPT2LMHeadModel, **settings):
    """Its positions are absolute, so padding in the wrong place shows."""
    torch.manual_seed(0)
    dropouts = {"resid_pdrop": 0, "embd_pdrop": 0, "attn_pdrop": 0, "bos_token_id": 1, "eos_token_id": 2}
    sizes = {"vocab_size": len(WORDS), "n_embd": 8, "n_layer": 1, "n_head": 2, "n_positions": 32}
    return kind(hf.GPT2Config(**sizes, **dropouts, initializer_range=0.5, **settings))


def start(model, predict, samples, tokenizer, **options):
    return Training(lambda job=None: copy.deepcopy(model), predict, samples, tokenizer=tokenizer, base=None, **options)


def collate(sequences):
    """A batch of sequences that are written as words. The words before a "|" are not learned."""
    rows = []
    for sequence in sequences:
        prompt, _, answer = sequence.rpartition("|")
        prompt, answer = ([WORDS.index(word) for word in part.split(" ") if word] for part in (prompt, answer))
        rows.append((prompt + answer, [1] * len(prompt + answer), [IGNORED] * len(prompt) + answer))
    fills = {"input_ids": 0, "attention_mask": 0, "labels": IGNORED}
    return {
        name: torch.nn.utils.rnn.pad_sequence([*map(torch.tensor, column)], batch_first=True, padding_value=fill)
        for (name, fill), column in zip(fills.items(), zip(*rows))
    }


def gradient_of(model, loss):
    return dict(zip(dict(model.named_parameters()), torch.autograd.grad(loss, list(model.parameters()))))


def assert_step(training, gradients, **settings):
    """One step of plain SGD over all samples must subtract these gradients."""
    _, weights = training.call("train", batch=100, rate=1, optimizer="sgd", momentum=0, weightDecay=0, **settings)
    ends = np.cumsum([np.prod(tensor["shape"], dtype=int) for tensor in training.tensors])
    steps = dict(zip((tensor["name"] for tensor in training.tensors), np.split(training.weights - weights, ends)))
    for name, gradient in gradients.items():
        np.testing.assert_allclose(steps[name], gradient.flatten(), atol=1e-4)


def assert_learns(samples, sequences, tokenizer, **options):
    """The figures and the step for `samples` are those that transformers gives for `sequences`."""
    model, batch = make_gpt2(), collate(sequences)
    training, expected = start(model, "text", samples, tokenizer, **options), model(**batch)
    labels = batch["labels"][:, 1:]
    is_right = (expected.logits[:, :-1].argmax(2) == labels)[labels != IGNORED]
    reply, _ = training.call("evaluate")
    assert reply["loss"] == pytest.approx(expected.loss.item(), abs=1e-5)
    assert reply["scoredTokens"] == len(is_right)
    assert reply["accuracy"] == pytest.approx(is_right.float().mean().item())
    assert_step(training, gradient_of(model, expected.loss))


@pytest.mark.parametrize("name", TOKENIZERS)
def test_all_tokens_weigh_alike_and_each_text_ends_once(name):
    template, settings, opening = TOKENIZERS[name]
    # They fill more than one batch of an evaluation.
    texts = ["a b c d " * count + "c" for count in (0, 1, 5, 0, 2, 0, 0, 1, 6, 3)]
    sequences = [f"{opening}{text} </s>" for text in texts]
    written = [*texts, "a b</s>", f"{opening.strip()}c d</s>"]
    assert_learns(written, [*sequences, f"{opening}a b </s>", f"{opening}c d </s>"], make_tokenizer(template, **settings))


@pytest.mark.parametrize("name", TOKENIZERS)
def test_only_the_answer_is_learned_and_no_token_precedes_it(name):
    template, settings, opening = TOKENIZERS[name]
    sequences = {
        ("a b", " c", " d a"): "a b c | d a </s>",
        ("a b", "", " d"): "a b | d </s>",
        ("", "", "d c"): "| d c </s>",
        ("c a", "", "b d"): "c | ab d </s>",
        ("c d", "", ""): "c d | </s>",
    }
    assert_learns(list(sequences), [opening + one for one in sequences.values()], make_tokenizer(template, **settings))


@pytest.mark.parametrize(("side", "sample", "sequence"), [
    ("right", "a b c d a b c", "<s> a b c d a"),
    ("left", "a b c d a b c", "<s> d a b c </s>"),
    ("right", ("a b c d a b c", " d"), "<s> a b c | d </s>"),
    ("left", ("a b c d a b c", " d d a a"), "<s> b c | d d a"),
    ("right", ("a", " d d a a b"), "<s> a | d d a a"),
])
def test_a_cut_text_keeps_its_first_token_and_some_of_its_answer(side, sample, sequence):
    assert_learns([sample], [sequence], make_tokenizer("<s> $A </s>", truncation_side=side), tokens_max=6)


def test_the_end_counts_as_a_token_for_the_warning():
    def train(text):
        training = start(make_gpt2(), "text", [text], make_tokenizer("<s> $A"), tokens_max=6)
        return training.call("train", rate=0.1, optimizer="adam", weightDecay=0)[0]

    assert "warning" not in train("a b c d")
    assert "are cut" in train("a b c d a")["warning"]


def test_texts_without_a_token_to_predict_have_no_loss():
    reply, _ = start(make_gpt2(), "text", ["a", "b"], make_tokenizer("$A", eos_token=None)).call("evaluate")
    assert reply["loss"] is None


QUESTION, ANSWER = {"role": "user", "content": "a b"}, {"role": "assistant", "content": "c"}
RENDERED = "<s><turn>user a b<stop>\n<turn>assistant c<stop>\n"
WHOLE, ANSWERED = (f"<s> <turn> user a b <stop> \n <turn> assistant {mark} c <stop> \n" for mark in ("", "|"))
SHAREGPT = [{"from": message["role"], "value": message["content"]} for message in (QUESTION, ANSWER)]


@pytest.mark.parametrize("template", ["$A", "<s> $A", "<s> $A </s>"])
@pytest.mark.parametrize(("sample", "sequence"), [
    (json.dumps([QUESTION, ANSWER]), WHOLE),
    (json.dumps(SHAREGPT), WHOLE),
    (RENDERED, WHOLE),
    ((json.dumps([QUESTION]), json.dumps([ANSWER])), ANSWERED),
    ((json.dumps([QUESTION]), "c"), ANSWERED),
    (("", json.dumps([QUESTION]), json.dumps([ANSWER])), ANSWERED),
    (("<s><turn>user a b<stop>\n<turn>assistant ", "c<stop>\n"), ANSWERED),
])
def test_a_conversation_has_the_tokens_of_the_chat_template(template, sample, sequence):
    assert_learns([sample], [sequence], make_tokenizer(template, chat_template=CHAT_TEMPLATE))


def test_a_conversation_needs_a_chat_template():
    with pytest.raises(ValueError, match="set tokenizer.chat_template"):
        start(make_gpt2(), "text", [json.dumps([QUESTION, ANSWER])], make_tokenizer("$A")).call("evaluate")


def test_a_sample_is_formatted_as_text_or_as_a_conversation():
    tokenizer = make_tokenizer("<s> $A", chat_template=CHAT_TEMPLATE)
    assert_learns([("a", "c")], ["<s> d a \n | c </s>"], tokenizer, format_sample=lambda task, answer: (f"d {task}\n", answer))
    assert_learns(["a b"], [ANSWERED], tokenizer, format_sample=lambda task: ([{"role": "user", "content": task}], [ANSWER]))
    with pytest.raises(TypeError, match="format_sample must return"):
        start(make_gpt2(), "text", ["a"], tokenizer, format_sample=lambda task: [task, task]).call("evaluate")


def test_dp_sgd_steps_by_the_mean_of_each_texts_own_gradient():
    pytest.importorskip("opacus")
    model, texts = make_gpt2(), ["a", "b c d a b c d", "c c"]
    loss = sum(model(**collate([f"{text} </s>"])).loss for text in texts) / len(texts)
    privacy = {"mechanism": "dp-sgd", "clip": 1e3, "noiseMultiplier": 1e-10, "samplingRate": 1, "steps": 1, "secret": "00" * 32}
    assert_step(start(model, "text", texts, make_tokenizer("$A")), gradient_of(model, loss), privacy=privacy)


@pytest.mark.parametrize("pad_of_model", [None, 0, 2])
@pytest.mark.parametrize("settings", [{}, {"pad_token": None}, {"pad_token": "</s>"}, {"padding_side": "left"}, {"truncation_side": "left"}])
@pytest.mark.parametrize("samples", [["a", "b c d a b c d", "c c", "d b a"], [("a", "b c"), ("d c b a", "")]])
def test_a_classifier_gives_each_text_the_outputs_that_it_has_alone(samples, settings, pad_of_model):
    model, tokenizer = make_gpt2(hf.GPT2ForSequenceClassification, pad_token_id=pad_of_model), make_tokenizer("<s> $A", **settings)
    alone = torch.cat([model(**tokenizer([one], truncation=True, max_length=6, return_tensors="pt")).logits for one in samples])
    training = start(model, "classes", samples, tokenizer, tokens_max=6)
    np.testing.assert_allclose(training.call("predict")[1], alone.detach().flatten(), atol=1e-5)
    assert_step(training, gradient_of(model, torch.nn.functional.cross_entropy(alone, torch.arange(len(samples)) % 2)))


@pytest.mark.parametrize("sample", [json.dumps([QUESTION, ANSWER]), RENDERED])
def test_a_classifier_gets_a_conversation_with_one_first_token(sample):
    model = make_gpt2(hf.GPT2ForSequenceClassification)
    training = start(model, "classes", [sample], make_tokenizer("<s> $A", chat_template=CHAT_TEMPLATE))
    np.testing.assert_allclose(training.call("predict")[1], model(collate([WHOLE])["input_ids"]).logits.detach()[0], atol=1e-5)
