/**
 * The properties that hold across the trainings of a network. authoring/protocols/roster/invariants.ts defines when a
 * steward (protocol.ts) has *lost its records*.
 */
import { hasLostRecords, type PlainFact } from '../../../authoring/protocols/roster/invariants.ts';
import { registrarSteward } from '../../../authoring/protocols/roster/messages.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { factOf, irrelevant, observing, satisfied, violated, type Property } from '../../../kernel/properties.ts';
import { hasTrainingEnded } from '../training-operations.ts';
import type { QueueData } from './observations.ts';

const { property } = observing<QueueData>();

type Plays = {
  /** By steward and number: the training that the steward has run or has seen end, as far as its records show. */
  remembered: Record<NodeId, Record<number, { id: string; hasEnded: boolean; fact: PlainFact }>>;
  /** By steward and id: the first time that the steward ran the training. The entry survives a loss of records. */
  played: Record<string, PlainFact>;
  hasRegistrarLost: boolean;
};

/**
 * A node runs only one training under a number, never after that training's end, and begins it as new only once. A
 * steward that has lost its records may enter a training again. It may treat that training as new only if the registrar
 * has lost its records too.
 */
const runsOnce: Property<Plays> = property({
  name: 'a training runs once',
  kind: 'always',
  watches: ['queue-changed', 'queue-playing', 'world-restored'],
  start: () => ({ remembered: {}, played: {}, hasRegistrarLost: false }),
  observe(state, observation) {
    const steward = observation.node;
    if (observation.kind === 'world-restored') {
      if (!hasLostRecords(observation)) return irrelevant;
      delete state.remembered[steward];
      state.hasRegistrarLost ||= steward === registrarSteward;
      return irrelevant;
    }

    const { node, number, id } = observation.data;
    const remembered = (state.remembered[steward] ??= {});
    if (observation.kind === 'queue-changed') {
      const fact = factOf(observation, `${node} saw training ${number} end`);
      if (hasTrainingEnded(observation.data)) remembered[number] = { id, hasEnded: true, fact };
      return irrelevant;
    }

    const fact = factOf(observation, `${node} played training ${number}`);
    const rememberedTraining = remembered[number];
    const firstPlay = state.played[`${steward} ${id}`];
    remembered[number] ??= { id, hasEnded: false, fact };
    state.played[`${steward} ${id}`] ??= fact;
    if (rememberedTraining?.hasEnded === true) {
      return violated(`${node} played training ${number} after its end`, rememberedTraining.fact, fact);
    }
    if (rememberedTraining !== undefined && rememberedTraining.id !== id) {
      return violated(`${node} played two trainings as ${number}`, rememberedTraining.fact, fact);
    }

    const isExcused = rememberedTraining === undefined && state.hasRegistrarLost;
    if (firstPlay === undefined || !observation.data.hasNeverRun || isExcused) return satisfied;
    return violated(`${node} began training ${number} as new for a second time`, firstPlay, fact);
  },
});

/** Each charge adds to all of the site's earlier charges, across trainings. This must hold under every fault. */
const spentOnce: Property<Record<NodeId, { steps: number; fact: PlainFact }>> = property({
  name: 'no budget is spent twice',
  kind: 'always',
  watches: ['queue-account-read'],
  start: () => ({}),
  observe(accounts, observation) {
    const { node, data } = observation;
    const previousAccount = accounts[node];
    const fact = factOf(observation, `a charge brought the account of ${node} to ${data.steps} steps`);
    accounts[node] = { steps: data.steps, fact };
    if (previousAccount === undefined) return irrelevant;
    return data.steps > previousAccount.steps
      ? satisfied
      : violated(`${node} has forgotten a charge`, previousAccount.fact, fact);
  },
});

/**
 * A site that needs its owner's approval starts its actor only in a training whose id was approved. This must hold
 * under every fault.
 */
const trainsOnlyIfApproved: Property<Record<string, { isApproved: boolean; fact: PlainFact }>> = property({
  name: 'no site trains without approval',
  kind: 'always',
  watches: ['queue-owner-answered', 'world-assigned'],
  start: () => ({}),
  observe(answers, observation) {
    const { node } = observation;
    if (observation.kind === 'queue-owner-answered') {
      const { id, number, isApproved } = observation.data;
      const words = `the owner of ${node} ${isApproved ? 'approved' : 'declined'} training ${number}`;
      answers[`${node} ${id}`] = { isApproved, fact: factOf(observation, words) };
      return irrelevant;
    }

    const { id, number, needsApproval } = observation.data.assignment;
    if (needsApproval !== true) return irrelevant;

    const answer = answers[`${node} ${String(id)}`];
    const beginningText = `${node} began training ${Number(number)}`;
    const fact = factOf(observation, beginningText);
    if (answer === undefined) return violated(`${beginningText} before its owner had answered`, fact);
    return answer.isApproved
      ? satisfied
      : violated(`${beginningText}, which its owner had declined`, answer.fact, fact);
  },
});

export const queueInvariants: readonly Property[] = [runsOnce, spentOnce, trainsOnlyIfApproved];
