/** The pre-tokenizers of a tokenizer.json, with the results of the Python package `tokenizers`. */
import * as Schema from 'effect/Schema';
import { maybe } from './json-files.ts';
import {
  asByteCharacters,
  Flag,
  Pattern,
  plainStep,
  regExpOf,
  stepOf,
  stepWith,
  wordCharacters,
  type StepBuilder,
} from './tokenizer-steps.ts';

/** A part of a text that no token may reach beyond. It is never empty. */
export interface Piece {
  readonly text: string;
  /** Whether it begins where the whole text does. */
  readonly isFirst: boolean;
}

export type PreTokenizer = (piece: Piece) => Piece[];

/** What becomes of the matches of a pattern. */
const Behavior = Schema.Literals(['Removed', 'Isolated', 'MergedWithPrevious', 'MergedWithNext', 'Contiguous']);
type Behavior = typeof Behavior.Type;

interface Span {
  readonly begin: number;
  readonly end: number;
  readonly isDelimiter: boolean;
}

/** The matches and what lies between them. With `invert` the latter are the delimiters. */
function spansOf(text: string, pattern: RegExp, invert: boolean): Span[] {
  const spans: Span[] = [];
  let end = 0;
  for (const { 0: match, index } of text.matchAll(pattern)) {
    // Oniguruma finds no empty match where another has just ended.
    if (match === '' && index === end && spans.length > 0) continue;
    if (index > end) spans.push({ begin: end, end: index, isDelimiter: invert });
    end = index + match.length;
    spans.push({ begin: index, end, isDelimiter: !invert });
  }
  if (end < text.length) spans.push({ begin: end, end: text.length, isDelimiter: invert });
  return spans;
}

function joins(left: Span, right: Span, behavior: Behavior): boolean {
  if (behavior === 'MergedWithPrevious') return !left.isDelimiter && right.isDelimiter;
  if (behavior === 'MergedWithNext') return left.isDelimiter && !right.isDelimiter;
  return behavior === 'Contiguous' && left.isDelimiter === right.isDelimiter;
}

function splitAt(pattern: RegExp, behavior: Behavior, invert: boolean = false): PreTokenizer {
  return ({ text, isFirst }) => {
    const spans = spansOf(text, pattern, invert);
    const pieces: Piece[] = [];
    let begin = 0;
    for (const [at, span] of spans.entries()) {
      const next = spans[at + 1];
      if (next !== undefined && joins(span, next, behavior)) continue;
      const isKept = span.end > begin && !(behavior === 'Removed' && span.isDelimiter);
      if (isKept) pieces.push({ text: text.slice(begin, span.end), isFirst: isFirst && begin === 0 });
      begin = span.end;
    }
    return pieces;
  };
}

const inSequence =
  (steps: readonly PreTokenizer[]): PreTokenizer =>
  (piece) =>
    steps.reduce((pieces, step) => pieces.flatMap(step), [piece]);

const whole: PreTokenizer = (piece) => [piece];
const punctuation = /[\p{P}!-/:-@[-`{-~]/gu;
const words = new RegExp(`[${wordCharacters}]+|[^${wordCharacters}\\p{White_Space}]+`, 'gu');
const atWhiteSpace = splitAt(/\p{White_Space}/gu, 'Removed');
const gpt2Words = String.raw`'s|'t|'re|'ve|'m|'ll|'d| ?\p{L}+| ?\p{N}+| ?[^\s\p{L}\p{N}]+|\s+(?!\S)|\s+`;

/** `trim_offsets` changes no token. */
const ByteLevelOptions = Schema.Struct({ add_prefix_space: Flag, trim_offsets: Flag, use_regex: Flag });

function byteLevel(options: typeof ByteLevelOptions.Type): PreTokenizer {
  const split = options.use_regex === false ? whole : splitAt(regExpOf({ Regex: gpt2Words }), 'Isolated');
  return ({ text, isFirst }) => {
    const spaced = options.add_prefix_space && !text.startsWith(' ') ? ` ${text}` : text;
    return split({ text: spaced, isFirst }).map((piece) => ({ ...piece, text: asByteCharacters(piece.text) }));
  };
}

/** Older files have `add_prefix_space`, and repeat the replacement as `str_rep`. */
const MetaspaceOptions = Schema.Struct({
  replacement: Schema.String,
  prepend_scheme: maybe(Schema.Literals(['always', 'first', 'never'])),
  split: Flag,
  add_prefix_space: Flag,
  str_rep: maybe(Schema.String),
});

function metaspace({ replacement, ...options }: typeof MetaspaceOptions.Type): PreTokenizer {
  const scheme = options.add_prefix_space === false ? 'never' : (options.prepend_scheme ?? 'always');
  const split = options.split === false ? whole : splitAt(regExpOf({ String: replacement }), 'MergedWithNext');
  return ({ text, isFirst }) => {
    const marked = text.replaceAll(' ', () => replacement);
    const needsMark = scheme === 'always' || (scheme === 'first' && isFirst);
    return split({ text: needsMark && !marked.startsWith(replacement) ? replacement + marked : marked, isFirst });
  };
}

const kinds: Readonly<Record<string, StepBuilder<PreTokenizer>>> = {
  ByteLevel: stepWith(ByteLevelOptions, byteLevel),
  Metaspace: stepWith(MetaspaceOptions, metaspace),
  Whitespace: plainStep(splitAt(words, 'Removed', true)),
  WhitespaceSplit: plainStep(atWhiteSpace),
  BertPreTokenizer: plainStep(inSequence([atWhiteSpace, splitAt(punctuation, 'Isolated')])),
  Punctuation: stepWith(Schema.Struct({ behavior: maybe(Behavior) }), ({ behavior }) =>
    splitAt(punctuation, behavior ?? 'Isolated'),
  ),
  Digits: stepWith(Schema.Struct({ individual_digits: Flag }), (options) =>
    splitAt(/\p{N}/gu, options.individual_digits ? 'Isolated' : 'Contiguous'),
  ),
  Split: stepWith(
    Schema.Struct({ pattern: Pattern, behavior: maybe(Behavior), invert: Flag }),
    ({ pattern, behavior, invert }) => splitAt(regExpOf(pattern), behavior ?? 'Isolated', invert === true),
  ),
  CharDelimiterSplit: stepWith(Schema.Struct({ delimiter: Schema.String }), ({ delimiter }) =>
    splitAt(regExpOf({ String: delimiter }), 'Removed'),
  ),
  FixedLength: stepWith(Schema.Struct({ length: maybe(Schema.Int.check(Schema.isGreaterThan(0))) }), ({ length }) =>
    splitAt(new RegExp(`.{1,${length ?? 5}}`, 'gsu'), 'Isolated'),
  ),
  Sequence: stepWith(Schema.Struct({ pretokenizers: Schema.Array(Schema.Unknown) }), ({ pretokenizers }) =>
    inSequence(pretokenizers.map(preTokenizerOf)),
  ),
};

/** Throws `LanguageModelRefused` for a step that is not implemented. An unknown option only causes a warning. */
export function preTokenizerOf(entry: unknown): PreTokenizer {
  return entry === null ? whole : stepOf('pre-tokenizer', kinds, entry);
}
