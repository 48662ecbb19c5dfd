/** `orrery shrink` as a user meets it: what it prints, what it writes, how it ends. */
import { mkdirSync, readFileSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { engine as builtInEngine } from '../../../../src/cli/built-in-engine.ts';
import { shrinkProgressLine, ShrinkProgressWriter } from '../../../../src/cli/shrink-progress.ts';
import { systemsOf } from '../../../support/actors/systems-of.ts';
import { keeper, ticker } from '../../../support/bugs/keeper-and-tickers.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { orrery } from '../../console.ts';

const engine = { ...builtInEngine, systems: systemsOf([keeper, ticker]) };
const sign = (node: string): string => `{ node: ${node}, symptom: life }`;

/** The keeper is fooled by a second life of ticker-01 and a late word of ticker-00; what else happens is idle. */
const smallBug = `name: small-bug
nodes: { keeper: 1, ticker: 4 }
plot:
  ticks: 20
  needs: [${sign('ticker-01')}]
  mask: ${sign('ticker-02')}
  unmask: ${sign('ticker-03')}
  late: { node: ticker-00, number: 15, afterUs: 1700000 }
network: { latency: 20ms }
faults:
  - { id: chaos-kill-01, at: 513ms, kill: { id: ticker-01 }, restart: 217ms, drawn: true }
  - { id: nap, at: 700ms, pause: { ticker: 2..3 }, for: 300ms }
  - { id: slow-link, at: 1s, link: { from: { ticker: 0..1 }, to: { keeper: all }, delay: 137ms }, for: 4s }
expect:
  - sometimes: a ticker was heard
limits: { virtualTime: 20s }
`;

function written(text = smallBug): { folder: string; file: string; out: string } {
  const folder = temporaryFolder();
  const file = join(folder, 'small-bug.yaml');
  writeFileSync(file, text);
  return { folder, file, out: join(folder, 'out', 'shrunk.yaml') };
}

const lastLine = /^shrink=(\w+) scenario=(\S+) faults=(\d+\.\.\d+) nodes=(\d+\.\.\d+) tries=(\d+) wall=\d+\.\d{3}$/u;

/** The last line without what differs from machine to machine. */
const endOf = ({ results }: { results: readonly string[] }): readonly string[] =>
  lastLine.exec(results.at(-1)!)?.slice(1, 5) ?? results;

describe('orrery shrink', () => {
  it('writes the smallest scenario that fails in the same way, with its story, and the file fails by name', async () => {
    const { file, out } = written();
    const ended = await orrery(['shrink', file, '--seed', '4', '--out', out], engine);
    expect([ended.exitCode, endOf(ended)]).toEqual([0, ['minimal', 'small-bug', '3..2', '5..3']]);
    expect(ended.words.at(-5)).toMatch(
      /^It fails as fail "the keeper is not fooled" at keeper, ticker after .*: a late word fooled/u,
    );
    expect(ended.words.slice(-4)).toEqual([
      '6 removals tried, none fails the same way: 6 pass.',
      '3 faults and 5 nodes became 2 faults and 3 nodes.',
      `The scenario is in ${out}: npx orrery run ${out}`,
      `To see what led to its failure: npx orrery why ${out}`,
    ]);
    const text = readFileSync(out, 'utf8');
    expect(text.split('\n').filter((line) => /^(?:name|nodes|network|seed|  ticks|  -)/u.test(line))).toEqual([
      'name: small-bug-shrunk',
      'seed: 4',
      'nodes: { keeper: 1, ticker: 2 }',
      '  ticks: 16',
      'network: { latency: 20ms }',
      '  - { id: kill-ticker-01, at: 200ms, drawn: true, kill: { id: ticker-01 }, restart: 1ms }',
      '  - { id: slow-link, at: 1600ms, for: 1ms, drawn: true, link: { from: { id: ticker-00 }, to: { id: keeper-00 }, messages: [ Told ], delay: 100ms } }',
      '  - always: the keeper is not fooled',
      '  - sometimes: a ticker was heard',
    ]);
    expect(text).toContain(`There: npx orrery run ${file} --seed 4`);
    const again = await orrery(
      ['run', out, '--quiet', '--no-report', '--json', '--out', join(out, '..', 'run')],
      engine,
    );
    expect(again.exitCode).toBe(20);
    const findings = [{ class: 'fail', property: 'the keeper is not fooled' }];
    expect(JSON.parse(again.results[0]!)).toMatchObject({ verdict: 'fail', findings });
  });

  it('shrinks the run in a folder, and says so when its failure does not reproduce', async () => {
    const { folder, file } = written();
    const run = join(folder, 'run');
    expect((await orrery(['run', file, '--quiet', '--no-report', '--out', run], engine)).exitCode).toBe(20);
    // As `latest` does, the link leads to another run later; what is written names the run itself.
    symlinkSync(run, join(folder, 'newest'));
    const ended = await orrery(['shrink', join(folder, 'newest'), '--quiet', '--json'], engine);
    expect([ended.exitCode, JSON.parse(ended.results[0]!)]).toMatchObject([
      0,
      {
        shrink: 'minimal',
        before: { faults: 3, nodes: 5 },
        after: { faults: 2, nodes: 3 },
        file: `${run}.shrunk.yaml`,
        removals: { same: 0, pass: 6 },
      },
    ]);
    expect(readFileSync(`${run}.shrunk.yaml`, 'utf8')).toContain(`There: npx orrery replay ${run}\n`);
    expect(readdirSync(folder).sort()).toEqual(['newest', 'run', 'run.shrunk.yaml', 'small-bug.yaml']);
    const resolved = join(run, 'scenario.resolved.yaml');
    writeFileSync(resolved, readFileSync(resolved, 'utf8').replace('delay: 137ms', 'delay: 1ms'));
    const changed = await orrery(['shrink', run, '--quiet'], engine);
    expect([changed.exitCode, endOf(changed)]).toEqual([24, ['unreproduced', 'small-bug', '0..0', '0..0']]);
    expect(changed.words[0]).toBe(
      'orrery: the recorded failure does not reproduce. ' +
        'It was fail "the keeper is not fooled": a late word fooled the keeper; now the run passes',
    );
    expect(changed.words[1]).toMatch(/^The reason: .*the headers differ at scenario\.faults/u);
  });

  it('says in words what cannot be shrunk, and ends with 2', async () => {
    const { folder, file } = written(smallBug.replace('delay: 137ms', 'delay: 1ms'));
    const refused = async (...argv: string[]): Promise<string | undefined> => {
      const { exitCode, words } = await orrery(['shrink', '--quiet', ...argv], engine);
      expect(exitCode).toBe(2);
      return words[0];
    };
    expect(await refused(file)).toBe(`orrery: npx orrery run ${file} --seed 1 passes: there is no failure to shrink`);
    const run = join(folder, 'run');
    expect((await orrery(['run', file, '--quiet', '--no-report', '--out', run], engine)).exitCode).toBe(0);
    expect(await refused(run)).toBe(`orrery: ${run} passed: there is no failure to shrink`);
    expect(await refused(run, '--seed', '3')).toMatch(/^orrery: --seed and --set go with a scenario file/u);
    expect(await refused(join(folder, 'nowhere'))).toMatch(/nowhere does not exist$/u);
    expect(await refused(folder)).toMatch(/is not a run: it has no verdict\.json$/u);
    expect(await refused(file, '--minutes', '0')).toMatch(/minutes are a number above 0/u);
    expect(await refused(file, '--keep', '--out', 'x')).toMatch(/^orrery: --keep and --out both choose/u);
  });

  it('keeps the scenario that it is given, and leaves nothing where it cannot write', async () => {
    const { folder, file } = written();
    const over = await orrery(['shrink', file, '--seed', '4', '--quiet', '--out', file], engine);
    expect([over.exitCode, over.words[0]]).toMatchObject([
      2,
      expect.stringContaining('is the scenario that is to be shrunk'),
    ]);
    expect(readFileSync(file, 'utf8')).toBe(smallBug);
    mkdirSync(join(folder, 'taken'));
    const refused = await orrery(['shrink', file, '--seed', '4', '--quiet', '--out', join(folder, 'taken')], engine);
    expect([refused.exitCode, refused.words[0]]).toMatchObject([
      2,
      expect.stringMatching(/^orrery: cannot write .*taken: /u),
    ]);
    expect(readdirSync(folder).sort()).toEqual(['small-bug.yaml', 'taken']);
  });

  it('ends as bounded when its time is over before the run has failed once', async () => {
    const { file, folder } = written();
    const ended = await orrery(['shrink', file, '--quiet', '--minutes', '.00001'], engine);
    expect([ended.exitCode, endOf(ended)]).toEqual([25, ['bounded', 'small-bug', '0..0', '0..0']]);
    expect(ended.words).toEqual([
      'orrery: the time limit passed before the failure was reproduced: increase --minutes',
    ]);
    expect(readdirSync(folder)).toEqual(['small-bug.yaml']);
  });
});

it('a log gets four lines of progress in the first minute, however many passes there are', () => {
  let nowMs = 0;
  const shownAtMs: number[] = [];
  const writer = new ShrinkProgressWriter({ nowMs: () => nowMs, words: () => void shownAtMs.push(nowMs) }, false);
  for (; nowMs < 60_000; nowMs += 100) writer.show({ pass: `${nowMs}`, size: { faults: 1, nodes: 1 }, tries: 1 });
  expect(shownAtMs).toEqual([0, 5_000, 15_000, 35_000]);
});

it('progress says how small it is and what is looked at', () => {
  expect(shrinkProgressLine({ pass: 'which nodes matter', size: { faults: 1, nodes: 21 }, tries: 73 })).toBe(
    '1 fault · 21 nodes · 73 tries · looking at which nodes matter',
  );
});
