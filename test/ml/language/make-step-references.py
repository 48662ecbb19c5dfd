"""Writes step-references.json: what the package tokenizers makes of each step and option. Needs sentencepiece too."""
import base64
import hashlib
import itertools
import json
import tempfile
from pathlib import Path

import sentencepiece
from sentencepiece.sentencepiece_model_pb2 import NormalizerSpec
from tokenizers import Tokenizer

here = Path(__file__).parent
texts = [
    "a b", "a \u00bd", " Mars,  it's 2024!?  ", "--a--b-", "x\u00b2\u00b3 \u0663\u0664 \u2167 \uff11\uff12 \U0001d7d9 12",
    "\u039f\u0394\u039f\u03a3 \u0130\u00df \u01c5 \ufb01", "e\u0301 \u00e9t\u00e9 \u0939\u093f\u0902\u0926\u0940 a\u20dd",
    "\u0085 a\u0085\u0085b \ufeff", "\ufeffa\u00a0\u3000b\u200b\u200d\u0085", "\t\r\n\n a\x00\x01\x0b\x7f\x8f\ufffd\ue000",
    "\u706b\u661f\U00020000\u3002\ud55c", "\U0001fa90\U0001f469\u200d\U0001f680 $&+\u20ac\u00ab_\u00bb", "\u2581a\u2581\u2581b",
    "<s>a <s> b<s><s>", "ab cab ab, \u0085ab\ufeff AB", "zz z\u00e4\u00e4 \u00e4", " ",
]
both = [False, True]
behaviors = ["Removed", "Isolated", "MergedWithPrevious", "MergedWithNext", "Contiguous"]


def steps(kind, **options):
    return [{"type": kind, **dict(zip(options, values))} for values in itertools.product(*options.values())]


def plain(names):
    return [{"type": name} for name in names.split()]


with tempfile.NamedTemporaryFile("w") as rules:
    rules.write("FB01\t66 69\n65 301\tE9\n3000\t20\n1\t\n")
    rules.flush()
    spec = sentencepiece.SentencePieceNormalizer(rule_tsv=rules.name).serialized_normalizer_spec()
charsmap = base64.b64encode(NormalizerSpec.FromString(spec).precompiled_charsmap).decode()
strip = steps("Strip", strip_left=both, strip_right=both)
normalizers = [
    *plain("NFC NFD NFKC NFKD Lowercase StripAccents Nmt ByteLevel"), *strip,
    *steps("BertNormalizer", clean_text=both, handle_chinese_chars=both, strip_accents=[None, *both], lowercase=both),
    *steps("Replace", pattern=[{"String": "$"}, {"Regex": r"\s+"}], content=["", "$&"]),
    *steps("Precompiled", precompiled_charsmap=[charsmap]),
    {"type": "Sequence", "normalizers": [strip[3], {"type": "Prepend", "prepend": "_"}]},
]
metaspaces = steps("Metaspace", replacement=["\u2581"], prepend_scheme=["always", "first", "never"], split=both)
patterns = [{"String": "-"}, {"Regex": r"(\s)|\d+"}, {"Regex": r"\w*"}]
pre_tokenizers = [
    *plain("Whitespace WhitespaceSplit BertPreTokenizer"), *metaspaces, *steps("Digits", individual_digits=both),
    *steps("ByteLevel", add_prefix_space=both, trim_offsets=[True], use_regex=both),
    *steps("Punctuation", behavior=behaviors), *steps("Split", pattern=patterns, behavior=behaviors, invert=both),
    *steps("CharDelimiterSplit", delimiter=["-"]), *steps("FixedLength", length=[3]),
    {"type": "Sequence", "pretokenizers": [{"type": "WhitespaceSplit"}, metaspaces[2]]},
]

words = ["<unk>", "<s>", "\u2581", "a", "b", "c", "\u2581a", "\u2581b", "##b", "<0xC3>", "<0xA4>"]
vocab = {word: at for at, word in enumerate(words)}
bpe = steps("BPE", vocab=[vocab], merges=[[["\u2581", "a"]]], unk_token=["<unk>"], fuse_unk=both, byte_fallback=[False])
base = {
    "added_tokens": [], "normalizer": None, "pre_tokenizer": metaspaces[3], "post_processor": None, "model": bpe[0],
    "decoder": metaspaces[3],
}
flags = ["single_word", "lstrip", "rstrip", "normalized"]
template = [{"SpecialToken": {"id": "two", "type_id": 0}}, {"Sequence": {"id": "A", "type_id": 0}}]
changes = [
    *({"model": model, "pre_tokenizer": {"type": "Sequence", "pretokenizers": [metaspaces[3], *plain("Punctuation")]}}
      for model in [
        *bpe, *steps("WordLevel", vocab=[vocab], unk_token=["<unk>"]),
        *steps("Unigram", vocab=[[[word, -1 - at / 16] for word, at in vocab.items()]], unk_id=[0], byte_fallback=both),
        *steps("WordPiece", vocab=[vocab], unk_token=["<unk>"], continuing_subword_prefix=["##"], max_input_chars_per_word=[9]),
    ]),
    *({"added_tokens": [{"id": len(words), "content": "ab", "special": False, **dict(zip(flags, values))}],
       "normalizer": {"type": "Lowercase"}} for values in itertools.product(both, repeat=4)),
    {"normalizer": strip[3]},
    {"pre_tokenizer": metaspaces[5], "decoder": metaspaces[5]},
    {"post_processor": {"type": "BertProcessing", "cls": ["<s>", 1], "sep": ["c", 5]}},
    {"post_processor": {"type": "TemplateProcessing", "single": template, "pair": template,
                        "special_tokens": {"two": {"id": "two", "ids": [1, 5], "tokens": ["<s>", "c"]}}}},
]


def reference(change, result_of):
    """The change, and a short digest of the result for each text."""
    tokenizer = Tokenizer.from_str(json.dumps({**base, **change}))
    results = [json.dumps(result_of(tokenizer, text), ensure_ascii=False, separators=(",", ":")) for text in texts]
    return [change, " ".join(hashlib.sha256(result.encode()).hexdigest()[:4] for result in results)]


def pieces(tokenizer, text):
    return [piece for piece, _ in tokenizer.pre_tokenizer.pre_tokenize_str(text)]


def round_trip(tokenizer, text):
    ids = tokenizer.encode(text).ids
    return [ids, tokenizer.decode(ids)]


lists = {
    "texts": texts,
    "normalizers": [reference({"normalizer": step}, lambda t, text: t.normalizer.normalize_str(text)) for step in normalizers],
    "preTokenizers": [reference({"pre_tokenizer": step}, pieces) for step in pre_tokenizers],
    "tokenizers": [reference(change, round_trip) for change in changes],
}
parts = [f'"{name}": [\n' + ",\n".join(map(json.dumps, rows)) + "\n]" for name, rows in lists.items()]
(here / "step-references.json").write_text("{\n" + ",\n".join([f'"base": {json.dumps(base)}', *parts]) + "\n}\n")
