import { expect, it } from 'vitest';
import { answer, compute, decline, observe, reject, save, send, vault } from '../../src/authoring/actors/define.ts';
import { CopyingStep, Step } from '../../src/kernel/step.ts';

it('collects the commands that charts issue, in the order of the calls', () => {
  const step = new Step({}, {});
  const call = { act: 'sign', input: {} };
  step.send('b-00', { kind: 'Ping' });
  step.send('b-00', { kind: 'Ping' }, 'session');
  step.save('vote', 1);
  step.compute('sum', 'first', [1]);
  step.vault('ticket', call);
  step.observe('voted', { term: 1 });
  step.reject('stale', 'b-00');
  step.reject('stale', { term: 1 });
  step.answer('1', null);
  step.decline('2', 'busy');
  step.arm('retry', 5);
  step.cancel('retry');
  step.issue(reject('first'), reject('second'));
  expect(step.commands).toStrictEqual([
    send('b-00', { kind: 'Ping' }),
    send('b-00', { kind: 'Ping' }, 'session'),
    save('vote', 1),
    compute('sum', 'first', [1]),
    vault('ticket', call),
    observe('voted', { term: 1 }),
    reject('stale', { from: 'b-00' }),
    reject('stale', { term: 1 }),
    answer('1', null),
    decline('2', 'busy'),
    { type: 'arm', id: 'retry', delayUs: 5, event: 'retry' },
    { type: 'cancel', id: 'retry' },
    reject('first'),
    reject('second'),
  ]);
});

it.each([
  ['a step changes the copy that it was given', Step, 2],
  ['a copying step leaves every earlier state as it was', CopyingStep, 1],
])('%s', (_, Kind, term) => {
  const given = { term: 1, leader: 'a-00' };
  const step = new Kind(given, {});
  step.set({ term: 2 });
  expect(step.state).toEqual({ term: 2, leader: 'a-00' });
  expect(given.term).toBe(term);
});

it('reads a clock only when asked, and invents none', () => {
  const step = new Step(
    {},
    {
      get at(): number {
        throw new Error('no clocks here');
      },
      dice: 7,
    },
  );
  expect(step.dice).toBe(7);
  expect(() => step.wallMs).toThrow('no clocks here');
  expect(() => step.mono).toThrow('the time of this step is missing');
  expect([2_999, -5].map((at) => new Step({}, { at }).wallMs)).toEqual([2, 0]);
});

it('refuses messages and observations of other protocols, by their types', () => {
  const step = new Step<object, { kind: 'Ping' }, { pinged: { count: number } }>({}, {});
  // @ts-expect-error Pong is no message of this step.
  step.send('b-00', { kind: 'Pong' });
  // @ts-expect-error The count is missing.
  step.observe('pinged', {});
  expect(step.commands).toHaveLength(2);
});
