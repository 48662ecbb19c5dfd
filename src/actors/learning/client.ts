/**
 * The client: it wants a model. It starts a training or follows the one that runs, may stop it, and
 * is done when it knows how the training ended.
 *
 * It keeps nothing on disk, because asking again is harmless: a training is started once, however
 * often and by however many it is asked for.
 */
import * as Schema from 'effect/Schema';
import { act, defineRole, raise, record, roleSetup, send, type RoleEvent } from '../../authoring/actors/define.ts';
import { perhapsSooner, periodMs, retryDelayMs } from '../../authoring/actors/delays.ts';
import type { SectionDefinition } from '../../authoring/protocols/define.ts';
import { CountOrOff, withDefault } from '../../authoring/protocols/schemas/quantities.ts';
import { present } from '../../kernel/assert.ts';
import type { StartInput } from '../../kernel/contract.ts';
import { parseNodeId, type NodeId } from '../../kernel/ids.ts';
import { asItWas } from '../../kernel/storage/recovery.ts';
import type { MembershipMessage } from '../../protocols/learning/membership/messages.ts';
import { membershipProtocol } from '../../protocols/learning/membership/protocol.ts';
import { onlyWithinRounds } from '../../protocols/learning/training/idle-keys.ts';
import type { TrainingMessage } from '../../protocols/learning/training/messages.ts';
import { trainingOptionsOf, type TrainingOptions } from '../../protocols/learning/training/options.ts';
import { trainingProtocol } from '../../protocols/learning/training/protocol.ts';
import { redirectsAtOnceMax, rendezvousAvoiding } from '../../protocols/learning/training/rules.ts';
import { modelReceived } from '../../protocols/learning/training/site-delivery.ts';
import {
  askForPeers,
  firstPresence,
  presenceDelays,
  presencePoints,
  presenceRegion,
  type Leaving,
  type WithPresence,
} from './presence.ts';

/** Unanswered requests after which a client switches to another aggregator. */
const questionsUnheardMax = 2;

interface ClientContext extends WithPresence {
  readonly options: TrainingOptions;
  readonly stopAfterRound: number | null;
  readonly aggregator: NodeId | null;
  /** Aggregators that have failed to answer since the last answer from any. */
  readonly avoided: readonly NodeId[];
  /** Redirects that were followed in the present try. */
  readonly redirects: number;
  /** Requests since the aggregator's last message. */
  readonly unheard: number;
  /** Tries of the present request, from 1. */
  readonly attempt: number;
  readonly sequence: number;
  /** In a submitted training the client keeps the model, also where no site gets it from the committee. */
  readonly keepsModel?: true;
}

type ClientEvent = RoleEvent<MembershipMessage | TrainingMessage, Leaving>;

const raiseLeaving = raise<ClientContext, ClientEvent>(() => ({ type: 'Leaving' }));

/** The end of the training ends a client's work in every state. */
const theEnd = {
  TrainingFinished: { guard: 'isFromCommittee', target: 'done', actions: ['keepModel', 'recordEnd', raiseLeaving] },
  TrainingStopped: { guard: 'isFromCommittee', target: 'done', actions: ['keepModel', 'recordEnd', raiseLeaving] },
} as const;

/** Follows a redirect immediately, unless this attempt has reached the redirect limit. */
const askingWhere = <Here extends 'requesting' | 'stopping'>(target: Here) =>
  [
    { guard: 'leadsOn', target, reenter: true, actions: 'turnTo' },
    { guard: 'isFromCommittee', actions: 'turnTo' },
  ] as const;

const asking = {
  restoring: { on: { restored: { target: 'seeking' } } },
  seeking: {
    entry: 'seek',
    on: { ...theEnd, PeersFound: { guard: 'foundSomebody', target: 'requesting', actions: 'chooseAggregator' } },
    after: { tryAgain: { target: 'seeking', reenter: true } },
  },
  requesting: {
    entry: 'request',
    on: {
      ...theEnd,
      TrainingStarted: { guard: 'isFromCommittee', target: 'following', actions: 'recordStarted' },
      Redirected: askingWhere('requesting'),
    },
    after: {
      tryAgain: [
        { guard: 'shouldLookElsewhere', target: 'seeking', actions: 'avoidAggregator' },
        { target: 'requesting', reenter: true, actions: 'tryAnew' },
      ],
    },
  },
  following: {
    on: {
      ...theEnd,
      TrainingStarted: { guard: 'isFromCommittee', actions: 'noteAnswer' },
      RoundReported: [
        { guard: 'stopIsDue', target: 'stopping' },
        { guard: 'isFromCommittee', actions: 'noteAnswer' },
      ],
      Redirected: [
        { guard: 'leadsOn', actions: ['turnTo', 'follow'] },
        { guard: 'isFromCommittee', actions: 'turnTo' },
      ],
    },
    after: {
      followEvery: [
        { guard: 'isUnheard', target: 'seeking', actions: 'avoidAggregator' },
        { target: 'following', reenter: true, actions: ['tryAnew', 'follow'] },
      ],
    },
  },
  stopping: {
    entry: 'requestStop',
    on: {
      ...theEnd,
      Redirected: askingWhere('stopping'),
      PeersFound: { guard: 'foundSomebody', target: 'stopping', reenter: true, actions: 'chooseAggregator' },
    },
    after: {
      tryAgain: [
        { guard: 'shouldLookElsewhere', target: 'stopping', reenter: true, actions: ['tryAnew', 'askForAnother'] },
        { target: 'stopping', reenter: true, actions: 'tryAnew' },
      ],
    },
  },
  done: { type: 'final' },
} as const;

function clientChart() {
  return roleSetup<ClientContext, ClientEvent>()
    .extend({
      guards: {
        foundSomebody: ({ event }) => event.type === 'PeersFound' && event.message.peers.length > 0,
        isFromCommittee: ({ event }) => 'from' in event && isAggregator(event.from),
        leadsOn: ({ context, event }) =>
          event.type === 'Redirected' && isAggregator(event.from) && context.redirects < redirectsAtOnceMax,
        isUnheard: ({ context }) => context.unheard >= questionsUnheardMax,
        // Every fourth try asks the bootstraps again, in case the aggregator has changed.
        shouldLookElsewhere: ({ context }) => context.attempt % 4 === 0,
        stopIsDue: ({ context, event }) =>
          event.type === 'RoundReported' &&
          isAggregator(event.from) &&
          context.stopAfterRound !== null &&
          event.message.round >= context.stopAfterRound,
      },
      delays: {
        ...presenceDelays,
        followEvery: ({ context }) => periodMs(context.options.followEvery),
        tryAgain: ({ context, event }) =>
          perhapsSooner(
            retryDelayMs(context.options.retryAfter, context.attempt, event.dice),
            event.dice,
            'asked again early',
          ),
      },
      actions: {
        seek,
        chooseAggregator,
        askForAnother,
        avoidAggregator,
        turnTo,
        tryAnew,
        noteAnswer,
        request,
        recordStarted,
        follow,
        requestStop,
        recordEnd,
        keepModel,
        confirmReach,
      },
    })
    .createMachine({
      id: 'client',
      type: 'parallel',
      context: ({ input }) => firstContext(input),
      on: { ReachProbed: { actions: 'confirmReach' } },
      states: {
        presence: presenceRegion<ClientContext, ClientEvent>(),
        asking: { initial: 'restoring', states: asking },
      },
    });
}

function firstContext(input: StartInput): ClientContext {
  const { stopAfterRound } = input.config[clientSection.key] as { stopAfterRound: number | null };
  const options = trainingOptionsOf(input.config);
  return {
    presence: firstPresence(input),
    options,
    stopAfterRound,
    aggregator: null,
    ...afterAnAnswer,
    attempt: 0,
    sequence: 0,
    // Only aggregators learn the columns and scaling of enrolled rows.
    ...('trainingRun' in input.config && options.consent?.rows !== 'enrolled' && { keepsModel: true }),
  };
}

/** The fields that an aggregator's answer resets. */
const afterAnAnswer = { unheard: 0, avoided: [], redirects: 0 } as const;

const isAggregator = (node: NodeId): boolean => parseNodeId(node)?.role === 'aggregator';

const toAggregator = ({ aggregator }: ClientContext) => present(aggregator, 'the aggregator of a client');

const seek = act<ClientContext, ClientEvent>(({ context }) => {
  const attempt = context.attempt + 1;
  return { context: { attempt }, commands: askForPeers(context.presence, 'aggregator', attempt) };
});

const chooseAggregator = act<ClientContext, ClientEvent>(({ context, event }) => {
  if (event.type !== 'PeersFound') return {};
  const { peers } = event.message;
  // An aggregator that did not answer may be dead or cut off, although bootstraps have yet to notice.
  const { chosen, avoided } = rendezvousAvoiding(context.presence.self, peers, context.avoided);
  const aggregator = present(chosen, 'an aggregator among those found');
  const next = { aggregator, avoided, unheard: 0, redirects: 0 };
  return { context: next, commands: [record('peers-found', { role: 'aggregator', peers })] };
});

/** The aggregator does not answer a stop: asks for others. */
const askForAnother = act<ClientContext, ClientEvent>(({ context }) => ({
  context: { avoided: [...context.avoided, toAggregator(context)] },
  commands: askForPeers(context.presence, 'aggregator', context.attempt),
}));

/** The aggregator does not answer: avoid it in the next choice. */
const avoidAggregator = act<ClientContext, ClientEvent>(({ context }) => ({
  context: { avoided: [...context.avoided, toAggregator(context)] },
}));

/** Follows a redirect. Its target may be down, so this does not count as an answer yet. */
const turnTo = act<ClientContext, ClientEvent>(({ context, event }) =>
  event.type === 'Redirected'
    ? { context: { aggregator: event.message.to, unheard: 0, redirects: context.redirects + 1 } }
    : {},
);

/** Resets the redirect count when a timer starts a new attempt. */
const tryAnew = act<ClientContext, ClientEvent>(() => ({ context: { redirects: 0 } }));

const noteAnswer = act<ClientContext, ClientEvent>(() => ({ context: afterAnAnswer }));

const request = act<ClientContext, ClientEvent>(({ context }) => {
  const attempt = context.attempt + 1;
  return { context: { attempt }, commands: [send(toAggregator(context), { kind: 'TrainingRequested', attempt })] };
});

const recordStarted = act<ClientContext, ClientEvent>(({ event }) =>
  event.type === 'TrainingStarted'
    ? {
        context: { ...afterAnAnswer, attempt: 0, aggregator: event.from },
        commands: [record('client-started', { aggregator: event.from, round: event.message.round })],
      }
    : {},
);

const follow = act<ClientContext, ClientEvent>(({ context }) => {
  const sequence = context.sequence + 1;
  const unheard = context.unheard + 1;
  return {
    context: { sequence, unheard },
    commands: [send(toAggregator(context), { kind: 'TrainingFollowed', sequence })],
  };
});

const requestStop = act<ClientContext, ClientEvent>(({ context }) => {
  const attempt = context.attempt + 1;
  return { context: { attempt }, commands: [send(toAggregator(context), { kind: 'StopRequested', attempt })] };
});

const confirmReach = act<ClientContext, ClientEvent>(({ event }) =>
  event.type === 'ReachProbed' ? { commands: [send(event.from, { kind: 'ReachConfirmed' })] } : {},
);

const keepModel = act<ClientContext, ClientEvent>(({ context, event }) => {
  if (event.type !== 'TrainingFinished' && event.type !== 'TrainingStopped') return {};
  if (event.message.result !== undefined) return { commands: [modelReceived(event.message.result)] };
  if (event.type === 'TrainingStopped' || context.keepsModel !== true) return {};
  return { commands: [modelReceived({ round: event.message.rounds, weights: event.message.model })] };
});

const recordEnd = act<ClientContext, ClientEvent>(({ event }) => {
  if (event.type === 'TrainingStopped') {
    const { round, reason } = event.message;
    return { commands: [record('client-finished', { rounds: round, stopped: true, reason })] };
  }
  if (event.type !== 'TrainingFinished') return {};
  const { rounds, model } = event.message;
  return { commands: [record('client-finished', { rounds, stopped: false, weights: model.blob })] };
});

const clientSection: SectionDefinition = {
  key: 'client',
  about: 'What clients want besides a model.',
  schema: Schema.Struct({
    stopAfterRound: withDefault(CountOrOff, 'off').annotateKey({
      description: 'The round after which clients stop the training.',
    }),
  }),
  idleKeys: [onlyWithinRounds('stopAfterRound')],
};

export const client = defineRole({
  name: 'client',
  about: 'Starts a training or follows it, may stop it, and learns its end.',
  machine: clientChart(),
  protocols: [membershipProtocol, trainingProtocol],
  knows: ['bootstrap'],
  recovery: asItWas,
  tasks: [],
  concludes: true,
  buggifyPoints: { 'asked again early': 'a request is repeated after an eighth of the time', ...presencePoints },
  section: clientSection,
});
