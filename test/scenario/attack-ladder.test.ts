/** `as: any` and lists under `wrap`: which attack a seed gets, and what is wrong with such words. */
import { describe, expect, it } from 'vitest';
import { systems } from '../../src/actors/systems.ts';
import { describeAttack } from '../../src/scenario/faults/attack-ladder.ts';
import { createRegistry } from '../../src/scenario/registry.ts';
import { openScenario, resolveScenario } from '../../src/scenario/resolve.ts';
import { toYaml } from '../../src/scenario/write.ts';
import { problemsOf, resolved } from './reading.ts';

const registry = createRegistry(systems);

const withWrap = (wrap: string, training = ''): string => `name: any
nodes: { bootstrap: 1, aggregator: 1, worker: 9, client: 1 }
training: { model: softmax, rounds: 10${training} }
chaos: { until: 10s, atOnce: { worker: 2 } }
wrap: { ${wrap} }
expect: [{ eventually: training finished }]
`;
const scenarioOf = (wrap: string, seed: number, training = '') =>
  resolved(withWrap(wrap, training), [], { seed }, registry);
const seeds = (first: number, last: number) => Array.from({ length: last - first + 1 }, (_, index) => first + index);
const attacksOf = (wrap: string, first: number, last: number, training = '') =>
  seeds(first, last).map((seed) => scenarioOf(wrap, seed, training).wrap[0]);
const any = 'worker: { count: 2, as: any }';

describe('the attack of a seed', () => {
  it('climbs the ladder, and is drawn beyond it', () => {
    expect(attacksOf(any, 1, 23).map((wrap) => describeAttack(wrap, registry))).toMatchInlineSnapshot(`
      [
        "ipm with factor 100 on worker-00, worker-01 from round 1",
        "worst-case on worker-02, worker-06 from round 1",
        "optimal-ipm with search wide on worker-07, worker-08 from round 1",
        "optimal-alie with search wide on worker-02, worker-06 from round 1",
        "ipm with factor 1 and rowsFactor 1000 on worker-07, worker-08 from round 1",
        "decoy with factor 1000 on worker-00, worker-01 from round 1",
        "ipm with factor 8 on worker-02, worker-06 from round 1",
        "scaling with factor 1000 on worker-07, worker-08 from round 1",
        "optimal-ipm with search wide on worker-00, worker-01 from round 1",
        "gaussian with deviation 10 on worker-02, worker-06 from round 1",
        "ipm with factor 100 on worker-02, worker-06 from round 6",
        "fang on worker-00, worker-01 from round 1",
        "min-max on worker-07, worker-08 from round 1",
        "sign-flip with factor 4 on worker-00, worker-01 from round 1",
        "optimal-alie with search wide on worker-07, worker-08 from round 1",
        "mimic on worker-02, worker-06 from round 1",
        "label-flip on worker-07, worker-08 from round 1",
        "alie on worker-00, worker-01 from round 1",
        "min-sum on worker-02, worker-06 from round 1",
        "non-finite on worker-00, worker-01 from round 1",
        "zero on worker-07, worker-08 from round 1",
        "ipm with factor 0.13 on worker-02, worker-06 from round 1",
        "label-flip on worker-02, worker-03 from round 9",
      ]
    `);
  });

  it('varies strength, attackers and first round beyond the ladder', () => {
    const attacks = attacksOf('worker: { count: 2, as: [ipm] }', 4, 43);
    const factors = attacks.map(({ options }) => options.factor);
    expect(Math.min(...factors)).toBeLessThan(1);
    expect(Math.max(...factors)).toBeGreaterThan(100);
    expect(attacks.every(({ nodes }) => new Set(nodes).size === 2)).toBe(true);
    expect(new Set(attacks.flatMap(({ nodes }) => nodes)).size).toBe(9);
    const lateRounds = attacks.flatMap(({ fromRound }) => fromRound ?? []);
    expect(lateRounds.length).toBeGreaterThan(3);
    expect(lateRounds.length).toBeLessThan(20);
    expect(lateRounds.every((round) => round >= 2 && round <= 10)).toBe(true);
  });

  it('keeps what is written', () => {
    for (const attack of attacksOf('worker: { who: 3..4, as: any, factor: 7, from: round 3 }', 1, 24)) {
      expect(attack).toMatchObject({ nodes: ['worker-03', 'worker-04'], fromRound: 3 });
      expect(attack.options.factor).toBe(['ipm', 'scaling', 'sign-flip', 'decoy'].includes(attack.as) ? 7 : undefined);
    }
  });

  it('is one of a list, in the order of the ladder, and then those that the ladder lacks', () => {
    const attacks = attacksOf('worker: { count: 2, as: [silence, zero, gaussian] }', 1, 24);
    expect(attacks.slice(0, 3).map(({ as }) => as)).toEqual(['gaussian', 'zero', 'silence']);
    expect(new Set(attacks.slice(3).map(({ as }) => as))).toEqual(new Set(['gaussian', 'zero', 'silence']));
    expect(attacks.filter(({ as, fromRound }) => as === 'silence' && fromRound !== undefined)).toEqual([]);
  });

  it('spares the nodes of an earlier entry', () => {
    const { wrap } = scenarioOf('worker: [{ who: 0..1, as: silence }, { count: 2, as: any }]', 1);
    expect(wrap[1].nodes).toEqual(['worker-02', 'worker-03']);
  });

  it('changes no fault of the seed', () => {
    for (const seed of [1, 8, 50]) {
      expect(scenarioOf(any, seed).faults).toEqual(scenarioOf('worker: { count: 2, as: zero }', seed).faults);
    }
  });

  it('is written out as one concrete attack', () => {
    for (const seed of [2, 8, 50]) {
      const scenario = scenarioOf(any, seed);
      const text = toYaml(scenario, registry);
      expect(text).not.toContain('as: any');
      expect(resolved(text, [], {}, registry).wrap).toEqual(scenario.wrap);
    }
  });

  it('is never one that cannot work, and a note names those', () => {
    const training = ', secureAggregation: true';
    const names = new Set(attacksOf(any, 1, 12, training).map(({ as }) => as));
    expect([...names]).toEqual(['scaling', 'gaussian', 'sign-flip', 'label-flip', 'non-finite', 'zero']);
    const { notes } = resolveScenario(openScenario(withWrap(any, training), 'any.yaml').root, registry);
    expect(notes).toEqual([
      expect.stringMatching(/^wrap.worker: any leaves out ipm, worst-case, optimal-ipm, .* masks hide them/u),
    ]);
  });
});

it.each([
  ['client: { count: 1, as: any }', 'any chooses an attack on learning, and the role client takes none'],
  ['worker: { count: 1, as: [ipm, curious] }', 'curious cannot be used: it does not wrap nodes of role worker'],
  ['worker: { count: 8, as: [ipm, fang] }', 'fang cannot be used: the attack compares honest updates'],
  ['worker: { count: 1, as: [ipm, alei] }', 'did you mean "alie"'],
  ['worker: { count: 1, as: [] }', 'wrap.worker.as'],
  ['worker: { count: 1, as: [zero, gaussian], factor: 2 }', 'does not apply to gaussian, zero, which read deviation'],
  ['worker: { count: 1, as: silence, from: round 2 }', 'does not apply to silence'],
  ['worker: { count: 1, as: any, from: round 0 }', 'expected a round such as "round 4"'],
  ['worker: { count: 1, as: any, from: 3s }', 'expected a round such as "round 4"'],
  ['worker: { count: 10, as: any }', 'asks for 10 nodes of role worker'],
])('%s is refused', (wrap, message) => {
  expect(problemsOf(withWrap(wrap), [], registry)).toContainEqual(expect.stringContaining(message));
});
