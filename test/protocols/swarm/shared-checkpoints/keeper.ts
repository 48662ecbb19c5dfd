/**
 * A role that embeds shared checkpoints and nothing else. Its state is a function of the step, and it steps on whole
 * seconds.
 */
import { falseShares } from '../../../../src/actors/swarm/checkpoints-adversary.ts';
import { checkpointEvents, checkpointInputOf, checkpointTicks } from '../../../../src/actors/swarm/checkpoints.ts';
import {
  act,
  compute,
  defineRole,
  observe,
  roleSetup,
  type Effects,
  type RoleDefinition,
  type RoleEvent,
} from '../../../../src/authoring/actors/define.ts';
import type { TaskDefinition } from '../../../../src/kernel/node/tasks.ts';
import {
  startCheckpoints,
  stepCheckpoints,
  type CheckpointInput,
} from '../../../../src/protocols/swarm/shared-checkpoints/checkpoints.ts';
import type { CheckpointMessage } from '../../../../src/protocols/swarm/shared-checkpoints/messages.ts';
import type { CheckpointOptions } from '../../../../src/protocols/swarm/shared-checkpoints/options.ts';
import { sharedCheckpointsProtocol } from '../../../../src/protocols/swarm/shared-checkpoints/protocol.ts';
import type { Checkpoints } from '../../../../src/protocols/swarm/shared-checkpoints/state.ts';
import { cutTask, joinTask } from '../../../../src/protocols/swarm/shared-checkpoints/tasks.ts';

type Context = { readonly checkpoints: Checkpoints; readonly isFirstLife: boolean };
type Event = RoleEvent<CheckpointMessage>;

export const weightsOf = (step: number): Uint8Array =>
  Uint8Array.from({ length: 3_001 }, (_, index) => ((index * index) % 251) + step);

const stateTask: TaskDefinition = {
  name: 'test/state',
  version: 1,
  work: () => 1,
  small: () => true,
  run: (step, context) => ({ step, weights: context.write(weightsOf(Number(step))) }),
};

const protocol = sharedCheckpointsProtocol(() => 3_001);

/** In its first life it makes checkpoints. In each later one it fetches, and observes how that ended. */
export function keeperWith(step: typeof stepCheckpoints, join: TaskDefinition = joinTask): RoleDefinition {
  function give({ checkpoints }: Context, ...inputs: CheckpointInput[]): Effects<Context> {
    const commands = [];
    for (const input of inputs) {
      const turn = step(checkpoints, input);
      checkpoints = turn.state;
      commands.push(...turn.commands, ...(turn.fetched === null ? [] : [observe('keeper-fetched', turn.fetched)]));
    }
    return { context: { checkpoints }, commands };
  }
  const take = act<Context, Event>(({ context, event }) => {
    const { self, peers } = context.checkpoints;
    if (event.type === 'computed' && event.task === stateTask.name) {
      return give(context, { type: 'keep', step: Number(event.key), state: event.result, holders: [self, ...peers] });
    }
    const fetches = event.type === 'restored' && !context.isFirstLife;
    return give(context, checkpointInputOf(event)!, ...(fetches ? [{ type: 'fetch', stepMin: 0 } as const] : []));
  });
  const train = act<Context, Event>(({ context, event }) => {
    const second = Math.round(event.mono / 1e6);
    return { commands: context.isFirstLife ? [compute(stateTask.name, String(second), second)] : [] };
  });
  const machine = roleSetup<Context, Event>()
    .extend({
      guards: checkpointTicks.guards,
      delays: checkpointTicks.delays,
      actions: { tickCheckpoints: act<Context, Event>(({ context }) => give(context, { type: 'tick' })) },
    })
    .createMachine({
      type: 'parallel',
      context: ({ input: { self, config, incarnation } }) => ({
        isFirstLife: incarnation === 0,
        checkpoints: startCheckpoints(
          self,
          (config['known'] as Record<string, string[]>)['keeper']!,
          config['shared-checkpoints'] as CheckpointOptions,
        ),
      }),
      on: Object.fromEntries(checkpointEvents.map((type) => [type, { actions: take }])),
      states: {
        ticks: checkpointTicks.region,
        steps: {
          initial: 'training',
          states: { training: { after: { 1_000: { target: 'training', reenter: true, actions: train } } } },
        },
      },
    });
  return defineRole({
    name: 'keeper',
    about: 'Holds checkpoints.',
    machine,
    knows: ['keeper'],
    tasks: [stateTask, cutTask, join],
    ticks: true,
    protocols: [{ ...protocol, tolerates: { ...protocol.tolerates, liars: ['keeper'] } }],
    records: { 'keeper-fetched': 'a fetch ended' },
    adversaries: [{ ...falseShares, roles: ['keeper'] }],
  });
}

export const keeper = keeperWith(stepCheckpoints);
