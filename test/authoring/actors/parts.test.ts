import { expect, it } from 'vitest';
import { alarm, repeatingWhile } from '../../../src/authoring/actors/alarms.ts';
import { defineRole, roleSetup, type RoleEvent } from '../../../src/authoring/actors/define.ts';
import { joinParts, type RolePart } from '../../../src/authoring/actors/parts.ts';
import { stepActions } from '../../../src/authoring/actors/step-actions.ts';
import { Step } from '../../../src/kernel/step.ts';
import { ActorHarness } from '../../../src/testing/actor-harness.ts';

type Kitchen = { tea: number | null; egg: number | null; alarmAt: number | null; log: readonly string[] };

const log = (step: Step<Kitchen>, line: string): void => step.set({ log: [...step.state.log, line] });

function dish(name: 'tea' | 'egg', waitUs: number): RolePart<Step<Kitchen>> {
  return {
    on: {
      linkUp(step, { peer }) {
        if (peer.startsWith(name)) step.set({ [name]: step.mono + waitUs });
      },
      linkDown: (step) => log(step, `${name} hears`),
    },
    dueAt: (kitchen) => kitchen[name] ?? Infinity,
    wake(step) {
      step.set({ [name]: null });
      log(step, `${name} at ${step.mono / 1_000}`);
    },
  };
}

function kitchenWith(...more: RolePart<Step<Kitchen>>[]): ActorHarness {
  const { types, handle, wake, settle, dueAt } = joinParts([...more, dish('tea', 30_000), dish('egg', 100_000)]);
  const { actions } = stepActions((kitchen: Kitchen, event: RoleEvent) => new Step({ ...kitchen }, event), settle);
  const deadlines = alarm<Kitchen, RoleEvent>(dueAt);
  const machine = roleSetup<Kitchen, RoleEvent>()
    .extend({
      guards: { ...deadlines.guards, boils: ({ context }) => context.egg !== null },
      delays: { ...deadlines.delays, pause: 60 },
      actions: { ...deadlines.actions, ...actions({ handle, wake, stir: (step) => log(step, 'stirred') }) },
    })
    .createMachine({
      type: 'parallel',
      context: { tea: null, egg: null, alarmAt: null, log: [] },
      on: Object.fromEntries(types.map((type) => [type, { actions: 'handle' }])),
      states: { alarm: deadlines.region, spoon: repeatingWhile('boils', 'pause', 'stir') },
    });
  const role = defineRole({
    name: 'kitchen',
    about: 'Cooks.',
    machine,
    protocols: [],
    knows: [],
    tasks: [],
    ticks: true,
  });
  return new ActorHarness(role, {});
}

const order = (name: string) => ({ type: 'linkUp', peer: `${name}-00` }) as const;

it('gives an event to all parts in their order, and then lets them settle', () => {
  const kitchen = kitchenWith({ settle: (step) => log(step, 'settled') });
  kitchen.tell({ type: 'linkDown', peer: 'tea-00', reason: 'closed' });
  expect(kitchen.context['log']).toEqual(['tea hears', 'egg hears', 'settled']);
});

it('wakes each part at its own deadline, and leaves no timer when the work is done', () => {
  const kitchen = kitchenWith().tell(order('egg')).tell(order('tea')).pass(1_000);
  expect(kitchen.context['log']).toEqual(['tea at 30', 'stirred', 'egg at 100', 'stirred']);
  expect(kitchen.timers).toEqual([]);
});

it('keeps the alarm when a deadline moves later, and wakes no part early', () => {
  const kitchen = kitchenWith().tell(order('tea')).pass(20).tell(order('tea'));
  expect(kitchen.context['alarmAt']).toBe(30_000);
  expect(kitchen.pass(1_000).context['log']).toEqual(['tea at 50']);
});
