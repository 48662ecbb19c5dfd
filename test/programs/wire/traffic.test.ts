/** The decoders show the same messages however a stream is divided, keep credentials back, and survive any bytes. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { isPrintable } from '../../../src/kernel/text/plain-words.ts';
import { Masker } from '../../../src/programs/wire/masker.ts';
import { quote, spanOf, Traffic } from '../../../src/programs/wire/traffic.ts';
import { conversations, secret, type Turn } from './conversations.ts';

const join = (turns: readonly Turn[]): string => turns.map(([bytes]) => bytes).join('');
const sizes = fc.array(fc.integer({ min: 1, max: 90 }), { minLength: 1 });
const cases = Object.entries(conversations);

/** Sends the streams of a client and a server in segments of the given sizes, each segment twice. */
function send(streams: readonly string[], sizesBytes: readonly number[], masker = new Masker()) {
  const segments = [];
  for (const [side, stream] of streams.entries()) {
    for (let offset = 0; offset < stream.length;) {
      const sizeBytes: number = sizesBytes[segments.length % sizesBytes.length]!;
      const bytes = Buffer.from(stream.slice(offset, offset + sizeBytes), 'latin1');
      segments.push({ connection: 'c', toClient: side === 1, ack: 0, offset, bytes });
      offset += sizeBytes;
    }
  }

  const traffic = new Traffic(masker);
  for (const segment of [...segments, ...segments]) traffic.addMessage(segment);
  return {
    summaries: [...new Set(segments.flatMap((one) => traffic.messagesIn(spanOf(one)!)))].map(({ summary }) => summary),
    lines: segments.map((segment) => traffic.describeMessage(segment)!),
    full: segments.map((segment) => traffic.describeInFull(segment)).join(''),
  };
}

test.each(cases)('%s is decoded alike in any segments', async (_, { client, server }) => {
  const property = fc.property(sizes, (sizesBytes) => {
    const { summaries, full } = send([join(client), join(server)], sizesBytes);
    expect(summaries).toEqual([...client, ...server].map(([, summary]) => summary));
    expect(full).not.toMatch(/[ZJ]/u);
  });
  await fc.assert(property, { numRuns: 20 });
});

test.each(cases)('%s shows no part of a credential, wherever a stream ends', (_, { client, server }) => {
  const [sent, answered] = [join(client), join(server)];
  const shown = [
    ...Array.from(sent, (__, end) => send([sent.slice(0, end)], [1_000]).full),
    ...Array.from(answered, (__, end) => send([sent, answered.slice(0, end)], [1_000]).full),
  ];
  expect(shown.filter((text) => /[ZJ]|5a4a/u.test(text))).toEqual([]);
});

test.each(cases)('garbage within %s gives short printable lines', async (_, { client, server }) => {
  const damage = fc.tuple(fc.nat(), fc.uint8Array({ maxLength: 40 }));
  const property = fc.property(fc.tuple(damage, damage), sizes, (damages, sizesBytes) => {
    const streams = [join(client), join(server)].map((stream, side) => {
      const [drawn, bytes] = damages[side]!;
      const place = drawn % stream.length;
      return stream.slice(0, place) + Buffer.from(bytes).toString('latin1') + stream.slice(place + 1);
    });
    const { lines, full } = send(streams, sizesBytes);
    expect(lines.filter((line) => !isPrintable(line) || line.length > 600)).toEqual([]);
    expect(isPrintable(full.replaceAll(/[\n\t]/gu, ''))).toBe(true);
  });
  await fc.assert(property, { numRuns: 30 });
});

test('in an unknown protocol, a credential is masked on both sides of a boundary', async () => {
  const property = fc.property(sizes, (sizesBytes) => {
    const { full } = send([`login JJJZZZJJJ {"password":"${secret}"} done`], sizesBytes, new Masker(['JJJZZZJJJ']));
    expect(full.replaceAll(/\*+/gu, '*')).toBe('login * {"password":"*"} done');
  });
  await fc.assert(property, { numRuns: 30, examples: [[[1]]] });
});

test('a segment says which part of a message it has', () => {
  const { lines } = send(['PUT /a HTTP/1.1\r\ncontent-length: 2\r\n\r\nv1'], [15]);
  expect(lines).toEqual(['the start of `PUT /a v1`', 'more of `PUT /a v1`', 'the rest of `PUT /a v1`']);
});

test('a long statement keeps its parameters', () => {
  expect(quote(`INSERT INTO t (${'column, '.repeat(40)}) ['v3', 5]`)).toMatch(/^`INSERT .*… \['v3', 5\]`$/u);
});
