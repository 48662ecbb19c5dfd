"""Runs a model of transformers on texts, for the built-in loops of `serve_torch`. Tokens and labels are those of TRL."""
import json
import os


class TextModel:
    """Tokenises each batch when it is needed, so that a worker's texts take no memory between calls."""

    def __init__(self, tokenizer, tokens_max, device, format_sample=None):
        if not isinstance(tokens_max, int) or tokens_max < 2:
            raise ValueError(f"tokens_max must be a whole number from 2, not {tokens_max!r}")
        self._tokenizer, self._device, self._format_sample = tokenizer, device, format_sample
        self._tokens_max = min(tokens_max, tokenizer.model_max_length)
        self._opening, closing = _find_added_tokens(tokenizer)
        self._closing = closing or ([] if tokenizer.eos_token_id is None else [tokenizer.eos_token_id])
        self._written_opening = "".join(tokenizer.convert_ids_to_tokens(self._opening))
        self._written_ends = _list_written_ends(tokenizer, self._closing)

    def refuse_unfit(self, model, job, has_own_loss):
        if not job.is_text:
            raise ValueError("serve_torch has a tokenizer, and the data are no text: name their column under training.text")
        if job.predict != "text":
            if job.inputs > 2 and self._format_sample is None:
                raise ValueError(f"a tokenizer takes one text or a pair, and a sample has {job.inputs}: join them with format_sample")
            return
        if has_own_loss:
            raise ValueError("loss has no effect on texts without labels: leave it out, or write your own train")
        # A model that sees the tokens on both sides would be given the token that it is to predict.
        if hasattr(model, "can_generate") and (not model.can_generate() or model.config.is_encoder_decoder):
            remedy = "use AutoModelForCausalLM, or leave out tokenizer and write your own train and evaluate"
            raise ValueError(f"predict: text learns the next token, and this is no causal language model: {remedy}")

    def refuse_unrendered(self, samples):
        """Without a chat template, the model would learn the JSON in which the conversations are stored."""
        if not self._tokenizer.chat_template and all(_read_messages(self._list_parts(sample)[0]) for sample in samples):
            raise ValueError("the texts are conversations, and the tokenizer has no chat template: set tokenizer.chat_template")

    def classify(self, model, samples):
        """The logits that each text, or pair of texts, has alone."""
        import torch

        encoded = [self._encode_labelled(sample, truncation=True, max_length=self._tokens_max) for sample in samples]
        can_pad = self._is_padding_ignored(model)
        batches = [encoded] if can_pad else [[one] for one in encoded]
        inputs = (self._tokenizer.pad(batch, padding=can_pad, return_tensors="pt", verbose=False) for batch in batches)
        return torch.cat([torch.atleast_1d(_logits_of(model(**batch.to(self._device)))) for batch in inputs])

    def _is_padding_ignored(self, model):
        """Padding on the left moves the positions, and a causal model finds a text's end by the pad token of its config."""
        pad = self._tokenizer.pad_token_id
        pad_of_model = getattr(getattr(model, "config", None), "pad_token_id", pad)
        return self._tokenizer.padding_side == "right" and pad is not None and pad == pad_of_model

    def score_next_tokens(self, model, samples):
        """For each sample: the summed cross-entropy of its learned tokens, how many the model predicts, and their number."""
        import torch

        encoded = [self._cut(*self._encode(sample)) for sample in samples]
        length = max(len(tokens) for tokens, _ in encoded)
        # No token of a causal model sees the padding on its right, so the tokenizer's side and pad token do not matter.
        inputs = torch.tensor([tokens + [0] * (length - len(tokens)) for tokens, _ in encoded], device=self._device)
        places = torch.arange(length, device=self._device)
        is_token = torch.stack([places < len(tokens) for tokens, _ in encoded])
        logits = _logits_of(model(input_ids=inputs, attention_mask=is_token.long()))

        # Nothing predicts the first token, except under prompt tuning, which puts the logits of its virtual tokens first.
        first = int(logits.shape[1] == length)
        is_learned = (is_token & torch.stack([places >= start for _, start in encoded]))[:, first:]
        logits = logits[:, first - length - 1:-1][is_learned].float()
        targets, rows = inputs[:, first:][is_learned], is_learned.nonzero()[:, 0]

        def sum_by_sample(values):
            return values.new_zeros(len(samples)).index_add(0, rows, values)

        losses = torch.nn.functional.cross_entropy(logits, targets, reduction="none")
        return sum_by_sample(losses), sum_by_sample((logits.argmax(1) == targets).long()), is_learned.sum(1)

    def describe_cuts(self, samples, predicts_text):
        """A warning if some samples have more tokens than are used; otherwise None."""
        encoded = (self._encode(sample)[0] if predicts_text else self._encode_labelled(sample)["input_ids"] for sample in samples)
        if all(len(tokens) <= self._tokens_max for tokens in encoded):
            return None
        return f"some texts have more than {self._tokens_max} tokens, and are cut: serve_torch(…, tokens_max=N) changes that"

    def _list_parts(self, sample):
        """The texts of a sample's columns, or what `format_sample` makes of them."""
        if self._format_sample is not None:
            sample = self._format_sample(*sample) if isinstance(sample, tuple) else self._format_sample(sample)
        parts = sample if isinstance(sample, tuple) else (sample,)
        if not parts or not all(isinstance(part, str) or _read_messages(part) for part in parts):
            raise TypeError("format_sample must return a text, a list of messages with role and content, or a tuple of these")
        return parts

    def _find_conversation(self, parts):
        """The messages of each part, or None for plain texts. A plain text after a conversation is the assistant's answer."""
        if not self._tokenizer.chat_template:
            return None
        prompts, last = [_read_messages(part) for part in parts[:-1] if part], _read_messages(parts[-1])
        is_conversation = all(prompts) if prompts else last is not None
        return [*prompts, last or [{"role": "assistant", "content": parts[-1]}]] if is_conversation else None

    def _render(self, conversation, is_prompt=False):
        messages = [message for part in conversation for message in part]
        return self._tokenizer.apply_chat_template(messages, add_generation_prompt=is_prompt, tokenize=False)

    def _encode_labelled(self, sample, **truncation):
        parts = self._list_parts(sample)
        conversation = self._find_conversation(parts)
        texts = (self._render(conversation),) if conversation else parts
        is_opened = bool(self._opening) and texts[0].startswith(self._written_opening)
        # Only in a list does an empty second text count as a text.
        batch = [texts[0] if len(texts) == 1 else texts]
        encoded = self._tokenizer(batch, add_special_tokens=not (conversation or is_opened), verbose=False, **truncation)
        return {name: rows[0] for name, rows in encoded.items()}

    def _encode(self, sample):
        """All tokens of a sample, and how many of them are its prompt. Only the last part of a sample is learned."""
        parts = self._list_parts(sample)
        if conversation := self._find_conversation(parts):
            tokens = self._tokenize(self._render(conversation))
            prompt = self._tokenize(self._render(conversation[:-1], is_prompt=True)) if len(conversation) > 1 else []
        else:
            text = "".join(parts)
            # A text that a chat template has rendered already holds its special tokens.
            tokens = self._open(text) + ([] if text.rstrip().endswith(self._written_ends) else self._closing)
            prompt = self._open("".join(parts[:-1])) if len(parts) > 1 else []
        # A token may span the end of the prompt, as " yes" does after "Answer: ". It then belongs to the answer.
        return tokens, len(os.path.commonprefix([prompt, tokens]))

    def _tokenize(self, text):
        return self._tokenizer(text, add_special_tokens=False, verbose=False)["input_ids"]

    def _open(self, text):
        """The tokens of a text, with the tokenizer's first tokens in front of them once."""
        return ([] if text.startswith(self._written_opening) else self._opening) + self._tokenize(text)

    def _cut(self, tokens, prompt_length):
        """Keeps `tokens_max` tokens. A long prompt loses its beginning, so that some of the answer is always learned."""
        excess = len(tokens) - self._tokens_max
        if prompt_length > 0 or self._tokenizer.truncation_side == "right":
            excess = min(excess, prompt_length - self._tokens_max // 2)
        if excess > 0:
            # Models such as Llama expect their first token also in front of a text that was cut.
            kept = len(self._opening) or int(tokens[0] == self._tokenizer.bos_token_id)
            tokens, prompt_length = tokens[:kept] + tokens[kept + excess:], max(0, prompt_length - excess)
        return tokens[:self._tokens_max], prompt_length


def _find_added_tokens(tokenizer):
    """The tokens that the tokenizer puts before a text, and those that it puts after it."""
    # A small vocabulary may lack any given word. The mask marks only the tokens that were added, not written ones.
    probe = tokenizer(tokenizer.unk_token or tokenizer.eos_token or "a", return_special_tokens_mask=True)
    own = [place for place, is_added in enumerate(probe["special_tokens_mask"]) if not is_added]
    return probe["input_ids"][:own[0]], probe["input_ids"][own[-1] + 1:]


def _list_written_ends(tokenizer, closing):
    """The special tokens after which a text needs no further end: the usual end, and those of the chat template."""
    special = (token.content for token in tokenizer.added_tokens_decoder.values() if token.special)
    template = str(tokenizer.chat_template or "")
    return (*tokenizer.convert_ids_to_tokens(closing[-1:]), *(token for token in special if token in template))


def _read_messages(part):
    """The messages of a conversation, which a table holds as JSON text; None for any other text."""
    try:
        listed = json.loads(part) if isinstance(part, str) and part.lstrip().startswith("[") else part
    except (ValueError, RecursionError):
        return None
    if not isinstance(listed, list) or not listed or not all(isinstance(message, dict) for message in listed):
        return None
    names_of_sharegpt = {"from": "role", "value": "content"}
    messages = [{names_of_sharegpt.get(key, key): value for key, value in message.items()} for message in listed]
    is_conversation = all("role" in message for message in messages) and any("content" in message for message in messages)
    return messages if is_conversation else None


def _logits_of(outputs):
    return getattr(outputs, "logits", outputs)
