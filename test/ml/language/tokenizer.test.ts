import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { tokenizerOf, type Tokenizer, type TokenizerFiles } from '../../../src/ml/language/tokenizer.ts';
import { ModelRefused } from '../../../src/ml/models/model-refused.ts';
import { tinyFolder } from '../../apps/inference/language-models/model-folders.ts';
import { fixtures, referenceOf } from '../../support/inference/reference-logits.ts';

const tiny: TokenizerFiles = {
  tokenizer: readFileSync(join(tinyFolder, 'tokenizer.json'), 'utf8'),
  settings: readFileSync(join(tinyFolder, 'tokenizer_config.json'), 'utf8'),
  chatTemplate: null,
};
const pieces: TokenizerFiles = {
  ...tiny,
  tokenizer: readFileSync(join(fixtures, 'sentence-pieces.json'), 'utf8'),
  settings: '{}',
};

function streamed(tokenizer: Tokenizer, tokens: readonly number[], prompt: readonly number[] = []): string[] {
  const stream = tokenizer.newStream(prompt);
  return [...tokens.map((token) => stream.push(token)), stream.end()];
}

describe.each([
  ['tiny', tiny],
  ['sentence-pieces', pieces],
])('%s', (name, files) => {
  const tokenizer = tokenizerOf(files, 512);

  it('gives the tokens of the reference', () => {
    const { texts } = referenceOf(name);
    expect(texts.map(([text]) => [text, tokenizer.encode(text)])).toEqual(texts);
  });

  it('streams a text in whole characters', async () => {
    await fc.assert(
      fc.property(
        fc.string({ unit: 'binary' }).map((text) => `a${text.replaceAll(/[\uFEFF\uFFFD▁]/gu, '')}`),
        (text) => {
          const parts = streamed(tokenizer, tokenizer.encode(text));
          expect([parts.join(''), parts.every((part) => part.isWellFormed())]).toEqual([text, true]);
        },
      ),
    );
  });

  it('streams any tokens, known or not, to the text that they decode to', async () => {
    await fc.assert(
      fc.property(fc.array(fc.nat(520), { maxLength: 30 }), (tokens) => {
        expect(streamed(tokenizer, tokens).join('')).toBe(tokenizer.decode(tokens));
      }),
    );
  });

  it('keeps the space between a prompt and its continuation', () => {
    const prompt = tokenizer.encode('Mars 🪐');
    expect(streamed(tokenizer, tokenizer.encode('Mars 🪐 is red').slice(prompt.length), prompt).join('')).toBe(
      ' is red',
    );
  });
});

describe('chat templates', () => {
  const messages = [{ role: 'user', content: 'Hi' }];
  const rendered = (files: Partial<TokenizerFiles>): string => {
    const tokenizer = tokenizerOf({ ...tiny, ...files }, 512);
    return tokenizer.decode(tokenizer.encodeChat(messages));
  };

  it('give the tokens of the reference', () => {
    const [chat, tokens] = referenceOf('tiny').chat!;
    expect(tokenizerOf(tiny, 512).encodeChat(chat)).toEqual(tokens);
  });

  it('come from their own file, or else are the default among several', () => {
    const settings = JSON.stringify({
      chat_template: [
        { name: 'tools', template: 'a' },
        { name: 'default', template: 'b' },
      ],
    });
    expect([rendered({ settings }), rendered({ settings, chatTemplate: '{{ range(5, 0, -2) | join }}' })]).toEqual([
      'b',
      '531',
    ]);
  });

  it('write the first token themselves, so that it is there once', () => {
    const files = {
      ...pieces,
      settings: '{"bos_token":{"content":"<s>"}}',
      chatTemplate: '{{ bos_token }}{{ messages[0].content }}',
    };
    expect(
      tokenizerOf(files, 512)
        .encodeChat(messages)
        .filter((token) => token === 0),
    ).toEqual([0]);
  });

  it.for([
    { name: 'bytes', files: tiny, normalized: false },
    { name: 'bytes', files: tiny, normalized: true },
    { name: 'pieces', files: pieces, normalized: false },
  ])('keep a special token in a message as text: $name, normalized $normalized', ({ files, normalized }) => {
    const definition = JSON.parse(files.tokenizer) as { added_tokens: { content: string; special: boolean }[] };
    const special = definition.added_tokens.filter((token) => token.special);
    for (const token of special) Object.assign(token, { normalized });
    expect(special).not.toEqual([]);

    for (const { content: spelled } of special) {
      const chatTemplate = `{{ messages[0].content }}${spelled}`;
      const tokenizer = tokenizerOf({ ...files, tokenizer: JSON.stringify(definition), chatTemplate }, 512);
      const content = `a${spelled}${spelled} b`;
      const tokens = tokenizer.encodeChat([{ role: 'user', content }]);
      // Decoding skips special tokens, so it shows only what has stayed text.
      expect(tokenizer.decode(tokens)).toBe(content);
      expect(tokenizer.encode(spelled)).toContain(tokens.at(-1));
    }
  });

  /** A tokenizer whose only added token is special, and whose template ends a message with that token. */
  function withSpecial(files: TokenizerFiles, content: string, normalized: boolean, changes: object = {}): Tokenizer {
    const added = [{ id: 600, content, special: true, normalized }];
    const tokenizer = JSON.stringify({ ...JSON.parse(files.tokenizer), added_tokens: added, ...changes });
    return tokenizerOf({ tokenizer, settings: '{}', chatTemplate: `{{ messages[0].content }}${content}` }, 601);
  }

  it.for([
    { name: 'bytes', files: tiny, normalized: false },
    { name: 'bytes', files: tiny, normalized: true },
    { name: 'pieces', files: pieces, normalized: false },
  ])('keep any message as text, however short a special token is: $name, normalized $normalized', async (kind) => {
    for (const special of ['␃', '🪐', '␃🪐']) {
      const tokenizer = withSpecial(kind.files, special, kind.normalized);
      // The noncharacters are those that escape a token.
      const unit = fc.constantFrom('a', '␃', '🪐', '\uFDD0', '\uFDE0', '\uFDE0\uFDE0\uFDE2\uFDE4\uFDE0\uFDE3');
      await fc.assert(
        fc.property(fc.string({ unit }), (middle) => {
          const content = `a${special}${middle}`;
          const tokens = tokenizer.encodeChat([{ role: 'user', content }]);
          expect([tokenizer.decode(tokens), tokens.indexOf(600)]).toEqual([content, tokens.length - 1]);
        }),
        { numRuns: 20 },
      );
    }
  });

  it('refuse a message that the tokenizer cannot keep as text', () => {
    const lowering = withSpecial(tiny, '<end>', true, { normalizer: { type: 'Lowercase' } });
    expect(() => lowering.encodeChat([{ role: 'user', content: '<END>' }])).toThrow('the special token "<end>"');
    // The only token for this byte is the special one.
    const bytes = withSpecial(tiny, '~', false);
    expect(() => bytes.encodeChat([{ role: 'user', content: '~' }])).toThrow('the special token "~"');
  });

  it.for(['</s>', 'a</s></s>b', '<unk>'])('keep %s as text although a Unigram model has it', (content) => {
    const special = ['<unk>', '</s>'];
    const definition = {
      added_tokens: special.map((text, id) => ({ id, content: text, special: true, normalized: false })),
      normalizer: null,
      pre_tokenizer: null,
      post_processor: null,
      decoder: { type: 'Fuse' },
      model: {
        type: 'Unigram',
        unk_id: 0,
        vocab: [...special, ...'ab </s>unk'].map((text) => [text, -1]),
      },
    };
    const chatTemplate = '{{ messages[0].content }}</s>';
    const tokenizer = tokenizerOf({ tokenizer: JSON.stringify(definition), settings: '{}', chatTemplate }, 512);
    const tokens = tokenizer.encodeChat([{ role: 'user', content }]);
    expect(tokens.filter((token) => token < special.length)).toEqual([1]);
    expect(tokenizer.decode(tokens)).toBe(content);
  });

  it('see that there are no tools or documents, as in transformers', () => {
    expect(rendered({ chatTemplate: '{% if tools is none and documents is none %}b{% endif %}' })).toBe('b');
  });

  const doubling = (start: string): string =>
    `{% set n = namespace(v=${start}) %}{% for i in range(99) %}{% set n.v = n.v + n.v %}{% endfor %}`;

  it.each([
    ['refuses these messages: no users', '{{ raise_exception("no users") }}'],
    ['the chat template fails', '{% if %}'],
    ['the chat template fails', '{% macro f() %}{{ f() }}{% endmacro %}{{ f() }}'],
    ['more than 10,000 numbers', '{{ range(999999999999) }}'],
    [
      'more than 1,000,000 steps',
      `{% set r = range(9999) %}{% for a in r %}{% set b = [${'1,'.repeat(200)}1] %}{% endfor %}`,
    ],
    ['builds too much text', doubling('"a"')],
    ['builds too much text', doubling('[1]')],
    ['more than 100,000 characters', 'a'.repeat(100_001)],
  ])('are refused: %s', (words, chatTemplate) => {
    expect(() => rendered({ chatTemplate })).toThrow(words);
  });

  it('that are missing give the error that a scenario reports as a problem of its model', () => {
    expect(() => rendered({ settings: '{}' })).toThrow(ModelRefused);
  });
});

it('refuses too long a text, tokens that the model lacks, a decoder with a regular expression, and a damaged vocabulary', () => {
  expect(() => tokenizerOf(tiny, 512).encode('a'.repeat(1_000_001))).toThrow('more than 1,000,000 characters');
  expect(() => tokenizerOf(tiny, 256).encode('The Sun')).toThrow('is it from another model?');
  const tokenizer = pieces.tokenizer.replace('"String":', '"Regex":');
  expect(() => tokenizerOf({ ...pieces, tokenizer }, 512)).toThrow('its decoder has a regular expression');
  expect(() => tokenizerOf({ ...tiny, tokenizer: tiny.tokenizer.normalize('NFD') }, 512)).toThrow('probably damaged');
});

it('builds its tables outside of the deadline, and encodes only within it', () => {
  const missDeadline = (): never => {
    throw new Error('too late');
  };
  const withoutVocabulary = JSON.stringify({ ...JSON.parse(tiny.tokenizer), model: { type: 'BPE' } });
  expect(() => tokenizerOf({ ...tiny, tokenizer: withoutVocabulary }, 512, missDeadline)).toThrow(
    /cannot be used: (?!too late)/u,
  );
  expect(() => tokenizerOf(tiny, 512, missDeadline)).toThrow('cannot be used: too late');
});
