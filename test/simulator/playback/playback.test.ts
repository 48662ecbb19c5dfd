/**
 * A recording goes before the simulator's own models as long as things go as recorded, and leaves no mark elsewhere.
 */
import { expect, test } from 'vitest';
import type { InputEvent } from '../../../src/kernel/contract.ts';
import {
  sourceOfTimer,
  type RecordedInput,
  type RecordedLife,
  type Recording,
} from '../../../src/simulator/playback/recording.ts';
import { words } from '../../support/actors/puppet.ts';
import { fault, nodes, simulated, SimulatedRun, type Setting } from '../../support/simulations/sim-world.ts';

const [a, b] = ['puppet-00', 'puppet-01'] as const;
const nextStep = 'xstate.after.nextStep.puppet.acting';

/** An input with a clock and dice of its own. */
function recorded(at: number, source: string, told?: InputEvent): RecordedInput {
  const stamp = { at: at + 1_000_000, mono: at - 500, dice: at * 7 };
  return { at, stamp, source, occurrence: 0, ...(told === undefined ? {} : { told }) };
}

const frame = (number: number): string => `frame ${a}#0>${b} Said number=${number} /0`;

function life(
  node: string,
  until: number,
  inputs: readonly RecordedInput[],
  unheard: RecordedLife['unheard'] = [],
): RecordedLife {
  return { node, incarnation: 0, until, damaged: [], savesKept: 0, inputs, unheard };
}

/**
 * Of three words that are sent at 70 ms the first takes 20 ms, the second is never heard; of later ones nothing is
 * known.
 */
const recording: Recording = {
  format: 1,
  lost: [],
  lives: [
    life(a, 400_000, [
      recorded(5_000, 'start'),
      recorded(5_100, 'restored'),
      recorded(20_000, 'linkUp', { type: 'linkUp', peer: b }),
      recorded(70_000, sourceOfTimer(nextStep, 1)),
    ]),
    life(
      b,
      400_000,
      [
        recorded(2_000, 'start'),
        recorded(2_100, 'restored'),
        recorded(21_000, 'linkUp', { type: 'linkUp', peer: a }),
        recorded(90_001, frame(0)),
      ],
      [{ source: frame(1), occurrence: 0, until: 400_000 }],
    ),
  ],
};

const setting: Setting = {
  parts: { [a]: { lives: [[words(50, b, [0, 1]), words(100, b, [2])]] }, [b]: {} },
  recording,
  virtualTimeMaxUs: 300_000,
};

test('inputs come when they did, with the clock and the dice that they had; what is new follows the model', () => {
  const run = simulated(setting);
  expect(run.inputsOf(b, 'Said').map(({ atUs, input: { dice } }) => ({ atUs, dice }))[0]).toEqual({
    atUs: 90_001,
    dice: 630_007,
  });
  expect(run.numbersAt(b, 'Said')).toEqual([0, 2]);
  // The second step's timer and its word are not in the recording: 100 ms by the node's clock, then 10 ms and 1 µs of
  // wire.
  expect(run.timesAt(b, 'Said')[1]).toBe(180_001);
  expect(run.inputsOf(a)[3]!.input).toMatchObject({ at: 1_070_000, mono: 69_500, dice: 490_000 });
  expect(run.inputsOf(a)[4]!.input).toMatchObject({ at: 1_170_000, mono: 169_500 });
  expect(run.world.recreation).toEqual({ recorded: 8, recreated: 8, unmatched: 2 });
});

test('who dies otherwise than recorded is dead for the others, whatever the recording has of them', () => {
  const run = simulated({ ...setting, faults: [fault('early', { kind: 'kill', who: nodes(b) }, 80_000)] });
  expect(run.inputsOf(b, 'Said')).toEqual([]);
  expect(run.inputsOf(a, 'linkDown').map(({ atUs, input }) => [atUs, input.event['reason']])).toContainEqual([
    90_000,
    'reset',
  ]);
});

test('a fault of the scenario decides about a frame before the recording does', () => {
  const link = { kind: 'link', from: nodes(a), to: nodes(b), link: { delayUs: 50_000 } } as const;
  const run = simulated({ ...setting, faults: [fault('late', link)] });
  expect(run.timesAt(b, 'Said')).toEqual([130_001, 130_002, 230_001]);
});

test('a world that plays a recording goes on from any checkpoint', () => {
  const whole = simulated(setting).hashes();
  for (let events = 1; events < 14; events += 1) {
    const run = new SimulatedRun(setting);
    run.world.begin();
    run.world.advance(events);
    const resumed = new SimulatedRun(setting).resume(run.save());
    resumed.finish();
    expect(resumed.hashes(), `after ${events} events`).toEqual(whole);
  }
});
