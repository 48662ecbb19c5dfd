/** The checker merges the outcomes of a step only if all of them differ in nothing but the delays of timers. */
import { expect, it } from 'vitest';
import type { Choice } from '../../../src/checker/actors/choices.ts';
import { withoutJitter } from '../../../src/checker/actors/jitter.ts';
import type { HostedCommand } from '../../../src/host/stepper/stepper.ts';

type Outcome = Parameters<typeof withoutJitter>[0][number];

const arm = (id: string, delayUs: number) => ({ type: 'arm', id, delayUs }) as HostedCommand;
const send = (to: string, n: number) => ({ type: 'send', to, message: { kind: 'Ping', n } }) as HostedCommand;
const sampled = (chosen: number, purpose = 'delay'): Choice => ({ purpose, outcomes: 4, chosen, sample: chosen / 4 });

/** The outcomes of one draw, which stretches the timer `retry`. Its longest delay is neither the first nor the last. */
const stretched = [20, 40, 10, 30].map((delayUs, chosen): Outcome => ({
  snapshot: 1,
  commands: [send('node-01', 1), arm('retry', delayUs), arm('tick', 5)],
  choices: [sampled(chosen)],
}));

const merged = { ...stretched[0], choices: [], jittered: new Map([['retry', 40]]), hasOtherDraws: false };

it('outcomes that differ only in a delay become one, which knows the longest delay', () => {
  expect(withoutJitter(stretched)).toEqual([merged]);
});

it.each<[string, (outcome: Outcome) => Partial<Outcome>]>([
  ['state', () => ({ snapshot: 2 })],
  ['receiver', ({ commands }) => ({ commands: commands.with(0, send('node-02', 1)) })],
  ['message', ({ commands }) => ({ commands: commands.with(0, send('node-01', 2)) })],
  ['timer', ({ commands }) => ({ commands: commands.with(2, arm('other', 5)) })],
  ['number of commands', ({ commands }) => ({ commands: commands.slice(0, -1) })],
])('every outcome is kept if any of them have another %s', (_, change) => {
  // The bits of `changed` go through every subset of the outcomes but the empty and the whole one.
  for (let changed = 0b0001; changed < 0b1111; changed += 1) {
    const outcomes = stretched.map((one, index) => ((changed >> index) & 1 ? { ...one, ...change(one) } : one));
    expect(withoutJitter(outcomes), changed.toString(2)).toEqual(outcomes);
  }
});

it('outcomes of different exact choices stay apart, although their effects are equal', () => {
  const exact = [0, 1].map((chosen): Choice => ({ purpose: 'peer', outcomes: 2, chosen }));
  const outcomes = exact.flatMap((choice) => stretched.map((one) => ({ ...one, choices: [choice, ...one.choices] })));
  expect(withoutJitter(outcomes)).toEqual(exact.map((choice) => ({ ...merged, choices: [choice] })));
});

it('a draw that no delay explains is reported, whether it is the second or the only one', () => {
  const twoDraws = stretched.map((one) => ({ ...one, choices: [...one.choices, sampled(0, 'other')] }));
  const equalDelays = stretched.map(({ choices }) => ({ ...stretched[0]!, choices }));
  expect(withoutJitter(twoDraws)).toEqual([{ ...merged, hasOtherDraws: true }]);
  expect(withoutJitter(equalDelays)).toEqual([{ ...merged, jittered: new Map(), hasOtherDraws: true }]);
});
