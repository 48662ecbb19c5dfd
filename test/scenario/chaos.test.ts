/** What chaos draws: concrete faults within what was asked for, each draw by its name, and words that are refused. */
import * as Schema from 'effect/Schema';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Fault } from '../../src/faults/faults.ts';
import { chaosKinds, chaosKindsDefault, chaosWords, type ChaosKind } from '../../src/scenario/chaos/words.ts';
import { faultKind } from '../../src/scenario/faults/fault-kinds.ts';
import { toYaml } from '../../src/scenario/write.ts';
import { problemsOf, resolved } from './reading.ts';
import { registry } from './roles.ts';

const textWith = (chaos: string, faults = ''): string => `name: stormy
nodes: { bootstrap: 3, aggregator: 5, worker: 8, client: 2 }
training: { rounds: 20 }
${faults}chaos: ${chaos}
expect: [{ sometimes: a round closed without full attendance }]
`;

const wide =
  '{ until: 14s, strikes: 20..40, atOnce: { aggregator: 2, worker: all, bootstrap: 1 }, ' +
  'dead: { aggregator: 2, worker: 2 }, aim: { aggregator: leader }, at: [round-opened, update-counted], recovery: 2s }';
const wideText = textWith(wide);
const faultsOf = (seed: number, text = wideText): readonly Fault[] => resolved(text, [], { seed }).faults;
/** What the first seeds draw, each with its list. */
const firstSeeds = Array.from({ length: 100 }, (_, index) => ({ seed: index + 1, faults: faultsOf(index + 1) }));
const untilUs = 14_000_000;

const lengthOf = ({ effect }: Fault): number => {
  if (effect.kind === 'kill' || effect.kind === 'powerOff') return effect.restartAfterUs ?? 0;
  return ('forUs' in effect ? effect.forUs : undefined) ?? Infinity;
};
const namesOf = (kinds: readonly ChaosKind[]): string[] => kinds.map(({ name }) => name);
const dies = ({ effect }: Fault): boolean =>
  (effect.kind === 'kill' || effect.kind === 'powerOff') && effect.restartAfterUs === undefined;

describe('the faults of a seed', () => {
  it('are drawn, stand after those of the file, and are the same for the same seed only', () => {
    const text = textWith(wide, 'faults:\n  - { id: by-hand, at: 1s, kill: { client: 1 } }\n');
    const faults = faultsOf(7, text);
    expect(faults[0]).toMatchObject({ id: 'by-hand', drawn: false });
    expect(faults.slice(1).every(({ id, drawn }) => drawn && id.startsWith('chaos-'))).toBe(true);
    expect(faults.slice(1)).toEqual(faultsOf(7));
    expect(faultsOf(7)).not.toEqual(faultsOf(8));
  });

  it('are over when the safety phase is, but for the dead', () => {
    for (const fault of firstSeeds.flatMap(({ faults }) => faults)) {
      const { trigger } = fault;
      const begunUs = trigger.kind === 'time' ? trigger.atUs : trigger.beforeUs! + trigger.offsetUs;
      expect(begunUs + lengthOf(fault), fault.id).toBeLessThanOrEqual(untilUs);
    }
  });

  it('strike no node of a role that is not named, and let no more die than may', () => {
    for (const { faults } of firstSeeds) {
      // Such a node may still be the far side of a link, gate or partition.
      expect(JSON.stringify(faults.map(({ effect }) => 'who' in effect && effect.who))).not.toContain('client-');
      for (const [role, deadMax] of [
        ['aggregator', 2],
        ['worker', 2],
        ['bootstrap', 0],
      ] as const) {
        const dead = faults.filter(dies).flatMap(({ effect }) => {
          const who = 'who' in effect ? effect.who : undefined;
          return who?.kind === 'state' ? ['aggregator-by-state', 'aggregator-by-state'] : who!.nodes;
        });
        expect(dead.filter((node) => node.startsWith(role)).length).toBeLessThanOrEqual(deadMax);
      }
    }
  });

  it('strike at most so many nodes of a role at one time, a restarted one counted until it has recovered', () => {
    for (const { seed, faults } of firstSeeds) {
      const strikes = faults.flatMap((fault) => {
        const { trigger, effect } = fault;
        if (trigger.kind !== 'time' || fault.id.endsWith('tornWrites') || effect.kind === 'link') return [];
        const crash = effect.kind === 'kill' || effect.kind === 'powerOff';
        const toUs = dies(fault) ? Infinity : trigger.atUs + lengthOf(fault) + (crash ? 2_000_000 : 0);
        return aggregatorsOf(fault).map((node) => ({ node, fromUs: trigger.atUs, toUs }));
      });
      for (const { fromUs: moment } of strikes) {
        const struck = new Set(
          strikes.filter(({ fromUs, toUs }) => fromUs <= moment && moment < toUs).map(({ node }) => node),
        );
        expect(struck.size, `seed ${seed}`).toBeLessThanOrEqual(2);
      }
    }
  });

  it('come to every kind over many seeds, and leave kinds out in single ones', () => {
    const kinds = firstSeeds.map(({ faults }) => new Set(faults.map(({ effect }) => faultKind(effect))));
    expect([...new Set(kinds.flatMap((ofSeed) => [...ofSeed]))].sort()).toEqual(namesOf(chaosKindsDefault()).sort());
    expect(kinds.every(({ size }) => size >= 1)).toBe(true);
    expect(kinds.filter(({ size }) => size < chaosKindsDefault().length).length).toBeGreaterThan(95);
  });

  it('are not drawn anew by one that is added: fewer strikes are the first of more', () => {
    const few = textWith(wide.replace('strikes: 20..40', 'strikes: 5'));
    const many = textWith(wide.replace('strikes: 20..40', 'strikes: 50'));
    for (const { seed } of firstSeeds.slice(0, 15)) {
      const first = faultsOf(seed, few);
      expect(faultsOf(seed, many).slice(0, first.length)).toEqual(first);
    }
  });

  it('stand in the resolved file as data, which resolves to the same scenario', async () => {
    await fc.assert(
      fc.property(fc.nat({ max: 1_000_000 }), (seed) => {
        const scenario = resolved(wideText, [], { seed });
        const text = toYaml(scenario, registry);
        expect(text).not.toContain('chaos:');
        expect(resolved(text)).toEqual(scenario);
      }),
      { numRuns: 10 },
    );
  });

  it('make tasks fail only where that is asked for, no more often than may be, and at observations too', () => {
    const words =
      '{ until: 14s, strikes: 30, kinds: [compute], strength: { fail: 20% }, atOnce: { aggregator: 2, worker: all }, ' +
      'aim: { aggregator: leader }, at: [round-opened] }';
    const faults = firstSeeds.slice(0, 15).flatMap(({ seed }) => faultsOf(seed, textWith(words)));
    const chances = faults.map(({ effect }) => (effect.kind === 'compute' ? effect.compute.fail : 0));
    expect([Math.min(...chances), Math.max(...chances)]).toEqual([0.01, 0.2]);
    expect(new Set(faults.map(({ trigger }) => trigger.kind))).toEqual(new Set(['time', 'record']));
    expect(namesOf(chaosKindsDefault())).not.toContain('compute');
  });

  it('keep a lying disk to the few that are struck over and over', () => {
    const text = textWith(
      '{ until: 14s, swarm: 0%, strikes: 30, kinds: [kill, lyingSync], atOnce: { aggregator: 2 } }',
    );
    for (const { seed } of firstSeeds.slice(0, 15)) {
      const [lies, ...kills] = faultsOf(seed, text);
      expect(lies!.effect).toMatchObject({ kind: 'disk', disk: { lyingSync: true } });
      const liars = aggregatorsOf(lies!);
      expect(liars).toHaveLength(2);
      expect(kills.flatMap(aggregatorsOf).filter((node) => !liars.includes(node))).toEqual([]);
    }
  });
});

/** The aggregators that a fault strikes; a partition or gate strikes its smaller end. */
function aggregatorsOf({ effect }: Fault): string[] {
  const who = 'who' in effect ? [effect.who] : [];
  const ends = effect.kind === 'partition' ? effect.sides : effect.kind === 'gate' ? [effect.from, effect.to] : who;
  const lists = ends.map((end) => {
    if (end.kind === 'state') return ['aggregator by state', 'another by state'];
    return end.nodes.filter((node) => node.startsWith('aggregator'));
  });
  return [...(lists.sort((a, b) => a.length - b.length)[0] ?? [])];
}

describe('words of chaos that cannot be drawn', () => {
  it.each([
    [
      'a kind',
      'atOnce: { worker: all }, kinds: [kil]',
      /chaos\.kinds\.0: unknown kind of fault "kil".*did you mean "kill"\?/u,
    ],
    ['a role', 'atOnce: { wroker: all }', /chaos\.atOnce\.wroker: unknown role "wroker"; did you mean "worker"\?/u],
    ['a role without nodes', 'atOnce: { gossiper: 1 }', /chaos\.atOnce\.gossiper: matches nothing/u],
    ['too many nodes', 'atOnce: { aggregator: 6 }', /chaos\.atOnce\.aggregator: asks for 6 nodes .* there are only 5/u],
    ['nobody', 'atOnce: {}', /chaos\.atOnce: names no role/u],
    [
      'a range without a unit',
      'atOnce: { worker: all }, lasting: 1..3',
      /chaos\.lasting: expected a range of durations/u,
    ],
    ['a range backwards', 'atOnce: { worker: all }, strikes: 9..3', /chaos\.strikes: .*ends before it begins/u],
    ['no strike', 'atOnce: { worker: all }, strikes: 0..3', /chaos\.strikes: at least 1 fault must be drawn/u],
    [
      'more dead than struck',
      'atOnce: { aggregator: 1 }, dead: { aggregator: 2 }',
      /chaos\.dead\.aggregator: lets 2 die/u,
    ],
    [
      'dead of another role',
      'atOnce: { aggregator: 1 }, dead: { worker: 2 }',
      /chaos\.dead\.worker: atOnce does not name/u,
    ],
    [
      'dead without a crash',
      'atOnce: { worker: all }, dead: { worker: 1 }, kinds: [pause]',
      /chaos\.dead: no node can die/u,
    ],
    [
      'a state',
      'atOnce: { aggregator: 2 }, aim: { aggregator: leadr }',
      /chaos\.aim\.aggregator: .*did you mean "leader"\?/u,
    ],
    ['a state of one', 'atOnce: { aggregator: 1 }, aim: { aggregator: leader }', /atOnce must allow 2/u],
    [
      'an observation',
      'atOnce: { worker: all }, at: [round-opend]',
      /chaos\.at\.0: unknown observation .*did you mean "round-opened"\?/u,
    ],
    ['a kind twice', 'atOnce: { worker: all }, kinds: [kill, kill]', /chaos\.kinds\.1: "kill" appears twice/u],
  ])('%s', (_, words, message) => {
    const problems = problemsOf(textWith(`{ until: 9s, ${words} }`));
    expect(problems).toHaveLength(1);
    expect(problems[0]).toMatch(/^base\.yaml:4:\d+: /u);
    expect(problems[0]).toMatch(message);
  });

  it.each([
    ['no end', 'swarm: 50%', /chaos\.until: is missing/u],
    ['a late end', 'until: 2h', /chaos\.until: is after the end of the run/u],
    ['an end before the first fault', 'until: 150ms', /chaos\.until: leaves no time/u],
  ])('%s', (_, words, message) => {
    expect(problemsOf(textWith(`{ ${words}, atOnce: { worker: all } }`))).toEqual([expect.stringMatching(message)]);
  });

  it('an id that a drawn fault has', () => {
    const id = faultsOf(1)[0]!.id;
    const text = textWith(wide, `faults:\n  - { id: ${id}, at: 1s, kill: { client: 1 } }\n`);
    expect(problemsOf(text)).toEqual([
      expect.stringContaining(`the id "${id}" is already used by a fault that chaos draws`),
    ]);
  });

  it('all kinds can be named', () => {
    expect(
      problemsOf(textWith(`{ until: 9s, atOnce: { worker: all }, kinds: [${namesOf(chaosKinds()).join(', ')}] }`)),
    ).toEqual([]);
  });
});

it.each([7, '4..12'])('strikes: %s is written as it was read', (strikes) => {
  const schema = chaosWords(['worker']);
  const read = Schema.decodeUnknownSync(schema)({ until: '5s', atOnce: { worker: 1 }, strikes });
  expect(Schema.encodeSync(schema)(read)).toMatchObject({ strikes });
});
