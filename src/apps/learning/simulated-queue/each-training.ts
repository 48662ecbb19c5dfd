/**
 * Judges properties separately for each training of a run, because each training counts its rounds and Raft terms from
 * the start.
 */
import { registrarSteward } from '../../../authoring/protocols/roster/messages.ts';
import type { RosterData } from '../../../authoring/protocols/roster/observations.ts';
import { roleOf, workingRoleOf } from '../../../authoring/protocols/roster/signed-roster.ts';
import type { Value } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import {
  irrelevant,
  observing,
  applyProperty,
  satisfied,
  unmet,
  type Observation,
  type PropertyOutcome,
  type Property,
} from '../../../kernel/properties.ts';
import type { QueueData } from '../../../protocols/learning/queue/observations.ts';
import { everySiteServed } from '../../../protocols/learning/training/site-delivery.ts';
import { planOf } from '../../../scenario/invitations/check.ts';
import type { JobWatch, RunningJob } from '../../../scenario/invitations/stewardship.ts';
import type { Registry } from '../../../scenario/registry.ts';
import type { ResolvedScenario } from '../../../scenario/resolved.ts';
import { versionsOf } from '../../../scenario/roles/role-versions.ts';
import { playingRolesOf } from './submissions.ts';
import { readAssignment, type Trainings } from './trainings.ts';

const { isKind, property: typed } = observing<QueueData & RosterData>();

type Listed = QueueData['queue-changed'];

/** The registrar's list, by number. A restored registrar replaces what it had signed. */
function noteListed(listed: Record<number, Listed>, observation: Observation): void {
  const isSigned = isKind(observation, 'queue-changed') && observation.node === registrarSteward;
  if (isSigned) listed[observation.data.number] = observation.data;
}

type Split = {
  /** The id of the training that each node took part in last. */
  playing: Record<NodeId, string>;
  /** By that id. `because` says why an `eventually` does not hold yet. */
  parts: Record<string, { state: Value; hasHeld: boolean; because: string }>;
  listed: Record<number, Listed>;
  /** The numbers of the trainings that a call has asked to stop. */
  stopped: number[];
};

const splitKinds = ['world-assigned', 'queue-changed', 'world-operation-called', 'world-run-ended'];

/**
 * An `always` of a playing role must hold in each training, and a `sometimes` in one. An `eventually` must come true in each
 * that no call has stopped.
 */
export function judgeEachTraining(property: Property, scenario: ResolvedScenario, registry: Registry): Property {
  if (property.name === everySiteServed.name) {
    const plan = planOf(scenario, registry);
    return everyModelDelivered(('roles' in plan && workingRoleOf(plan)) || 'worker');
  }
  if (property.overStates !== undefined) return property;

  const owners = playingRolesOf(scenario, registry)
    .flatMap((name) => versionsOf(registry, name))
    .flatMap((role) => [role, ...role.protocols]);
  const playerProperties = owners.flatMap(({ invariants = [], phrases = [] }) => [...invariants, ...phrases]);
  if (!playerProperties.some(({ name }) => name === property.name)) return property;

  const split: Property<Split> = {
    ...property,
    watches: [...new Set([...property.watches, ...splitKinds])],
    start: () => ({ playing: {}, parts: {}, listed: {}, stopped: [] }),
    observe(state, observation) {
      noteTurn(state, observation, property);
      const outcomes = property.watches.includes(observation.kind) ? foldParts(state, observation, property) : [];
      if (property.kind === 'eventually') return observation.kind === 'world-run-ended' ? judgeEnd(state) : unmet;

      const isDecisive = ({ applies, holds }: PropertyOutcome): boolean =>
        applies && holds === (property.kind === 'sometimes');
      return outcomes.find(isDecisive) ?? outcomes.find(({ applies }) => applies) ?? irrelevant;
    },
  };
  return split;
}

function noteTurn(state: Split, observation: Observation, property: Property): void {
  noteListed(state.listed, observation);
  if (isKind(observation, 'world-assigned')) {
    const id = String(observation.data.assignment['id']);
    state.playing[observation.node] = id;
    state.parts[id] ??= { state: property.start(), hasHeld: false, because: 'it did not come true' };
  } else if (isKind(observation, 'world-operation-called') && observation.data.name === 'training.stop') {
    state.stopped.push(Number(observation.data.input['number']));
  }
}

/** What the world observes of no node concerns all trainings. */
function foldParts({ playing, parts }: Split, observation: Observation, property: Property): PropertyOutcome[] {
  const ids = observation.node === '' ? Object.keys(parts).sort() : [playing[observation.node] ?? []].flat();
  return ids.map((id) => {
    const part = parts[id]!;
    const outcome = applyProperty(property, part.state, observation);
    part.hasHeld ||= outcome.applies && outcome.holds;
    part.because = outcome.because ?? part.because;
    return outcome;
  });
}

function judgeEnd({ parts, listed, stopped }: Split): PropertyOutcome {
  const all = Object.values(listed);
  const lacking = all.filter(({ id }) => parts[id]?.hasHeld !== true);
  const [first] = lacking.length === all.length ? lacking : lacking.filter(({ number }) => !stopped.includes(number));
  if (first === undefined) return all.length > 0 ? satisfied : unmet;

  const because = parts[first.id]?.because;
  return {
    ...unmet,
    because: because === undefined ? describeListed(first) : `in training ${first.number}, ${because}`,
  };
}

function describeListed({ number, name, state, reason }: Listed): string {
  return `training ${number} (${name}): ${state}${reason === null ? '' : `: ${reason}`}`;
}

type Deliveries = { members: NodeId[]; listed: Record<number, Listed>; delivered: Record<string, true> };

/** Here a site also gets a model from its steward, after its actor has been stopped. */
const everyModelDelivered = (siteRole: string): Property<Deliveries> =>
  typed({
    name: everySiteServed.name,
    kind: 'eventually',
    watches: ['roster-adopted', 'queue-changed', 'queue-delivered', 'world-run-ended'],
    start: () => ({ members: [], listed: {}, delivered: {} }),
    observe(state, observation) {
      const { kind, node, data } = observation;
      noteListed(state.listed, observation);
      if (kind === 'roster-adopted' && node === registrarSteward) state.members = Object.keys(data.keys).sort();
      if (kind === 'queue-delivered') state.delivered[`${data.node} ${data.id}`] = true;
      if (kind !== 'world-run-ended') return unmet;

      // Federated rounds have `training finished` for this.
      const fruitless = Object.values(state.listed).find((one) => !one.hasResults && one.state !== 'stopped');
      if (siteRole !== 'worker' && fruitless !== undefined) return { ...unmet, because: describeListed(fruitless) };

      const sites = state.members.filter((id) => roleOf({ id }) === siteRole);
      const trained = Object.values(state.listed).filter(({ hasResults }) => hasResults);
      for (const { id, number } of trained) {
        const lacking = sites.filter((site) => !(`${site} ${id}` in state.delivered)).join(', ');
        if (lacking !== '') return { ...unmet, because: `the model of training ${number} has not reached ${lacking}` };
      }
      return trained.length > 0 && sites.length > 0 ? satisfied : { ...unmet, because: 'no site has received a model' };
    },
  });

/** Tells the run which training an observation belongs to, and how each has ended. */
export class TrainingWatch implements JobWatch {
  readonly #trainings: Trainings;
  readonly #playing = new Map<NodeId, RunningJob>();
  readonly #listed: Record<number, Listed> = {};
  /** By the number of a training: why nodes have declined it. */
  readonly #declines: Record<number, Record<NodeId, string>> = {};
  /** By the id of a training: whether the owner of each node that has asked has answered. */
  readonly #answers: Record<string, Record<NodeId, boolean>> = {};

  constructor(trainings: Trainings) {
    this.#trainings = trainings;
  }

  observe(observation: Observation): RunningJob | undefined {
    noteListed(this.#listed, observation);
    if (isKind(observation, 'queue-declined')) {
      const { number, node, reason } = observation.data;
      (this.#declines[number] ??= {})[node] = reason;
    } else if (isKind(observation, 'queue-owner-awaited') || isKind(observation, 'queue-owner-answered')) {
      const { id, node } = observation.data;
      (this.#answers[id] ??= {})[node] ||= observation.kind === 'queue-owner-answered';
    } else if (isKind(observation, 'world-assigned')) {
      const assignment = readAssignment(observation.data.assignment);
      this.#playing.set(observation.node, { ...this.#trainings.loaded(assignment), id: assignment.id });
    }
    return this.#playing.get(observation.node);
  }

  list(): ReturnType<JobWatch['list']> {
    return Object.values(this.#listed).map((listed) => {
      const byReason = Map.groupBy(Object.entries(this.#declines[listed.number] ?? {}), ([, reason]) => reason);
      const declines = [...byReason].map(
        ([reason, all]) =>
          `${all
            .map(([node]) => node)
            .sort()
            .join(', ')} declined: ${reason}`,
      );
      const silent = Object.entries(this.#answers[listed.id] ?? {}).filter(([, hasAnswered]) => !hasAnswered);
      const waits = silent.map(([node]) => `the owner of ${node} has not answered`).sort();
      return { id: listed.id, name: listed.name, words: [describeListed(listed), ...declines, ...waits].join('; ') };
    });
  }
}
