"""Runs a model of transformers on texts, for the built-in loops of `serve_torch`."""


class TextModel:
    """Tokenises each batch when it is needed, so that a worker's texts take no memory between calls."""

    def __init__(self, tokenizer, tokens_max, device):
        if not isinstance(tokens_max, int) or tokens_max < 2:
            raise ValueError(f"tokens_max must be a whole number from 2, not {tokens_max!r}")
        self._tokenizer, self._device = tokenizer, device
        self._tokens_max = min(tokens_max, getattr(tokenizer, "model_max_length", tokens_max))

    def refuse_unfit(self, model, job, has_own_loss):
        if not job.is_text:
            raise ValueError("serve_torch has a tokenizer, and the data are no text: name their column under training.text")
        if job.predict != "text":
            if job.inputs > 2:
                raise ValueError(f"a tokenizer takes one text or a pair, and a sample has {job.inputs}: write your own loops")
            return
        if has_own_loss:
            raise ValueError("loss has no effect on texts without labels: leave it out, or write your own train")
        # A model that sees the tokens on both sides would be given the token that it is to predict.
        if hasattr(model, "can_generate") and (not model.can_generate() or model.config.is_encoder_decoder):
            remedy = "use AutoModelForCausalLM, or leave out tokenizer and write your own train and evaluate"
            raise ValueError(f"predict: text learns the next token, and this is no causal language model: {remedy}")

    def classify(self, model, texts):
        """The logits of each text, or pair of texts."""
        batch = self._tokenizer(texts, padding=True, truncation=True, max_length=self._tokens_max, return_tensors="pt")
        return _logits_of(model(**batch.to(self._device)))

    def score_next_tokens(self, model, samples):
        """For each sample, the mean cross-entropy of its tokens, and the share of them that the model predicts."""
        import torch

        encoded = [self._encode(sample) for sample in samples]
        length = max(len(tokens) for tokens, _ in encoded)
        inputs = torch.tensor([tokens + [0] * (length - len(tokens)) for tokens, _ in encoded], device=self._device)
        places = torch.arange(length, device=self._device)
        is_token = torch.stack([places < len(tokens) for tokens, _ in encoded])
        is_learned = (is_token & torch.stack([places >= first for _, first in encoded]))[:, 1:]
        # Prompt tuning puts the logits of its virtual tokens first.
        logits = _logits_of(model(input_ids=inputs, attention_mask=is_token.long()))[:, -length:-1][is_learned].float()
        targets, rows = inputs[:, 1:][is_learned], is_learned.nonzero()[:, 0]

        def average(values):
            return values.new_zeros(len(samples)).index_add(0, rows, values) / is_learned.sum(1).clamp(min=1)

        losses = torch.nn.functional.cross_entropy(logits, targets, reduction="none")
        return average(losses), average((logits.argmax(1) == targets).float())

    def _encode(self, sample):
        """The tokens of a sample, and the place of the first that is learned. All texts but the last are its prompt."""
        prompt, answer = self._split_tokens(sample)
        # A long prompt loses its beginning, so that some of the answer is always learned.
        room = max(self._tokens_max // 2, self._tokens_max - len(answer))
        if len(prompt) > room:
            # Models such as Llama expect their first token also in front of a prompt that was cut.
            first = prompt[:1] if prompt[0] == getattr(self._tokenizer, "bos_token_id", None) else []
            prompt = first + prompt[len(prompt) - room + len(first) :]
        return (prompt + answer)[: self._tokens_max], len(prompt)

    def _split_tokens(self, sample):
        """The tokens of the prompt, and those that are learned, which end with the tokenizer's end of a text."""
        *prompts, last = [sample] if isinstance(sample, str) else sample
        prompt = self._tokenizer("".join(prompts), verbose=False)["input_ids"] if prompts else []
        answer = self._tokenizer(last, add_special_tokens=not prompts, verbose=False)["input_ids"]
        end = self._tokenizer.eos_token_id
        return prompt, answer if end is None or answer[-1:] == [end] else [*answer, end]

    def describe_cuts(self, samples, predicts_text):
        """A warning if some samples have more tokens than are used; otherwise None."""
        if predicts_text:
            lengths = (sum(map(len, self._split_tokens(sample))) for sample in samples)
        else:
            lengths = map(len, self._tokenizer(list(samples), verbose=False)["input_ids"])
        if all(length <= self._tokens_max for length in lengths):
            return None
        return f"some texts have more than {self._tokens_max} tokens, and are cut: serve_torch(…, tokens_max=N) changes that"


def _logits_of(outputs):
    return getattr(outputs, "logits", outputs)
