/**
 * The role `gossip-learner`. Its rounds are in protocols/swarm/gossip-averaging/learner; the chart adds the two timers.
 */
import { asItWas } from '../../kernel/recovery.ts';
import { deviceFailed } from '../../kernel/tasks.ts';
import { acceptanceOf } from '../../protocols/acceptance.ts';
import { gossipDifferenceTask } from '../../protocols/swarm/gossip-averaging/differences.ts';
import {
  computed,
  deviceFails,
  endWait,
  firstLearner,
  hear,
  restore,
  taskRefused,
  type Learner,
  type LearnerStep,
} from '../../protocols/swarm/gossip-averaging/learner.ts';
import { gossipMixTask } from '../../protocols/swarm/gossip-averaging/mixing.ts';
import { gossipOptionsOf } from '../../protocols/swarm/gossip-averaging/options.ts';
import {
  gossipAveragingProtocol,
  type GossipAveragingMessage,
} from '../../protocols/swarm/gossip-averaging/protocol.ts';
import { act, defineRole, roleSetup, type RoleEvent } from '../define.ts';
import { periodMs } from '../delays.ts';
import { learnerTasks } from '../learning/learner-role.ts';

type Event = RoleEvent<GossipAveragingMessage>;

/** A device that failed is asked again several times within one wait of the neighbours. */
const retriesPerWait = 5;

const effectsOf = ({ learner, commands }: LearnerStep) => ({ wholeContext: learner, commands });

const advance = act<Learner, Event>(({ context, event }) => {
  if (event.type === 'restored') return effectsOf(restore(context, event.records));
  if (event.type === 'computed') return effectsOf(computed(context, event.result));
  if (event.type === 'computeFailed') return effectsOf(taskRefused(context, event.reason));
  return 'message' in event ? effectsOf(hear(context, event.from, event.message)) : {};
});
const goOnWithout = act<Learner, Event>(({ context }) => effectsOf(endWait(context)));
const reportDevice = act<Learner, Event>(({ context }) => effectsOf(deviceFails(context)));
const askAgain = act<Learner, Event>(({ context }) => ({ commands: [context.task!] }));

const machine = roleSetup<Learner, Event>()
  .extend({
    guards: {
      waits: ({ context }) => context.phase === 'wait',
      works: ({ context }) => context.phase !== 'wait',
      isDone: ({ context }) => context.phase === 'done',
      deviceFailed: ({ event }) => event.type === 'computeFailed' && event.reason === deviceFailed,
    },
    delays: {
      wait: ({ context }) => periodMs(context.options.wait),
      retry: ({ context }) => periodMs(context.options.wait, retriesPerWait),
    },
  })
  .createMachine({
    id: 'gossip-learner',
    context: ({ input }) => firstLearner(gossipOptionsOf(input.config), input.self, input.incarnation),
    initial: 'working',
    on: { ModelGossiped: { actions: advance }, WholeModelWanted: { actions: advance } },
    states: {
      working: {
        on: {
          restored: { actions: advance },
          computed: { actions: advance },
          computeFailed: [{ guard: 'deviceFailed', target: 'resting', actions: reportDevice }, { actions: advance }],
        },
        always: [
          { guard: 'waits', target: 'waiting' },
          { guard: 'isDone', target: 'done' },
        ],
      },
      waiting: {
        always: { guard: 'works', target: 'working' },
        after: { wait: { target: 'working', actions: goOnWithout } },
      },
      resting: {
        always: { guard: 'isDone', target: 'done' },
        after: { retry: { target: 'working', actions: askAgain } },
      },
      done: { type: 'final' },
    },
  });

export const gossipLearner = defineRole({
  name: 'gossip-learner',
  about: 'Trains a model of its own, and averages it with those of a few neighbours.',
  machine,
  protocols: [gossipAveragingProtocol],
  knows: ['gossip-learner'],
  recovery: asItWas,
  tasks: [...learnerTasks, gossipDifferenceTask.checkedBy(acceptanceOf), gossipMixTask.checkedBy(acceptanceOf)],
  concludes: true,
});
