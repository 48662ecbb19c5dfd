/** Which stepper a chart gets, and that it makes no difference to a run. */
import { describe, expect, it, onTestFinished, test } from 'vitest';
import { enqueueActions, fromCallback, log, setup, type AnyStateMachine } from 'xstate';
import { builtinRoles } from '../../../src/actors/registry.ts';
import { act } from '../../../src/authoring/actors/define.ts';
import { useStepper, whyNotCompiled } from '../../../src/host/step.ts';
import { limits } from '../../../src/kernel/limits.ts';
import { factsOf, ListenedStepper } from '../../support/actors/listened-stepper.ts';
import { roleOf } from '../../support/actors/planted-role.ts';
import { survivors } from '../../support/garbage.ts';
import { lineOf, pinnedLines } from '../../support/simulations/pinned-traces.ts';
import { verdictOf } from '../../support/simulations/shipped-scenarios.ts';

describe('a chart is left to the reference', () => {
  const plain = setup({}).createMachine({});
  const idle = fromCallback(() => {});
  const shout = act(() => ({}));
  const withParameters = { entry: { type: 'shout', params: 1 } };
  it.each<[string, unknown]>([
    ['its steps were altered by hand', Object.create(plain, { transition: { value: plain.transition } })],
    ['its state "m" invokes an actor', setup({ actors: { idle } }).createMachine({ id: 'm', invoke: { src: 'idle' } })],
    [
      'its state "m.a" has an output',
      setup({}).createMachine({ id: 'm', initial: 'a', states: { a: { type: 'final', output: 1 } } }),
    ],
    [
      'its state "m.b" is a history',
      setup({}).createMachine({ id: 'm', initial: 'a', states: { a: {}, b: { type: 'history' } } }),
    ],
    [
      'its state "m" has a transition to several states at once',
      setup({}).createMachine({
        id: 'm',
        type: 'parallel',
        states: { a: {}, b: {} },
        on: { go: { target: ['.a', '.b'] } },
      }),
    ],
    ['it uses the action "xstate.log"', setup({}).createMachine({ entry: log('hello') })],
    ['it uses the action "xstate.enqueueActions"', setup({}).createMachine({ exit: enqueueActions(() => {}) })],
    [
      'it uses the action "shout", which was not made by act()',
      setup({ actions: { shout: () => {} } }).createMachine({ entry: 'shout' }),
    ],
    ['it gives parameters to an action', setup({ actions: { shout } as never }).createMachine(withParameters as never)],
    ['its guard "unknown" is not implemented', setup({}).createMachine({ on: { go: { guard: 'unknown' as never } } })],
  ])('because %s', (reason, machine) => {
    expect(whyNotCompiled(roleOf(machine as AnyStateMachine))).toBe(reason);
  });

  it('and no role that ships is', () => {
    expect(builtinRoles.map(whyNotCompiled)).toEqual(builtinRoles.map(() => undefined));
  });
});

test('a chart with more combinations of states than are remembered is stepped all the same, and lets the old ones go', async () => {
  const regions = Array.from({ length: 13 }, (_, index) => index);
  const region = (index: number) => ({
    initial: 'off',
    states: { off: { on: { [`turn${index}`]: 'on' } }, on: { on: { [`turn${index}`]: 'off' } } },
  });
  const machine = setup({}).createMachine({
    type: 'parallel',
    states: Object.fromEntries(regions.map((index) => [`region${index}`, region(index)])),
  });
  const [reference, compiled] = [ListenedStepper.reference(machine), ListenedStepper.compiled(machine)];
  let one = reference.start({}).snapshot!;
  let other = compiled.start({}).snapshot!;
  const [first, early] = [other, [] as WeakRef<object>[]];
  for (let step = 1; step < limits.chartConfigurationsMax + 500; step += 1) {
    const type = `turn${Math.log2(step & -step)}`; // A Gray code: no combination comes twice.
    one = reference.step(one, type).snapshot!;
    other = compiled.step(other, type).snapshot!;
    if (step <= 100) early.push(new WeakRef(other._nodes));
  }
  expect(factsOf(other)).toEqual(factsOf(one));
  expect(await survivors(early)).toBeLessThan(10);
  expect(compiled.step(first, 'turn0').snapshot!.value).toMatchObject({ region0: 'on', region1: 'off' });
});

// test/scenarios.test.ts compares the traces of the other scenarios, under both steppers.
const someScenarios = ['examples/ring/lossy-ring.yaml', 'scenarios/committee-chaos.yaml'];
test.each(someScenarios)('%s has its pinned trace under the reference', async (file) => {
  onTestFinished(() => useStepper('compiled'));
  expect(lineOf(file, await verdictOf(file, 1, 'surrogate', { stepper: 'reference' }))).toBe(
    pinnedLines().get(file)?.line,
  );
});
