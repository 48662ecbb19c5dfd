/** Scenario files in the encodings that editors save, and the place of a letter in another one. */
import { expect, it } from 'vitest';
import { decodeText } from '../../src/kernel/text/text-encoding.ts';

const text = 'name: küche\nabout: Übung für 5 €\n';
const wide = (little: boolean, mark: boolean): Uint8Array => {
  const letters = [...(mark ? `\uFEFF${text}` : text)];
  const view = new DataView(new ArrayBuffer(letters.length * 2));
  letters.forEach((letter, index) => view.setUint16(index * 2, letter.charCodeAt(0), little));
  return new Uint8Array(view.buffer);
};

it.each([
  ['UTF-8', new TextEncoder().encode(text)],
  ['UTF-8 with a mark', new TextEncoder().encode(`\uFEFF${text}`)],
  ['UTF-16 of Windows', wide(true, true)],
  ['UTF-16, the other way round', wide(false, true)],
  ['UTF-16 without a mark', wide(true, false)],
])('%s is read', (_, bytes) => expect(decodeText(bytes)).toMatchObject({ text, problem: undefined }));

it('a letter of an older encoding is named with its place', () => {
  const bytes = Uint8Array.from('name: a\nabout: f\u00FCr alle\n', (letter) => letter.charCodeAt(0));
  expect(decodeText(bytes).problem).toEqual({
    at: { line: 2, column: 9 },
    message: 'is not UTF-8 text: found the byte 0xFC; save the file as UTF-8',
  });
  expect(decodeText(Uint8Array.of(0x89, 0x50, 0, 0, 0xff)).problem).toEqual({ message: 'is not text' });
});

it.each(['\n', '\r\n', '\r'])('an odd byte after megabytes has its place, where lines end in %j', (end) => {
  const lines = Buffer.from(`é\uFFFD😀,1${end}`.repeat(250_000));
  const bytes = Buffer.concat([lines, Buffer.from(`ab\xe9c${end}`, 'latin1'), lines]);
  expect(decodeText(bytes).problem?.at).toEqual({ line: 250_001, column: 3 });
});

it('a stray byte in UTF-16 is refused with its line', () => {
  const bytes = Buffer.concat([wide(true, true), Uint8Array.of(0x41), wide(true, false)]);
  expect(decodeText(bytes).problem?.at?.line).toBe(3);
});
