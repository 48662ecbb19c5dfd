/** Tasks that a fault of their node's computation makes fail: which, when, why, and what counts as a hit. */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { Fault } from '../../../src/faults/faults.ts';
import { upTo } from '../../support/actors/puppet.ts';
import { contentOf, fault, nodes, simulated, type SimulatedRun } from '../../support/simulations/sim-world.ts';

const [first, second] = ['puppet-00', 'puppet-01'] as const;
const compute = (key: string, value = 1) => ({
  type: 'compute' as const,
  task: 'test/double',
  key,
  input: { work: 50_000, value },
});
/** Tasks of 50 ms, begun every 100 ms. */
const working = (keys: readonly string[]) => ({
  lives: [keys.map((key) => ({ afterMs: 100, commands: [compute(key)] }))],
});
const keys = upTo(200).map((number) => `task-${number}`);

const flaky = (fail: number, id = 'flaky', more: { forUs?: number } = {}, atUs = 0): Fault =>
  fault(id, { kind: 'compute', who: nodes(first), compute: { fail }, ...more }, atUs);
const failedOf = (run: SimulatedRun, node: string = first) =>
  run.inputsOf(node, 'computeFailed').map((given) => String(contentOf(given)['key']));
const runOf = (faults: readonly Fault[], named = keys, seed = 1) =>
  simulated({
    seed,
    faults,
    parts: { [first]: working(named), [second]: working(named) },
    virtualTimeMaxUs: 60_000_000,
  });

describe('a task of a node whose device fails', () => {
  test('brings deviceFailed at its due time while the fault lasts, and its result before and after', () => {
    const run = runOf([flaky(1, 'flaky', { forUs: 200_000 }, 220_000)], keys.slice(0, 5));
    expect(run.timesAt(first, 'computed')).toEqual([150_000, 450_000, 550_000]);
    expect(run.inputsOf(first, 'computeFailed').map(contentOf)).toEqual([
      { type: 'computeFailed', task: 'test/double', key: 'task-1', reason: 'deviceFailed' },
      { type: 'computeFailed', task: 'test/double', key: 'task-2', reason: 'deviceFailed' },
    ]);
    expect(run.timesAt(first, 'computeFailed')).toEqual([250_000, 350_000]);
    expect([run.hits('flaky'), run.timesAt(second, 'computed')]).toEqual([
      2,
      [150_000, 250_000, 350_000, 450_000, 550_000],
    ]);
  });

  test('fails with the chance of the strongest fault, which alone counts the hit', () => {
    const run = runOf([flaky(0.1, 'weak'), flaky(0.4, 'strong')]);
    expect(failedOf(run)).toEqual(failedOf(runOf([flaky(0.4)])));
    expect([run.hits('weak'), run.hits('strong')]).toEqual([0, failedOf(run).length]);
    // 200 draws of probability 0.4: five standard deviations are 35.
    expect(Math.abs(failedOf(run).length - 80)).toBeLessThan(35);
  });

  test('that is refused anyway is no hit, for nothing changed', () => {
    const parts = { [first]: { lives: [[{ afterMs: 100, commands: [compute('negative', -1)] }]] }, [second]: {} };
    const run = simulated({ parts, faults: [flaky(1)] });
    expect(contentOf(run.inputsOf(first, 'computeFailed')[0]!)['reason']).toBe('a negative number is not doubled');
    expect(run.hits('flaky')).toBe(0);
  });

  test('has failed in a later life too, for a device outlives its process', () => {
    const lives = [[], [{ afterMs: 100, commands: [compute('again')] }]];
    const restart = fault('restart', { kind: 'kill', who: nodes(first), restartAfterUs: 10_000 }, 50_000);
    const run = simulated({ parts: { [first]: { lives }, [second]: {} }, faults: [flaky(1), restart] });
    expect(failedOf(run)).toEqual(['again']);
  });

  test('asked for again draws anew', () => {
    const again = { lives: [upTo(60).map(() => ({ afterMs: 100, commands: [compute('same')] }))] };
    const run = simulated({ parts: { [first]: again, [second]: {} }, faults: [flaky(0.5)] });
    expect(run.inputsOf(first, 'computed').length).toBeGreaterThan(10);
    expect(run.inputsOf(first, 'computeFailed').length).toBeGreaterThan(10);
  });
});

describe('the draw of a task', () => {
  test('is its own: a weaker fault fails a subset, and a task that is taken away changes no other', async () => {
    const chances = fc.tuple(fc.integer({ min: 1, max: 99 }), fc.integer({ min: 1, max: 99 }));
    await fc.assert(
      fc.property(chances, fc.nat({ max: 199 }), fc.nat({ max: 1_000 }), ([one, other], gone, seed) => {
        const [weak, strong] = [Math.min(one, other) / 100, Math.max(one, other) / 100];
        const stronger = failedOf(runOf([flaky(strong)], keys, seed));
        expect(stronger).toEqual(expect.arrayContaining(failedOf(runOf([flaky(weak)], keys, seed))));
        const fewer = failedOf(
          runOf(
            [flaky(strong)],
            keys.filter((_, index) => index !== gone),
            seed,
          ),
        );
        expect(fewer).toEqual(stronger.filter((key) => key !== keys[gone]));
      }),
      { numRuns: 8 },
    );
  });

  test('is not that of another node', () => {
    const both = fault('flaky', { kind: 'compute', who: nodes(first, second), compute: { fail: 0.5 } });
    const run = runOf([both]);
    expect(failedOf(run, first)).not.toEqual(failedOf(run, second));
    expect(failedOf(run, first)).toEqual(failedOf(runOf([flaky(0.5)])));
  });
});
