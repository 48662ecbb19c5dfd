/** Which findings of a run to the end are failures of a search, and within which bounds. */
import { protocol, role } from 'orrery';
import { expect, test } from 'vitest';
import { boundsOf } from '../../../src/analysis/search/bounds.ts';
import { deathAfter } from '../../../src/analysis/search/deaths.ts';
import type { Point } from '../../../src/analysis/search/paths.ts';
import { Random } from '../../../src/analysis/search/random.ts';
import { GuidedSearch } from '../../../src/analysis/search/search.ts';
import { WholeRuns } from '../../../src/analysis/search/whole-runs.ts';
import { irrelevant, type PropertyOutcome, type Property } from '../../../src/kernel/properties.ts';
import { TrialRunner } from '../../../src/run/trial.ts';
import { subjectOfText } from './subject.ts';

const ticking = protocol('ticking', { messages: {}, observations: { ticked: {} } });

/** A property that has one outcome from a time on, by default a violation. */
function from(seconds: number, kind: Property['kind'], name: string, outcome: Partial<PropertyOutcome> = {}): Property {
  return {
    name,
    kind,
    watches: ['ticked'],
    start: () => null,
    observe: (_, { at }) => (at < seconds * 1e6 ? irrelevant : { applies: true, holds: false, ...outcome }),
  };
}

function subjectWith(properties: readonly Property[], keys: string) {
  const ticker = role('ticker', {
    protocol: ticking,
    properties,
    start: (node) => node.every('1s', 'tick'),
    timers: { tick: (node) => node.observe('ticked', {}) },
  });
  const expected = [{ kind: 'sometimes', name: 'ticked' }, ...properties]
    .map(({ kind, name }) => `{ ${kind}: ${name} }`)
    .join(', ');
  const text = `name: ticks\nnodes: { ticker: 2 }\nlimits: { virtualTime: 10s }\nexpect: [${expected}]\n${keys}\n`;
  return subjectOfText(text, [ticker]);
}

async function failuresUnderPause(properties: readonly Property[], pause: string): Promise<string[]> {
  const subject = await subjectWith(properties, `faults: [{ id: nap, pause: ticker-01, ${pause} }]`);
  const { scenario } = subject;
  const { failures } = await new WholeRuns(scenario, new TrialRunner(), subject).judge(scenario, { isAsWritten: true });
  return failures.map((finding) => finding.class);
}

const chaos = 'chaos: { until: 2s, atOnce: { ticker: 1 }, kinds: [pause] }';

async function findsOf(properties: readonly Property[]): Promise<string[]> {
  const search = await GuidedSearch.open(await subjectWith(properties, chaos), { seed: 1, lane: 0 });
  const finds: string[] = [];
  while (search.tally().runs < 6) {
    const find = await search.advance(1);
    if (find !== undefined) finds.push(`${find.verdict} ${find.finding.property}`);
  }
  expect(search.tally().unconfirmed).toBe(0);
  return finds;
}

const undecided = from(0, 'always', 'ordered', { isUndecided: true });

test('a known failure hides no later one that only whole runs reach', async () => {
  expect(await findsOf([from(7, 'always', 'early'), from(8, 'always', 'late')])).toEqual(['fail early', 'fail late']);
});

test('the stalls of one run are one find', async () => {
  expect(await findsOf([from(0, 'eventually', 'fed'), from(0, 'eventually', 'rested')])).toHaveLength(1);
});

test('an undecided property is a find', async () => {
  expect(await findsOf([undecided])).toEqual(['bounded ordered']);
});

test.each([
  ['drawn: true, at: 4s, for: 3s', []],
  ['drawn: true, at: 1s, for: 2s', ['fail']],
  ['drawn: true, at: 7s, for: 2s', ['fail']],
  ['at: 4s, for: 3s', ['fail']],
])('a missed deadline at 5 s, under a pause with %s, gives %j', async (pause, failures) => {
  expect(await failuresUnderPause([from(5, 'eventually', 'done', { expired: true })], pause)).toEqual(failures);
});

test.each([
  [12, [], []],
  [12, [undecided], ['bounded']],
  [16, [], ['stalled']],
])('a run of 10 s that heals at 5 s gets 15 s, and needs %i s (%#)', async (seconds, others, failures) => {
  const done = from(seconds, 'eventually', 'done', { holds: true });
  expect(await failuresUnderPause([done, ...others], 'drawn: true, at: 2s, for: 3s')).toEqual(failures);
});

test('no delay is longer than the hour that the file of a find can state', async () => {
  const { root, registry } = await subjectWith([undecided], chaos.replace('kinds: [pause]', 'lasting: 1s..2h'));
  expect(boundsOf(root, registry).delayUsMax).toBe(3_600_000_000);
});

test('without chaos, a search states its own bounds, and finds what only a crash causes', async () => {
  const subject = await subjectWith([{ ...from(0, 'always', 'alive'), watches: ['world-killed'] }], '');
  const search = await GuidedSearch.open(subject, { seed: 1, lane: 0 });
  let find = await search.advance(1);
  expect(find).toBeUndefined();
  while (find === undefined && search.tally().runs < 50) find = await search.advance(1);
  expect(find?.finding.property).toBe('alive');
  expect(search.tally().areBoundsAssumed).toBe(true);
  expect(search.tally().bounds).toContain('until: 8s, atOnce: { ticker: 1 }');
});

test.each([
  ['', 0],
  [', dead: { ticker: 1 }', 1],
])('a node stays dead only where chaos permits it: "%s"', async (dead, deaths) => {
  const { root, registry } = await subjectWith([], `chaos: { until: 5s, recovery: 1s, atOnce: { ticker: 1 }${dead} }`);
  const who = { kind: 'nodes', nodes: ['ticker-01'] } as const;
  const crashAt = (atUs: number): Point => {
    const effect = { kind: 'kill', who, restartAfterUs: 1e6 } as const;
    const fault = { id: 'kill-1', drawn: true, trigger: { kind: 'time', atUs }, effect } as const;
    const mutations = [{ fault, origin: { eventClass: 0, salt: 0 }, victim: 'ticker-01' }];
    return { path: { seed: 1, from: undefined, salt: undefined, mutations, lastNumber: 1 }, atUs: atUs + 1 };
  };
  const [bounds, random] = [boundsOf(root, registry), new Random(1)];
  const deathsAfter = (atUs: number) => [1, 2, 3, 4].flatMap(() => deathAfter(crashAt(atUs), bounds, random) ?? []);
  const death = {
    id: 'kill-2',
    drawn: true,
    trigger: { kind: 'time', atUs: 3_000_001 },
    effect: { kind: 'kill', who },
  };
  expect(deathsAfter(1e6).slice(0, 1)).toEqual([death].slice(0, deaths));
  expect(deathsAfter(3e6)).toEqual([]);
});
