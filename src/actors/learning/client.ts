/**
 * The client, which asks the committee for a trained model. It starts a training or follows the one that runs, may stop
 * that training, and is done when it knows how the training has ended. It does not train: that is the job of a worker
 * (worker.ts), which papers on federated learning call a client.
 *
 * The client keeps nothing on disk, because asking again is harmless: a training is started once, however often and by
 * however many clients it is requested.
 */
import * as Schema from 'effect/Schema';
import { defineRole, raise, roleSetup, type RoleEvent } from '../../authoring/actors/define.ts';
import { perhapsSooner, periodMs, retryDelayMs } from '../../authoring/actors/delays.ts';
import { stepActions } from '../../authoring/actors/step-actions.ts';
import type { SectionDefinition } from '../../authoring/protocols/define.ts';
import { CountOrOff, withDefault } from '../../authoring/protocols/schemas/quantities.ts';
import { present } from '../../kernel/assert.ts';
import type { StartInput } from '../../kernel/contract.ts';
import { parseNodeId, type NodeId } from '../../kernel/ids.ts';
import { CopyingStep, type Step } from '../../kernel/step.ts';
import { asItWas } from '../../kernel/storage/recovery.ts';
import type { MembershipMessage } from '../../protocols/learning/membership/messages.ts';
import { membershipProtocol } from '../../protocols/learning/membership/protocol.ts';
import { onlyWithinRounds } from '../../protocols/learning/training/idle-keys.ts';
import type { TrainingMessage } from '../../protocols/learning/training/messages.ts';
import { trainingOptionsOf, type TrainingConfig } from '../../protocols/learning/training/options.ts';
import { trainingProtocol } from '../../protocols/learning/training/protocol.ts';
import { redirectsAtOnceMax, rendezvousAvoiding } from '../../protocols/learning/training/rules.ts';
import { modelReceived } from '../../protocols/learning/training/site-delivery.ts';
import {
  askForPeers,
  avoidAggregator,
  confirmReach,
  firstPresence,
  presenceDelays,
  presencePoints,
  presenceRegion,
  resetRedirects,
  seekAggregator,
  type Leaving,
  type WithPresence,
} from './presence.ts';

/** Unanswered requests after which a client switches to another aggregator. */
const requestsUnansweredMax = 2;

interface ClientContext extends WithPresence {
  readonly options: TrainingConfig;
  readonly stopAfterRound: number | null;
  readonly aggregator: NodeId | null;
  /** Aggregators that have failed to answer since the last answer from any. */
  readonly avoided: readonly NodeId[];
  /** Redirects that were followed in the present attempt. */
  readonly redirects: number;
  /** Requests since the aggregator's last message. */
  readonly unheard: number;
  /** Attempts of the present request, from 1. */
  readonly attempt: number;
  /** How often the client has renewed its subscription to the rounds. */
  readonly sequence: number;
  /** Set in a submitted training, whose client keeps the final model even if the training has no sites. */
  readonly keepsModel?: true;
}

type ClientEvent = RoleEvent<MembershipMessage | TrainingMessage, Leaving>;
type EventOf<Type extends ClientEvent['type']> = Extract<ClientEvent, { readonly type: Type }>;
type ClientStep = Step<ClientContext, MembershipMessage | TrainingMessage>;

const { actions } = stepActions(
  (context: ClientContext, event: ClientEvent): ClientStep => new CopyingStep(context, event),
);

const raiseLeaving = raise<ClientContext, ClientEvent>(() => ({ type: 'Leaving' }));

/** The end of the training ends a client's work in every state. */
const onTrainingEnd = {
  TrainingFinished: {
    guard: 'isFromCommittee',
    target: 'done',
    actions: ['keepFinalModel', 'recordEnd', raiseLeaving],
  },
  TrainingStopped: { guard: 'isFromCommittee', target: 'done', actions: ['keepFinalModel', 'recordEnd', raiseLeaving] },
} as const;

/** Follows a redirect immediately, unless this attempt has reached the redirect limit. */
const onRedirectIn = <State extends 'requesting' | 'stopping'>(target: State) =>
  [
    { guard: 'mayFollowRedirect', target, reenter: true, actions: 'followRedirect' },
    { guard: 'isFromCommittee', actions: 'followRedirect' },
  ] as const;

const asking = {
  restoring: { on: { restored: { target: 'seeking' } } },
  seeking: {
    entry: 'seekAggregator',
    on: {
      ...onTrainingEnd,
      PeersFound: { guard: 'foundAggregator', target: 'requesting', actions: 'chooseAggregator' },
    },
    after: { tryAgain: { target: 'seeking', reenter: true } },
  },
  requesting: {
    entry: 'requestTraining',
    on: {
      ...onTrainingEnd,
      TrainingStarted: { guard: 'isFromCommittee', target: 'following', actions: 'recordStarted' },
      Redirected: onRedirectIn('requesting'),
    },
    after: {
      tryAgain: [
        { guard: 'shouldTryAnotherAggregator', target: 'seeking', actions: 'avoidAggregator' },
        { target: 'requesting', reenter: true, actions: 'resetRedirects' },
      ],
    },
  },
  following: {
    on: {
      ...onTrainingEnd,
      TrainingStarted: { guard: 'isFromCommittee', actions: 'recordAnswer' },
      RoundReported: [
        { guard: 'stopIsDue', target: 'stopping' },
        { guard: 'isFromCommittee', actions: 'recordAnswer' },
      ],
      Redirected: [
        { guard: 'mayFollowRedirect', actions: ['followRedirect', 'renewSubscription'] },
        { guard: 'isFromCommittee', actions: 'followRedirect' },
      ],
    },
    after: {
      followEvery: [
        { guard: 'isAggregatorSilent', target: 'seeking', actions: 'avoidAggregator' },
        { target: 'following', reenter: true, actions: ['resetRedirects', 'renewSubscription'] },
      ],
    },
  },
  stopping: {
    entry: 'requestStop',
    on: {
      ...onTrainingEnd,
      Redirected: onRedirectIn('stopping'),
      PeersFound: { guard: 'foundAggregator', target: 'stopping', reenter: true, actions: 'chooseAggregator' },
    },
    after: {
      tryAgain: [
        {
          guard: 'shouldTryAnotherAggregator',
          target: 'stopping',
          reenter: true,
          actions: ['resetRedirects', 'requestAggregatorList'],
        },
        { target: 'stopping', reenter: true, actions: 'resetRedirects' },
      ],
    },
  },
  done: { type: 'final' },
} as const;

function clientChart() {
  return roleSetup<ClientContext, ClientEvent>()
    .extend({
      guards: {
        foundAggregator: ({ event }) => event.type === 'PeersFound' && event.message.peers.length > 0,
        isFromCommittee: ({ event }) => 'from' in event && isAggregator(event.from),
        // Whether a redirect may be followed at once. Aggregators that disagree could send a client in circles.
        mayFollowRedirect: ({ context, event }) =>
          event.type === 'Redirected' && isAggregator(event.from) && context.redirects < redirectsAtOnceMax,
        isAggregatorSilent: ({ context }) => context.unheard >= requestsUnansweredMax,
        // Every fourth attempt asks the bootstraps again, in case the aggregator has changed.
        shouldTryAnotherAggregator: ({ context }) => context.attempt % 4 === 0,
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
      actions: actions({
        seekAggregator,
        chooseAggregator,
        requestAggregatorList,
        avoidAggregator,
        followRedirect,
        resetRedirects,
        recordAnswer,
        requestTraining,
        recordStarted,
        renewSubscription,
        requestStop,
        recordEnd,
        keepFinalModel,
        confirmReach,
      }),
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
    ...resetOnAnswer,
    attempt: 0,
    sequence: 0,
    // A client cannot write a model of enrolled rows, because only aggregators learn their columns and scaling.
    ...('trainingRun' in input.config && options.consent?.rows !== 'enrolled' && { keepsModel: true }),
  };
}

/** The fields that an aggregator's answer resets. */
const resetOnAnswer = { unheard: 0, avoided: [], redirects: 0 } as const;

const isAggregator = (node: NodeId): boolean => parseNodeId(node)?.role === 'aggregator';

const aggregatorOf = ({ aggregator }: ClientContext): NodeId => present(aggregator, 'the aggregator of a client');

function chooseAggregator(step: ClientStep, { message: { peers } }: EventOf<'PeersFound'>): void {
  // An aggregator that did not answer may be dead or cut off, although bootstraps have yet to notice.
  const { chosen, avoided } = rendezvousAvoiding(step.state.presence.self, peers, step.state.avoided);
  step.set({ aggregator: present(chosen, 'an aggregator among those found'), avoided, unheard: 0, redirects: 0 });
  step.observe('peers-found', { role: 'aggregator', peers });
}

/** The aggregator does not answer the request to stop, so the client asks a bootstrap for the others. */
function requestAggregatorList(step: ClientStep): void {
  avoidAggregator(step);
  askForPeers(step, 'aggregator', step.state.attempt);
}

/** The target of a redirect may be down, so a redirect does not reset `avoided` and `redirects` as an answer does. */
function followRedirect(step: ClientStep, { message }: EventOf<'Redirected'>): void {
  step.set({ aggregator: message.to, unheard: 0, redirects: step.state.redirects + 1 });
}

function recordAnswer(step: ClientStep): void {
  step.set(resetOnAnswer);
}

function requestTraining(step: ClientStep): void {
  const attempt = step.state.attempt + 1;
  step.set({ attempt });
  step.send(aggregatorOf(step.state), { kind: 'TrainingRequested', attempt });
}

function recordStarted(step: ClientStep, { from, message }: EventOf<'TrainingStarted'>): void {
  step.set({ ...resetOnAnswer, attempt: 0, aggregator: from });
  step.observe('client-started', { aggregator: from, round: message.round });
}

function renewSubscription(step: ClientStep): void {
  const sequence = step.state.sequence + 1;
  step.set({ sequence, unheard: step.state.unheard + 1 });
  step.send(aggregatorOf(step.state), { kind: 'TrainingFollowed', sequence });
}

function requestStop(step: ClientStep): void {
  const attempt = step.state.attempt + 1;
  step.set({ attempt });
  step.send(aggregatorOf(step.state), { kind: 'StopRequested', attempt });
}

/** A live node writes the model's files when it observes `model-received`. Only a training of sites has a `result`. */
function keepFinalModel(step: ClientStep, { message }: EventOf<'TrainingFinished' | 'TrainingStopped'>): void {
  if (message.result !== undefined) {
    step.issue(modelReceived(message.result));
  } else if (message.kind === 'TrainingFinished' && step.state.keepsModel === true) {
    step.issue(modelReceived({ round: message.rounds, weights: message.model }));
  }
}

function recordEnd(step: ClientStep, { message }: EventOf<'TrainingFinished' | 'TrainingStopped'>): void {
  if (message.kind === 'TrainingStopped') {
    step.observe('client-finished', { rounds: message.round, stopped: true, reason: message.reason });
  } else {
    step.observe('client-finished', { rounds: message.rounds, stopped: false, weights: message.model.blob });
  }
}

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
