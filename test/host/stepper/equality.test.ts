/** Both steppers take the same steps: random charts and events, compared after every one. */
import { fc } from '@fast-check/vitest';
import { expect, test } from 'vitest';
import type { AnyStateMachine } from 'xstate';
import type { ChartSnapshot, HostedCommand } from '../../../src/host/stepper/stepper.ts';
import { chartOf, chartShape, eventTypes } from '../../support/actors/chart-arbitrary.ts';
import { factsOf, ListenedStepper, type ShownStep } from '../../support/actors/listened-stepper.ts';

/** Far fewer than in a run, as many drawn charts go in circles. */
const microstepsMax = 40;

/** What the steps came to: a comparison of nothing but idle steps would prove nothing. */
const seen = { changed: 0, done: 0, failed: 0, endless: 0, severalAtOnce: 0 };

function count({ error, snapshot, took }: ShownStep, before: ChartSnapshot | undefined): void {
  if (error?.includes(`more than ${microstepsMax} microsteps`) === true) seen.endless += 1;
  else if (error !== undefined) seen.failed += 1;
  else if (snapshot?.status === 'done') seen.done += 1;
  else if (snapshot !== before) seen.changed += 1;
  if (took.some(({ length }) => length > 1)) seen.severalAtOnce += 1;
}

function expectSame(compiled: ShownStep, reference: ShownStep): void {
  expect({ ...compiled, snapshot: factsOf(compiled.snapshot) }).toEqual({
    ...reference,
    snapshot: factsOf(reference.snapshot),
  });
}

function armedAfter(armed: readonly string[], commands: readonly HostedCommand[]): string[] {
  const after = new Set(armed);
  for (const command of commands) {
    if (command.type === 'arm') after.add(command.id);
    if (command.type === 'cancel') after.delete(command.id);
  }
  return [...after];
}

function revived(machine: AnyStateMachine, snapshot: ChartSnapshot): ChartSnapshot {
  return machine.restoreSnapshot(
    JSON.parse(JSON.stringify(machine.getPersistedSnapshot(snapshot))),
    {} as never,
  ) as ChartSnapshot;
}

/** Gives a chart events and its own timers, by number, and compares each step. */
function compareSteps(machine: AnyStateMachine, events: readonly number[], input: object): void {
  const [reference, compiled] = [ListenedStepper.reference(machine), ListenedStepper.compiled(machine)];
  const first = reference.start(input);
  expectSame(compiled.start(input), first);
  count(first, undefined);
  let { snapshot } = first;
  let armed = armedAfter([], first.commands);
  for (const [index, number] of events.entries()) {
    if (snapshot?.status !== 'active') return;
    const types = [...eventTypes, ...armed];
    const type = types[number % types.length]!;
    const [expected, shown] = [reference.step(snapshot, type), compiled.step(snapshot, type)];
    expectSame(shown, expected);
    expect(shown.snapshot === snapshot).toBe(expected.snapshot === snapshot);
    count(expected, snapshot);
    armed = armedAfter(armed, expected.commands);
    // Either goes on from what the other has left, and from what was written down.
    const next: ChartSnapshot = (index % 2 === 0 ? shown.snapshot : expected.snapshot) ?? snapshot;
    snapshot = index % 5 === 4 ? revived(machine, next) : next;
  }
}

test('the compiled stepper takes the steps of the reference: states, contexts, commands, transitions and errors', async () => {
  const events = fc.array(fc.nat(40), { minLength: 12, maxLength: 24 });
  await fc.assert(
    fc.property(chartShape, events, fc.nat(5), (shape, numbers, beginning) => {
      const machine = chartOf(shape);
      (machine.options as { maxIterations: number }).maxIterations = microstepsMax;
      compareSteps(machine, numbers, { count: beginning });
    }),
    { numRuns: 500 },
  );
  for (const times of Object.values(seen)) expect(times).toBeGreaterThan(10);
});
