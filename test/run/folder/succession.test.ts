/** What becomes of a run that stands where another one is to stand, and where each can be found then. */
import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { lockFileName } from '../../../src/live/node/storage/lock.ts';
import { writeBranchFile } from '../../../src/run/folder/branch-file.ts';
import { RunPlace, defaultPlace } from '../../../src/run/folder/place.ts';
import { explainKept } from '../../../src/run/folder/succession.ts';
import type { VerdictFile } from '../../../src/run/folder/verdict-file.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const hash = (letter: string): string => letter.repeat(64);
const findingOf = (of: 'interrupted' | 'invalid' | 'crash', node = '') => ({
  findings: [{ class: of, property: '', at: 1, node, event: 2, message: 'm' }],
});

/** A run as its verdict tells it; `words` names it in a test. */
type Said = Partial<VerdictFile>;

const whole: Said = {};
const kinds = {
  whole,
  'whole, of other settings': { id: 'b'.repeat(12), trace: hash('b') },
  'of the same id and another trace': { trace: hash('c') },
  'cut short': { verdict: 'interrupted', partial: true, trace: hash('d'), ...findingOf('interrupted') },
  'refused by the machine': { verdict: 'invalid', trace: hash('e'), ...findingOf('invalid') },
  'crashed in a role': { verdict: 'crash', id: 'f'.repeat(12), trace: hash('f'), ...findingOf('crash', 'ring-00') },
  'crashed with the machine': { verdict: 'crash', id: '1'.repeat(12), trace: hash('1'), ...findingOf('crash') },
  'different the second time': { verdict: 'nondeterministic', id: '2'.repeat(12), trace: hash('2') },
  live: { world: 'tcp', trace: hash('3') },
  'live and cut short': { world: 'memory', verdict: 'interrupted', partial: true, trace: hash('4') },
} as const satisfies Record<string, Said>;
type Kind = keyof typeof kinds;

let runs = 0;

function writeVerdict(place: RunPlace, kind: Kind): void {
  runs += 1;
  const verdict: VerdictFile = {
    verdict: 'pass',
    scenario: 'tiny',
    seed: 1,
    world: 'sim',
    trace: hash('a'),
    id: 'a'.repeat(12),
    events: runs,
    messages: 0,
    virtualSeconds: 1,
    wallSeconds: 1,
    rounds: null,
    accuracy: null,
    modelHash: null,
    faultHits: {},
    sometimes: {},
    rejected: {},
    findings: [],
    replay: 'npx orrery run tiny.yaml',
    ...kinds[kind],
  };
  writeFileSync(place.pathOf('verdict.json'), JSON.stringify(verdict));
}

/** Lets a run take its place, and gives the number by which it can be known. */
function stand(place: RunPlace, kind: Kind): number {
  writeVerdict(place, kind);
  place.settle();
  return runs;
}

const numberIn = (folder: string): number =>
  (JSON.parse(readFileSync(join(folder, 'verdict.json'), 'utf8')) as VerdictFile).events;

/** Folders under `root` with the numbers of their runs. */
const shelf = (root: string): Record<string, number> =>
  Object.fromEntries(
    readdirSync(root)
      .sort()
      .map((name) => [name, numberIn(join(root, name))]),
  );

describe('a run whose place is taken', () => {
  it.each<[earlier: Kind, now: Kind, expected: Record<string, 'earlier' | 'now'>]>([
    ['whole', 'whole', { run: 'now' }],
    ['whole', 'whole, of other settings', { run: 'now', 'run-before': 'earlier' }],
    ['whole', 'of the same id and another trace', { run: 'now', 'run-kept': 'earlier' }],
    ['whole', 'cut short', { run: 'earlier', 'run-partial': 'now' }],
    ['whole', 'refused by the machine', { run: 'earlier', 'run-partial': 'now' }],
    ['whole', 'crashed in a role', { run: 'now', 'run-before': 'earlier' }],
    ['whole', 'live', { run: 'now', 'run-before': 'earlier' }],
    ['crashed in a role', 'whole', { run: 'now', 'run-before': 'earlier' }],
    ['crashed with the machine', 'whole', { run: 'now', 'run-kept': 'earlier' }],
    ['different the second time', 'whole', { run: 'now', 'run-kept': 'earlier' }],
    ['cut short', 'whole', { run: 'now' }],
    ['cut short', 'cut short', { run: 'now' }],
    ['live', 'live', { run: 'now', 'run-kept': 'earlier' }],
    ['live', 'live and cut short', { run: 'earlier', 'run-partial': 'now' }],
    ['live and cut short', 'whole', { run: 'now', 'run-kept': 'earlier' }],
  ])('%s, by one that is %s', (earlier, now, expected) => {
    const root = temporaryFolder();
    const numbers = {
      earlier: stand(new RunPlace(join(root, 'run')), earlier),
      now: stand(new RunPlace(join(root, 'run')), now),
    };
    expect(shelf(root)).toEqual(
      Object.fromEntries(Object.entries(expected).map(([name, who]) => [name, numbers[who]])),
    );
  });

  it('is never lost where it cannot be made again, nor a whole one to one that was cut short, whatever came in which order', async () => {
    const lasting: readonly Kind[] = [
      'crashed with the machine',
      'different the second time',
      'live',
      'live and cut short',
    ];
    await fc.assert(
      fc.property(fc.array(fc.constantFrom(...(Object.keys(kinds) as Kind[])), { maxLength: 8 }), (order) => {
        const root = temporaryFolder();
        const made = order.map((kind) => ({ kind, number: stand(new RunPlace(join(root, 'run')), kind) }));
        const there = Object.values(shelf(root)).map((number) => made.find((one) => one.number === number)!.kind);
        for (const kind of lasting) {
          const count = order.filter((one) => one === kind).length;
          // No two live runs are the same; of simulated ones that are, one is enough.
          expect(there.filter((one) => one === kind).length).toBeGreaterThanOrEqual(
            kind.startsWith('live') ? count : Math.min(1, count),
          );
        }
        const lastWhole = made.findLast(({ kind }) => !/cut short|refused/u.test(kind));
        expect(lastWhole?.number).toBe(lastWhole === undefined ? undefined : numberIn(join(root, 'run')));
      }),
      { numRuns: 60 },
    );
  });

  it('costs no copy that the user made beside it, and no run with notes in it', () => {
    const root = temporaryFolder();
    const run = (kind: Kind): number => stand(new RunPlace(join(root, 'run')), kind);
    const first = run('whole');
    cpSync(join(root, 'run'), join(root, 'run-before'), { recursive: true });
    run('whole, of other settings');
    writeFileSync(join(root, 'run-before-2', 'notes.txt'), 'the user wrote this');
    run('whole');
    const [earlier, last] = [run('whole, of other settings'), run('whole')];
    expect(shelf(root)).toEqual({ run: last, 'run-before': first, 'run-before-2': first, 'run-before-3': earlier });
  });

  it('stays with what is no run of this version', () => {
    const root = temporaryFolder();
    mkdirSync(join(root, 'run'));
    writeFileSync(join(root, 'run', 'verdict.json'), '{"of":"the future"}');
    const number = stand(new RunPlace(join(root, 'run')), 'whole');
    expect(numberIn(join(root, 'run'))).toBe(number);
    expect(readFileSync(join(root, 'run-kept', 'verdict.json'), 'utf8')).toBe('{"of":"the future"}');
  });
});

describe('live runs', () => {
  const scenario = { name: 'tiny', seed: 1, world: 'tcp' } as const;
  const placeUnder = (root: string, world: 'sim' | 'tcp'): RunPlace => {
    const { folder, latest, newest } = defaultPlace(root, { ...scenario, world });
    return new RunPlace(folder, latest, newest);
  };

  it('each have a folder of their own, the newest whole one also under the path of its scenario and seed', () => {
    const root = temporaryFolder();
    const at = (name: string): number => numberIn(join(root, 'runs', name));
    const simulated = stand(placeUnder(root, 'sim'), 'whole');
    const [first, second] = [stand(placeUnder(root, 'tcp'), 'live'), stand(placeUnder(root, 'tcp'), 'live')];
    expect([at('tiny/1-before'), at('tiny/1-live-1'), at('tiny/1-live-2'), at('tiny/1'), at('latest')]).toEqual([
      simulated,
      first,
      second,
      second,
      second,
    ]);
    const partial = stand(placeUnder(root, 'tcp'), 'live and cut short');
    expect([at('tiny/1-live-3'), at('tiny/1'), at('latest')]).toEqual([partial, second, partial]);
    const again = stand(placeUnder(root, 'sim'), 'whole');
    expect([at('tiny/1'), at('latest'), at('tiny/1-live-2')]).toEqual([again, again, second]);
    expect(existsSync(join(root, 'runs', 'tiny', '1.old'))).toBe(false);
  });

  it.each<[Kind, 'sim' | 'tcp', Kind, string]>([
    ['cut short', 'tcp', 'live', 'has a branch'],
    ['cut short', 'sim', 'whole', 'has a branch'],
    ['different the second time', 'tcp', 'live', 'cannot be made again'],
    ['whole', 'sim', 'whole', 'has files that you changed or added'],
  ])('keep a run that is %s, as any run does (%s, %s), because it %s', (kind, world, next, reason) => {
    const root = temporaryFolder();
    const at = (name: string): string => join(root, 'runs', 'tiny', name);
    stand(placeUnder(root, 'sim'), kind);
    mkdirSync(at('1-branch-1'));
    writeBranchFile(at('1-branch-1'), { of: 'tiny/1', trace: kinds['cut short'].trace, edits: [] });
    writeFileSync(at('1/scenario.resolved.yaml'), 'name: edited');
    const place = placeUnder(root, world);
    writeVerdict(place, next);
    const settled = place.settle();
    expect(settled).toMatchObject({ fate: 'kept', earlier: at('1-kept') });
    expect(explainKept(at('1-kept'), settled.path)).toBe(reason);
  });

  it('say where the simulated run is whose path leads to them now, and cost no whole one its place', () => {
    const root = temporaryFolder();
    const at = (name: string): string => join(root, 'runs', 'tiny', name);
    const before = stand(placeUnder(root, 'sim'), 'whole');
    stand(placeUnder(root, 'sim'), 'whole, of other settings');
    const live = placeUnder(root, 'tcp');
    writeVerdict(live, 'live');
    expect(live.settle()).toEqual({ path: at('1-live-1'), fate: 'before', earlier: at('1-before') });
    const partial = placeUnder(root, 'sim');
    writeVerdict(partial, 'cut short');
    expect(partial.settle()).toEqual({ path: at('1-partial'), fate: 'stays', earlier: at('1') });
    expect([numberIn(at('1')), numberIn(at('1-before'))]).toEqual([before + 2, before + 1]);
  });

  it('that were killed keep the journals of their nodes', () => {
    const root = temporaryFolder();
    const killed = new RunPlace(join(root, 'run'));
    mkdirSync(killed.pathOf('nodes'));
    writeFileSync(join(killed.pathOf('nodes'), 'journal'), 'what happened');
    writeFileSync(
      killed.pathOf(lockFileName),
      JSON.stringify({ pid: spawnSync(process.execPath, ['--version']).pid, started: null }),
    );
    stand(new RunPlace(join(root, 'run')), 'live');
    expect(readdirSync(root)).toEqual(['run', 'run-killed']);
    expect(readFileSync(join(root, 'run-killed', 'nodes', 'journal'), 'utf8')).toBe('what happened');
  });

  it('can be made side by side', () => {
    const root = temporaryFolder();
    const places = [placeUnder(root, 'tcp'), placeUnder(root, 'tcp')];
    expect(places.map(({ path }) => path)).toEqual(
      [1, 2].map((number) => join(root, 'runs', 'tiny', `1-live-${number}`)),
    );
    for (const place of places) place.leave();
  });
});
