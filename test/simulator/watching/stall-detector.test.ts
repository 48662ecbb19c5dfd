/** A run that stands still ends after a stated time, and one that waits for something does not. */
import { describe, expect, test } from 'vitest';
import type { IssuedCommand } from '../../../src/authoring/actors/define.ts';
import type { Fault } from '../../../src/faults/faults.ts';
import { said, speech, upTo, words, type Step } from '../../support/actors/puppet.ts';
import { simulated, SimulatedRun, type Setting } from '../../support/simulations/sim-world.ts';

const stalledAfterUs = 10_000_000;
const lead = 'lead-00';
const other = 'puppet-00';
/** Beats with a payload, for far longer than any run here lasts. */
const beats = speech(lead, upTo(400), 500);

/** A run in which a node beats, and another one is awaited that does `steps`. */
function run(steps: readonly Step[], setting: Setting = {}): SimulatedRun {
  return simulated({
    virtualTimeMaxUs: 200_000_000,
    stalledAfterUs,
    ...setting,
    parts: { [lead]: { lives: [steps] }, [other]: { lives: [beats] }, ...setting.parts },
  });
}

const endOf = ({ world }: SimulatedRun) => {
  const end = world.advance(1);
  return [end.kind === 'done' ? end.why : end.kind, Math.round(world.now / 1_000_000)];
};
const note = (afterMs: number, number: number): Step => ({
  afterMs,
  commands: [{ type: 'record', kind: 'noted', data: { number } }],
});
const atSecond = (second: number, effect: Fault['effect']): Fault => ({
  id: 'fault',
  drawn: false,
  trigger: { kind: 'time', atUs: second * 1_000_000 },
  effect,
});
const finish: Step = { afterMs: 10, commands: [], finish: true };

describe('a run ends as stalled', () => {
  test('when nothing is left but beats with other numbers', () => {
    expect(endOf(run([]))).toEqual(['stalled', 11]);
  });

  test('so long after the last thing that was new', () => {
    expect(endOf(run(upTo(10).map((number) => note(3_000, number))))).toEqual(['stalled', 40]);
  });

  test('although the same thing is observed again and again', () => {
    expect(endOf(run(upTo(50).map(() => note(3_000, 7))))).toEqual(['stalled', 13]);
  });

  test('at the same moment after it was restored', () => {
    const setting: Setting = {
      virtualTimeMaxUs: 200_000_000,
      stalledAfterUs,
      parts: { [lead]: {}, [other]: { lives: [beats] } },
    };
    const first = new SimulatedRun(setting);
    first.world.begin();
    first.world.advance(20);
    const second = new SimulatedRun(setting).resume(first.save());
    expect([first.finish(), first.world.now]).toEqual([second.finish(), second.world.now]);
    expect(first.hashes().trace).toBe(second.hashes().trace);
  });
});

describe('a run goes on', () => {
  test('while a long time-out runs', () => {
    expect(endOf(run([{ ...finish, afterMs: 90_000 }]))).toEqual(['concluded', 90]);
  });

  test('while one long time-out follows the other, begun late', () => {
    const waits = [note(9_000, 1), note(11_000, 1), note(12_000, 1), { ...finish, afterMs: 15_000 }];
    expect(endOf(run(waits))).toEqual(['concluded', 47]);
  });

  test('until a fault has come that is yet to come', () => {
    const restart = atSecond(70, { kind: 'restart', who: { kind: 'nodes', nodes: [lead] } });
    expect(endOf(run([], { faults: [restart], parts: { [lead]: { lives: [[], [finish]] } } }))).toEqual([
      'concluded',
      70,
    ]);
  });

  test('until a fault is over', () => {
    const paused = atSecond(5, { kind: 'pause', who: { kind: 'nodes', nodes: [lead] }, forUs: 60_000_000 });
    expect(endOf(run([{ ...finish, afterMs: 6_000 }], { faults: [paused] }))).toEqual(['concluded', 65]);
  });

  test('while a task is computed, or a message is on a slow line', () => {
    const compute: IssuedCommand = {
      type: 'compute',
      task: 'test/double',
      key: 'long',
      input: { work: 40_000_000, value: 1 },
    };
    expect(endOf(run([{ afterMs: 10, commands: [compute] }]))).toEqual(['stalled', 51]);
    const slow = run([words(10, other, [1], (number) => said(number, 'x'.repeat(5_000)))], {
      network: { bandwidthBitsPerSecond: 1_000 },
    });
    expect(slow.timesAt(other, 'Said')[0]).toBeGreaterThan(40_000_000);
  });

  test('while a role of the scenario itself works in silence', () => {
    const counts: readonly Step[] = upTo(60).map(() => ({ afterMs: 500, commands: [] }));
    const setting = { ownRoles: new Set(['lead']) };
    expect(endOf(run([...counts, finish]))).toEqual(['stalled', 11]);
    expect(endOf(run([...counts, finish], setting))).toEqual(['concluded', 30]);
    expect(endOf(run(counts, setting))).toEqual(['stalled', 41]);
  });

  test('where no end of a node is awaited, or no limit is set', () => {
    expect(endOf(run([], { parts: { [lead]: { lives: [[finish]] } } }))).toEqual(['concluded', 0]);
    const parts = { 'puppet-01': {}, [other]: { lives: [speech('puppet-01', upTo(100), 500)] } };
    expect(endOf(simulated({ virtualTimeMaxUs: 200_000_000, stalledAfterUs, parts }))).toEqual(['quiet', 50]);
    const endless = simulated({ virtualTimeMaxUs: 100_000_000, parts: { [lead]: {}, [other]: { lives: [beats] } } });
    expect(endOf(endless)).toEqual(['virtualTime', 100]);
  });
});
