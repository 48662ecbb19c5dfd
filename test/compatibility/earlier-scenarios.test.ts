/** Shipped scenarios whose text has changed since a release. A user's copy of the earlier text keeps its trace. */
import { readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { expect, test } from 'vitest';
import { lineOf } from '../support/simulations/pinned-traces.ts';
import { verdictOf } from '../support/simulations/shipped-scenarios.ts';

const read = (name: string): string => readFileSync(join(import.meta.dirname, 'earlier-scenarios', name), 'utf8');
const pins = read('pinned-traces.txt').trim().split('\n');

test.each(pins.map((pin) => [pin.split(' ')[0]!, pin]))('the earlier text of %s keeps its trace', async (file, pin) => {
  const verdict = await verdictOf(file, 1, 'surrogate', { text: read(basename(file)) });
  expect(verdict).toMatchObject({ findings: [], verdict: 'pass' });
  expect(lineOf(file, verdict)).toBe(pin);
});
