/**
 * The role `gossip-learner`. Its rounds are in protocols/swarm/gossip-averaging/learner; the chart adds the timers.
 */
import { repeating } from '../../authoring/actors/alarms.ts';
import { defineRole, roleSetup, type RoleEvent } from '../../authoring/actors/define.ts';
import { periodMs } from '../../authoring/actors/delays.ts';
import { stepActions } from '../../authoring/actors/step-actions.ts';
import { makeValidator } from '../../authoring/protocols/schemas/acceptance.ts';
import { deviceFailed } from '../../kernel/node/tasks.ts';
import { Step } from '../../kernel/step.ts';
import { asItWas } from '../../kernel/storage/recovery.ts';
import { localLearnerProtocol } from '../../protocols/learning/learner/protocol.ts';
import { gossipDifferenceTask } from '../../protocols/swarm/gossip-averaging/differences.ts';
import {
  takeTaskResult,
  takeDeviceFailure,
  endWait,
  firstLearner,
  graceUsOf,
  hearNeighbour,
  restoreLearner,
  takeTaskRefusal,
  type Learner,
  type GossipStep,
} from '../../protocols/swarm/gossip-averaging/learner.ts';
import { gossipMixTask } from '../../protocols/swarm/gossip-averaging/mixing.ts';
import { gossipOptionsOf } from '../../protocols/swarm/gossip-averaging/options.ts';
import {
  gossipAveragingProtocol,
  type GossipAveragingMessage,
  type ScoringMessage,
  type SiteStatusSent,
} from '../../protocols/swarm/gossip-averaging/protocol.ts';
import {
  finishScoring,
  isScoringKey,
  offerModel,
  scoreModel,
  takeScore,
} from '../../protocols/swarm/gossip-averaging/scoring.ts';
import * as site from '../../protocols/swarm/gossip-averaging/site-rounds.ts';
import { startSite } from '../../protocols/swarm/gossip-averaging/site-state.ts';
import { takeStatus } from '../../protocols/swarm/gossip-averaging/site-statuses.ts';
import { learnerRole, learnerTasks } from '../learning/learner-role.ts';

type Event = RoleEvent<GossipAveragingMessage | SiteStatusSent | ScoringMessage>;
type EventOf<Type extends Event['type']> = Extract<Event, { type: Type }>;

/** A device that failed is asked again several times within one wait of the neighbours. */
const retriesPerWait = 5;

const beginStep = (learner: Learner, event: Event): GossipStep => new Step({ ...learner }, event);

const { action } = stepActions(beginStep);

const advance = action((step, event) => {
  if (event.type === 'restored') restoreLearner(step, event.records);
  else if (event.type === 'computed') takeTaskResult(step, event.result);
  else if (event.type === 'computeFailed') takeTaskRefusal(step, event.reason);
  else if (event.type === 'ModelGossiped' || event.type === 'WholeModelWanted') {
    hearNeighbour(step, event.from, event.message);
  }
});
const goOnWithout = action(endWait);
const reportDevice = action(takeDeviceFailure);
const askAgain = action((step) => step.issue(step.state.task!));

const { actions } = stepActions(beginStep, site.proceed);

const siteActions = actions({
  restoreSite: (step, event: EventOf<'restored'>) => site.restoreSite(step, event),
  passToLearner: (step, event: EventOf<'vaultDone' | 'vaultRefused' | 'operation'>) => site.passToLearner(step, event),
  takeResult: (step, { result }: EventOf<'computed'>) => site.takeResult(step, result),
  takeFailure: (step, event: EventOf<'computeFailed'>) => site.takeFailure(step, event),
  takeModel: (step, { from, message }: EventOf<'ModelGossiped'>) => site.takeModel(step, from, message),
  takeStatus: (step, { from, message }: EventOf<'SiteStatusSent'>) => takeStatus(step, from, message),
  resendModel: (step, { from }: EventOf<'WholeModelWanted'>) => site.resendModel(step, from),
  endWait,
  noteSaved: (step, { ticket }: EventOf<'saved'>) => site.noteSaved(step, Number(ticket)),
  beat: site.beat,
  offerModel: (step, { from, message }: EventOf<'LastModelWanted'>) => offerModel(step, from, message.copies),
  scoreModel: (step, { from, message }: EventOf<'LastModelOffered'>) => scoreModel(step, from, message),
  takeScore: (step, { from, message }: EventOf<'LastModelScored'>) => takeScore(step, from, message.figures),
  finishScoring: (step, event: EventOf<'computed' | 'computeFailed'>) => finishScoring(step, event),
});

const machine = roleSetup<Learner, Event>()
  .extend({
    actions: siteActions,
    guards: {
      isSite: ({ context }) => context.site !== undefined,
      isScoring: ({ event }) => 'task' in event && isScoringKey(event.key),
      waits: ({ context }) => context.phase === 'wait',
      works: ({ context }) => context.phase !== 'wait',
      hasGrace: ({ context }) => graceUsOf(context) > 0,
      lacksGrace: ({ context }) => graceUsOf(context) === 0,
      isDone: ({ context }) => context.phase === 'done',
      deviceFailed: ({ event }) => event.type === 'computeFailed' && event.reason === deviceFailed,
    },
    delays: {
      wait: ({ context }) => periodMs(context.options.wait),
      grace: ({ context }) => periodMs(graceUsOf(context)),
      retry: ({ context }) => periodMs(context.options.wait, retriesPerWait),
    },
  })
  .createMachine({
    id: 'gossip-learner',
    context: ({ input }) =>
      startSite(firstLearner(gossipOptionsOf(input.config), input.self, input.incarnation), input),
    initial: 'working',
    on: { ModelGossiped: { actions: advance }, WholeModelWanted: { actions: advance } },
    states: {
      working: {
        on: {
          restored: [{ guard: 'isSite', target: 'atSite', actions: 'restoreSite' }, { actions: advance }],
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
        after: {
          wait: [
            { guard: 'hasGrace', target: 'overdue' },
            { target: 'working', actions: goOnWithout },
          ],
        },
      },
      overdue: {
        always: { guard: 'works', target: 'working' },
        after: { grace: { target: 'working', actions: goOnWithout } },
      },
      resting: {
        always: { guard: 'isDone', target: 'done' },
        after: { retry: { target: 'working', actions: askAgain } },
      },
      atSite: {
        type: 'parallel',
        always: { guard: 'isDone', target: 'done' },
        on: {
          computed: [{ guard: 'isScoring', actions: 'finishScoring' }, { actions: 'takeResult' }],
          computeFailed: [{ guard: 'isScoring', actions: 'finishScoring' }, { actions: 'takeFailure' }],
          saved: { actions: 'noteSaved' },
          vaultDone: { actions: 'passToLearner' },
          vaultRefused: { actions: 'passToLearner' },
          operation: { actions: 'passToLearner' },
          ModelGossiped: { actions: 'takeModel' },
          WholeModelWanted: { actions: 'resendModel' },
          SiteStatusSent: { actions: 'takeStatus' },
          LastModelWanted: { actions: 'offerModel' },
          LastModelOffered: { actions: 'scoreModel' },
          LastModelScored: { actions: 'takeScore' },
        },
        states: {
          beats: repeating('wait', 'beat'),
          round: {
            initial: 'working',
            states: {
              working: { always: { guard: 'waits', target: 'waiting' } },
              waiting: {
                always: { guard: 'works', target: 'working' },
                after: {
                  wait: [
                    { guard: 'hasGrace', target: 'overdue' },
                    { target: 'working', actions: 'endWait' },
                  ],
                },
              },
              overdue: {
                always: [
                  { guard: 'works', target: 'working' },
                  { guard: 'lacksGrace', target: 'working', actions: 'endWait' },
                ],
                after: { grace: { target: 'working', actions: 'endWait' } },
              },
            },
          },
        },
      },
      done: { type: 'final' },
    },
  });

export const gossipLearner = defineRole({
  name: 'gossip-learner',
  about: 'Trains a model of its own, and averages it with those of a few neighbours.',
  machine,
  protocols: [gossipAveragingProtocol, localLearnerProtocol],
  knows: ['gossip-learner'],
  ...learnerRole('gossip-averaging', asItWas),
  tasks: [...learnerTasks, gossipDifferenceTask.checkedBy(makeValidator), gossipMixTask.checkedBy(makeValidator)],
  concludes: true,
  ticks: true,
});
