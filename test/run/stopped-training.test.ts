/** A training that ends before its last round: whatever never came for that reason says so. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { engine } from '../../src/cli/built-in-engine.ts';
import type { VerdictFile } from '../../src/run/folder/verdict-file.ts';
import { orrery } from '../cli/console.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const scenario = `name: too-fast
nodes: { bootstrap: 1, aggregator: 3, worker: 4, client: 1 }
training: { dataset: "csv:points.csv", model: mlp, hidden: 8, rounds: 4, rate: 1000 }
expect:
  - always: one model per round
  - sometimes: the committee took a checkpoint
  - eventually: training finished
  - eventually: { accuracy: ">= 0.9", within: 4 rounds }
  - eventually: { attendance: ">= 4", within: 1m }
`;

it('gives the reason with everything that it kept from happening', async () => {
  const folder = temporaryFolder();
  const points = Array.from({ length: 80 }, (_, row) => `${row % 9},${row % 7},${row % 2 === 0 ? 'even' : 'odd'}`);
  writeFileSync(join(folder, 'points.csv'), ['x,y,label', ...points].join('\n'));
  writeFileSync(join(folder, 'too-fast.yaml'), scenario);
  const out = join(folder, 'run');
  const { exitCode, words } = await orrery(
    ['run', join(folder, 'too-fast.yaml'), '--quiet', '--no-report', '--out', out],
    engine,
  );
  expect(exitCode).toBe(22);
  expect(words.join(' ').replaceAll(/\s+/gu, ' ')).toContain('training diverged');
  const { findings } = JSON.parse(readFileSync(join(out, 'verdict.json'), 'utf8')) as VerdictFile;
  expect(findings.map(({ property }) => property).sort()).toEqual([
    'eventually accuracy >= 0.9 within 4 rounds',
    'eventually attendance >= 4 within 60.000000 s',
    'one model per round',
    'the committee took a checkpoint',
    'training finished',
  ]);
  for (const { message, facts } of findings) {
    expect(message).toMatch(
      /the training was stopped before a round was closed: .* training diverged: .*; lower the learning rate, or scale the data$/u,
    );
    expect(message.match(/was stopped/gu)).toHaveLength(1);
    expect(facts!.map(({ words: said }) => said)).toEqual([expect.stringMatching(/^the training was stopped/u)]);
  }
});
