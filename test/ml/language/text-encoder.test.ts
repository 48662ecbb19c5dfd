/** Added tokens and escaped messages, with a model that knows a few whole texts and else gives single characters. */
import { expect, test } from 'vitest';
import { parseJsonObject } from '../../../src/ml/language/json-files.ts';
import { textEncodingOf } from '../../../src/ml/language/text-encoder.ts';

const vocabulary = ['?', 'a', 'b', ' ', '<', '>', '<a>', '<0xC3>', '<0xA9>', '▁'];
const model = Object.assign(([text]) => (vocabulary.includes(text) ? [text] : Array.from(text)), {
  tokens_to_ids: new Map(vocabulary.map((text, id) => [text, id])),
  unk_token_id: 0,
});
const makeEncoding = (added, others = {}) =>
  textEncodingOf(
    { added_tokens: added, model: {}, normalizer: null, pre_tokenizer: null, post_processor: null, ...others },
    model,
  );
const lowering = { normalizer: { type: 'Lowercase' } };

test.each([
  [{}, 'a bb a', [1, 3, 20, 3, 1]],
  [{ lstrip: true }, 'a bb a', [1, 20, 3, 1]],
  [{ rstrip: true }, 'a bb a', [1, 3, 20, 1]],
  [{}, 'abba', [1, 20, 1]],
  [{ single_word: true }, 'abb', [1, 2, 2]],
  [{ single_word: true }, 'bba', [2, 2, 1]],
  [{ single_word: true }, 'a bb a', [1, 3, 20, 3, 1]],
  [{}, 'BB', [20]],
  [{ normalized: false }, 'BB', [2, 2]],
  [{ special: true }, 'BB', [2, 2]],
  [{ special: true, normalized: true }, 'BB', [20]],
])('the added token bb with %j divides "%s" into %j', (flags, text, tokens) => {
  expect(makeEncoding([{ id: 20, content: 'bb', ...flags }], lowering).encode(text, false)).toEqual(tokens);
});

test('the longest added token wins, and an empty one matches nothing', () => {
  const added = ['', 'a', 'ab'].map((content, at) => ({ id: 20 + at, content }));
  expect(makeEncoding(added).encode('aabb', false)).toEqual([21, 22, 2]);
});

test('only the start of a text gets the first prefix', () => {
  const pre_tokenizer = { type: 'Metaspace', replacement: '▁', prepend_scheme: 'first', split: false };
  const { encode } = makeEncoding([{ id: 20, content: 'bb', special: true }], { pre_tokenizer });
  expect(encode('abba', false)).toEqual([9, 1, 20, 1]);
});

test('a message cannot spell a special token, although the template can', () => {
  const { encode, escape, encodeChat } = makeEncoding([
    { id: 6, content: '<a>', special: true },
    { id: 20, content: 'bb' },
  ]);
  expect(encodeChat(`<a>${escape('<a>')}<a>${escape('bb')}`)).toEqual([6, 4, 1, 5, 6, 20]);
  expect(encodeChat(escape('<a><a>'))).toEqual([4, 1, 5, 4, 1, 5]);
  expect(encode('<a>', false)).toEqual([6]);
  expect(encodeChat(escape(escape('<a>')))).toEqual([0, 0, 0, 0, 0, 0, 1, 5]);
});

test('a message is refused if it can be read only as a special token', () => {
  const lowered = makeEncoding([{ id: 6, content: '<a>', special: true, normalized: true }], lowering);
  expect(() => lowered.escape('<A>')).toThrow('only as the special token');
  const { escape, encodeChat } = makeEncoding([{ id: 1, content: 'a', special: true }], {
    model: { unk_token: 'none' },
  });
  expect(() => encodeChat(escape('a'))).toThrow('only as the special token');
});

test.each([
  [{ byte_fallback: true }, 'é', [7, 8]],
  [{ byte_fallback: true }, 'è', [0]],
  [{}, 'é', [0]],
  [{ unk_token: 'b' }, 'é', [2]],
])('under %j the unknown character %s becomes %j', (options, text, tokens) => {
  expect(makeEncoding([], { model: options }).encode(text, false)).toEqual(tokens);
});

test('post-processors enclose the tokens in their order, and only on request', () => {
  const processors = [
    { type: 'BertProcessing', cls: ['c', 30], sep: ['s', 31] },
    {
      type: 'TemplateProcessing',
      single: [{ SpecialToken: { id: 'x' } }, {}],
      special_tokens: { x: { ids: [40, 41] } },
    },
  ];
  const { encode } = makeEncoding([], { post_processor: { type: 'Sequence', processors } });
  expect([encode('a', true), encode('a', false)]).toEqual([[40, 41, 30, 1, 31], [1]]);
});

test.each([{ type: 'Other' }, { merges: [], continuing_subword_prefix: '##' }])(
  'the model %j is refused',
  (options) => {
    expect(() => makeEncoding([], { model: options })).toThrow('not supported');
  },
);

test.each(['null', '[]', '1', '{'])('a file of a model must hold an object, which %s is not', (text) => {
  expect(() => parseJsonObject('a.json', text)).toThrow('a.json is no');
});
