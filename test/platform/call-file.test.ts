import { appendFileSync, readdirSync, rmSync, statSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { AnswersInFolder } from '../../src/platform/subprocesses/kept-answers.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const replyOf = (number: number) => ({ head: { number }, body: new Uint8Array(number).fill(10) });

function writeCalls(count: number) {
  const folder = temporaryFolder();
  const answers = new AnswersInFolder(folder);
  for (let number = 0; number < count; number += 1) answers.set(`key-${number}`, replyOf(number));
  return { folder, answers, calls: join(folder, 'answers/calls') };
}

test('a thousand calls leave one file, and a reader also finds those that come after it', () => {
  const { folder, answers } = writeCalls(1_000);
  expect(readdirSync(join(folder, 'answers'))).toEqual(['calls']);
  const reader = new AnswersInFolder(folder);
  for (const number of [999, 0, 500]) expect(reader.get(`key-${number}`)).toEqual(replyOf(number));
  expect(reader.get('later')).toBeUndefined();
  answers.set('later', { fault: 'failed' });
  expect(reader.get('later')).toEqual({ fault: 'failed' });
});

test('the last answer of a killed run may be cut off, and other damage is reported', () => {
  const { folder, calls } = writeCalls(10);
  truncateSync(calls, statSync(calls).size - 1);
  const read = (key: string) => new AnswersInFolder(folder).get(key);
  expect([read('key-8'), read('key-9')]).toEqual([replyOf(8), undefined]);
  appendFileSync(calls, 'x');
  expect(() => read('key-9')).toThrow('is damaged');
  appendFileSync(calls, '{"name":"key-1","bytes":-1}\n');
  expect(() => read('key-1')).toThrow('is damaged');
});

test('checksums take the place of the answers that have a body', () => {
  const { folder, answers } = writeCalls(3);
  answers.replaceWith({ results: replyOf(5) });
  const reader = new AnswersInFolder(folder);
  expect(['key-0', 'key-2', 'results'].map((key) => reader.get(key))).toEqual([replyOf(0), undefined, replyOf(5)]);
  rmSync(join(folder, 'answers/results')); // Beside results, another answer is only a warning.
  expect(() => reader.requireSame('key-2', replyOf(2))).not.toThrow();
  expect(() => reader.requireSame('key-2', replyOf(1))).toThrow('gave another answer');
});
