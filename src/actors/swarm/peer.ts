/**
 * The role `swarm-peer`. The handlers in peer/ decide its phase; the chart follows that phase, and keeps the timers.
 */
import { alarm } from '../../authoring/actors/alarms.ts';
import { defineRole, roleSetup } from '../../authoring/actors/define.ts';
import { periodMs } from '../../authoring/actors/delays.ts';
import { stepActions } from '../../authoring/actors/step-actions.ts';
import type { StartInput } from '../../kernel/contract.ts';
import { Step } from '../../kernel/step.ts';
import { asItWas } from '../../kernel/storage/recovery.ts';
import { ownShardOf, startLearner } from '../../protocols/learning/learner/local-learner.ts';
import { learnersOf } from '../../protocols/learning/learner/options.ts';
import { localLearnerProtocol } from '../../protocols/learning/learner/protocol.ts';
import { startSiteTable } from '../../protocols/learning/learner/site-table.ts';
import { idleAllReduce } from '../../protocols/swarm/all-reduce/all-reduce.ts';
import { allReduceProtocol } from '../../protocols/swarm/all-reduce/protocol.ts';
import { allReduceTasks } from '../../protocols/swarm/all-reduce/tasks.ts';
import { startMatchmaking } from '../../protocols/swarm/matchmaking/matchmaking.ts';
import { groupSizeMax } from '../../protocols/swarm/matchmaking/messages.ts';
import { leastMembers } from '../../protocols/swarm/matchmaking/options.ts';
import { matchmakingProtocol } from '../../protocols/swarm/matchmaking/protocol.ts';
import { swarmOptionsOf } from '../../protocols/swarm/options.ts';
import { swarmProtocol } from '../../protocols/swarm/protocol.ts';
import { startCheckpoints } from '../../protocols/swarm/shared-checkpoints/checkpoints.ts';
import type { CheckpointOptions } from '../../protocols/swarm/shared-checkpoints/options.ts';
import { sharedCheckpointsProtocol } from '../../protocols/swarm/shared-checkpoints/protocol.ts';
import { thirdOf } from '../../protocols/swarm/shared-checkpoints/rules.ts';
import { cutTask, joinTask } from '../../protocols/swarm/shared-checkpoints/tasks.ts';
import { stateBytes, stateTasks } from '../../protocols/swarm/state.ts';
import { learnerRole, learnerTasks } from '../learning/learner-role.ts';
import { checkpointTicks } from './checkpoints.ts';
import { onHeartbeat, dueAt, settlePeer, handleEvent, handledEvents, onDeadline } from './peer/events.ts';
import { driveCheckpoints } from './peer/states.ts';
import { phases, type Peer, type PeerEvent, type PeerStep } from './peer/step.ts';

/**
 * Requires more than `byzantine` peers to vouch for a checkpoint, unless the scenario sets `vouchers` itself. The
 * default can fall to two vouchers when peers are silent, so two Byzantine peers could then forge a checkpoint.
 */
function withEnoughVouchers(options: CheckpointOptions, byzantine: number, peers: number): CheckpointOptions {
  return byzantine < 2 ? options : { vouchers: Math.max(byzantine, thirdOf(peers)) + 1, ...options };
}

function firstContext({ self, incarnation, config }: StartInput): Peer {
  const options = swarmOptionsOf(config);
  const {
    minGroup,
    groupWait,
    requestTimeout,
    allReduce: { rule },
  } = options;
  const peers = learnersOf(options);
  const setup = { self, incarnation, peers, minGroup, maxGroup: groupSizeMax, groupWait, requestTimeout, rule };
  const { local } = startLearner(config, options);
  return {
    self,
    options,
    setup,
    phase: 'preparing',
    deadline: null,
    alarmAt: null,
    awaited: null,
    tasksBegun: 0,
    failures: 0,
    ...(local && { local, site: { pools: [], tooFewSince: null } }),
    ...startSiteTable({ self, config }, options, { leftOut: null }),
    shard: ownShardOf(options),
    held: null,
    hasRecovered: false,
    base: null,
    strandedSince: null,
    retreats: 0,
    saved: null,
    optimizerState: null,
    residual: null,
    update: null,
    steps: options.localSteps,
    speed: 0,
    heard: [],
    unheard: peers.filter((other) => other !== self),
    // A submitted training begins when the queue has heard from its sites.
    ...(options.joinTimeout !== undefined && !('trainingRun' in config) && { joinBy: options.joinTimeout }),
    finishers: {},
    lingers: 0,
    donor: null,
    asked: [],
    offered: null,
    catchUps: 0,
    trustsFrom: 0,
    wanted: {},
    served: {},
    matchmaking: startMatchmaking(setup),
    candidates: [],
    group: null,
    allReduce: idleAllReduce,
    checkpoints: startCheckpoints(
      self,
      peers,
      withEnoughVouchers(config['shared-checkpoints'] as CheckpointOptions, options.byzantine, peers.length),
    ),
    evaluations: {},
    evaluated: null,
  };
}

const { actions } = stepActions((peer: Peer, event: PeerEvent): PeerStep => new Step({ ...peer }, event), settlePeer);

type Given = { readonly context: Peer };

const livingPhases = phases.filter((phase) => phase !== 'done');

const phaseRegion = {
  initial: 'preparing',
  states: {
    ...Object.fromEntries(
      livingPhases.map((phase) => [
        phase,
        { always: { guard: ({ context }: Given) => context.phase !== phase, target: 'changing' } },
      ]),
    ),
    changing: {
      always: phases.map((phase) => ({
        guard: ({ context }: Given) => context.phase === phase,
        target: phase === 'done' ? '#done' : phase,
      })),
    },
  },
};

const peerAlarm = alarm<Peer, PeerEvent>(dueAt);

const machine = roleSetup<Peer, PeerEvent>()
  .extend({
    guards: {
      ...checkpointTicks.guards,
      ...peerAlarm.guards,
    },
    delays: {
      ...checkpointTicks.delays,
      heartbeat: ({ context }) => periodMs(context.options.heartbeatEvery),
      ...peerAlarm.delays,
    },
    actions: {
      ...actions({
        handle: handleEvent,
        beat: onHeartbeat,
        wake: onDeadline,
        tickCheckpoints: (step) => driveCheckpoints(step, { type: 'tick' }),
      }),
      ...peerAlarm.actions,
    },
  })
  .createMachine({
    id: 'swarm-peer',
    context: ({ input }) => firstContext(input),
    initial: 'running',
    states: {
      running: {
        type: 'parallel',
        on: Object.fromEntries(handledEvents.map((type) => [type, { actions: 'handle' }])),
        states: {
          phase: phaseRegion,
          heartbeat: {
            initial: 'beating',
            states: { beating: { after: { heartbeat: { target: 'beating', reenter: true, actions: 'beat' } } } },
          },
          alarm: peerAlarm.region,
          checkpoints: checkpointTicks.region,
        },
      },
      done: { id: 'done', type: 'final' },
    },
  });

export const swarmPeer = defineRole({
  name: 'swarm-peer',
  about: 'Trains on its shard, averages with the other peers by all-reduce, and holds a share of their checkpoints.',
  machine,
  protocols: [
    swarmProtocol,
    matchmakingProtocol,
    allReduceProtocol,
    sharedCheckpointsProtocol((config) => stateBytes(swarmOptionsOf(config))),
    localLearnerProtocol,
  ],
  knows: ['swarm-peer'],
  absentMax(config) {
    const { learners, minGroup, allReduce } = swarmOptionsOf(config);
    return learners.count - leastMembers({ minGroup, maxGroup: groupSizeMax, rule: allReduce.rule });
  },
  ...learnerRole('swarm', asItWas),
  tasks: [...learnerTasks, ...stateTasks, ...allReduceTasks, cutTask, joinTask],
  concludes: true,
  ticks: true,
});
