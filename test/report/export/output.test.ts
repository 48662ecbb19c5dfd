/** The direct writers against the general ones: the JSON of journals, and protobufjs. */
import { fc } from '@fast-check/vitest';
import protobuf from 'protobufjs';
import { expect, it } from 'vitest';
import type { Value } from '../../../src/kernel/codec.ts';
import { printable } from '../../../src/kernel/text/plain-words.ts';
import { valueToJson } from '../../../src/platform/json-value.ts';
import { Output } from '../../../src/platform/output.ts';
import { PerfettoTracks } from '../../../src/report/export/perfetto-tracks.ts';
import { ProtobufWriter } from '../../../src/report/export/protobuf.ts';
import { anyValue } from '../../support/values/json-values.ts';

const annotationOf = (value: Value): string =>
  Buffer.from(new PerfettoTracks().annotateJson('input', value).output.take()).toString();

it('gives Perfetto the printable JSON of a value, up to 2,000 characters', async () => {
  await fc.assert(
    fc.property(anyValue, (value) => {
      const whole = printable(valueToJson(value));
      expect(annotationOf(value)).toContain(
        whole.length <= 2_000 ? whole : `${whole.slice(0, 1_999).replace(/\p{Cs}$/u, '')}…`,
      );
    }),
  );
});

it.each([
  ['', 999],
  ['a', 998],
])('cuts an annotation between characters, after "%s"', (start, kept) => {
  expect(annotationOf(start + '😀'.repeat(1_000))).toContain(`"${start}${'😀'.repeat(kept)}…`);
});

it.each([0, 127, 128, 16_383, 16_384, 2_097_152])(
  'writes a nested text of %d bytes and large numbers as protobufjs does',
  (length) => {
    const number = length * 2 ** 31 + 5;
    const output = new Output();
    const fields = new ProtobufWriter(output);
    const [outer, inner] = [fields.open(60), fields.open(1)];
    output.text('x'.repeat(length));
    fields.close(inner);
    fields.natural(2, number);
    fields.fixed64(3, number);
    fields.close(outer);
    const wanted = protobuf.Writer.create()
      .uint32(60 * 8 + 2)
      .fork()
      .uint32(8 + 2)
      .string('x'.repeat(length))
      .uint32(2 * 8)
      .uint64(number)
      .uint32(3 * 8 + 1)
      .fixed64(number)
      .ldelim()
      .finish();
    expect(Buffer.compare(output.take(), wanted)).toBe(0);
  },
);
