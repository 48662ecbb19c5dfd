/** Both hunts find bugs that need a kill inside a file call, with ordinary `chaos`, and pass their sound twins. */
import { describe, expect, test } from 'vitest';
import { runScenario, searchScenario } from '../../../src/testing/testing.ts';
import { folderWith } from '../../support/programs/programs.ts';

/** Each start loads its modules anew, which is most of what a run costs, so a program imports only what it needs. */
const programOf = (recover: string, store: string): string => `import fs from 'node:fs';
  const assert = (holds) => { if (!holds) throw new Error('the files disagree'); };
  const sumOf = (text) => [...text].reduce((sum, letter) => (31 * sum + letter.charCodeAt(0)) >>> 0, 0);
  const read = (name, first = '0') => (fs.existsSync(name) ? fs.readFileSync(name, 'utf8') : first);
  const replace = (name, text) => { fs.writeFileSync('next', text, { flush: true }); fs.renameSync('next', name); };
  ${recover};
  console.log('up');
  setInterval(() => { const text = String(Date.now()); ${store}; }, 700);`;

const scenarioOf = (kinds: string[]) => ({
  name: 'store',
  roles: { app: { program: './app.mjs' } },
  nodes: { app: 1 },
  chaos: { until: '4s', atOnce: { app: 1 }, strikes: '1..3', lasting: '100ms..200ms', kinds },
  expect: [{ sometimes: 'program-log' }],
  limits: { virtualTime: '5s' },
});

async function firstFailureOfSeeds(
  folder: string,
  kinds: string[],
  firstSeed: number,
  seeds: number,
): Promise<string | undefined> {
  for (let seed = firstSeed; seed < firstSeed + seeds; seed += 1) {
    const { verdict, findings } = await runScenario(scenarioOf(kinds), { folder, seed });
    if (verdict !== 'pass') return findings[0]!.message;
  }
  return undefined;
}

const append = `const body = JSON.stringify(text.repeat(250)); fs.appendFileSync('log', '\\n' + sumOf(body) + ' ' + body)`;
const entries = `read('log', '').split('\\n').slice(1).map((line) => line.split(' '))`;

// `seed` is the first that shows the bug, which spares the runs before it.
describe.each([
  {
    bug: 'a write over the only copy',
    seed: 17,
    planted: programOf(`JSON.parse(read('a'))`, `fs.writeFileSync('a', text)`),
    twin: programOf(`JSON.parse(read('a'))`, `replace('a', text)`),
  },
  {
    bug: 'two files that must agree',
    seed: 17,
    planted: programOf(
      `assert(read('a') === read('b'))`,
      `for (const name of 'ab') { fs.writeFileSync('next', text); fs.renameSync('next', name); }`,
    ),
    twin: programOf(`assert(read('a') >= read('b'))`, `replace('a', text); replace('b', text)`),
  },
  {
    bug: 'a log whose checksums are not read',
    seed: 29,
    planted: programOf(`for (const [, body] of ${entries}) JSON.parse(body)`, append),
    twin: programOf(`for (const [sum, body] of ${entries}) if (body && sumOf(body) == sum) JSON.parse(body)`, append),
  },
  {
    bug: 'a recovery that writes in place',
    seed: 56,
    // This bug needs two kills, so its search gets fewer writes to choose from.
    set: { 'chaos.until': '2s', 'limits.virtualTime': '3s' },
    planted: programOf(`if (JSON.parse(read('a')) > 0) fs.writeFileSync('a', read('a'))`, `replace('a', text)`),
    twin: programOf(`if (JSON.parse(read('a')) > 0) replace('a', read('a'))`, `replace('a', text)`),
  },
])('$bug', ({ seed, set = {}, planted, twin }) => {
  test('is found by its seed, and by a guided hunt too', async () => {
    const folder = folderWith({ 'app.mjs': planted });
    expect(await firstFailureOfSeeds(folder, ['kill'], seed, 1)).toContain('app-00 was stopped');
    const search = await searchScenario(scenarioOf(['kill']), { folder, set, runs: 400 });
    expect(search.hunt).toBe('found');
  });

  test('is not reported in its sound twin', async () => {
    const [folder, kinds] = [folderWith({ 'app.mjs': twin }), ['kill', 'powerOff']];
    expect(await firstFailureOfSeeds(folder, ['kill'], seed, 1)).toBeUndefined();
    expect(await firstFailureOfSeeds(folder, kinds, 1, 8)).toBeUndefined();
    expect(await searchScenario(scenarioOf(kinds), { folder, set, runs: 20 })).toMatchObject({
      hunt: 'clean',
    });
  });
});
