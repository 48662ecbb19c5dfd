/** Ties what light clients verify to what contributors trained, the sponsor merged, and the ledger paid. */
import { sometimesObserved } from '../../../authoring/protocols/sometimes.ts';
import { encode, type Value } from '../../../kernel/codec.ts';
import { toHex } from '../../../kernel/encoding/bytes.ts';
import {
  factOf,
  irrelevant,
  observing,
  satisfied,
  unmet,
  violated,
  type ObservationOfKind,
  type PropertyOutcome,
  type Property,
} from '../../../kernel/properties.ts';
import type { Earner } from '../ledger/entries.ts';
import type { Events } from '../ledger/events.ts';
import type { KeptFact } from '../light-client/invariants.ts';
import type { ChainData, InBlock } from '../observations.ts';

const { property } = observing<ChainData & InBlock<Events>>();

type Table<Item> = { [key: string]: Item };
type Verified = {
  readonly model: string;
  readonly base: string;
  readonly contributors: readonly Earner[];
  readonly fact: KeptFact;
};
type Closed = { readonly model: string; readonly base: string; readonly count: number; paid: Table<Earner> };

/** Everything is by job and round. */
type Rounds = {
  closed: Table<Closed>;
  /** What light clients verified before an honest validator had observed all of it. */
  waiting: Table<Verified[]>;
  /** What honest nodes made, and the jobs and accounts of those nodes. */
  made: Table<true>;
  honest: Table<true>;
};

const textOf = (...parts: readonly Value[]): string => toHex(encode(parts));

function faultOf(
  { made, honest }: Rounds,
  job: string,
  place: string,
  closed: Closed,
  verified: Verified,
): string | undefined {
  const { model, base, contributors } = verified;
  if (model !== closed.model || base !== closed.base) return 'the chain has another model';
  const isPaid = (earner: Earner): boolean => textOf(earner) === textOf(closed.paid[earner.account] ?? null);
  if (contributors.length !== closed.count || !contributors.every(isPaid)) {
    return 'the chain paid other contributors or amounts';
  }
  const updates = contributors.map(({ update }) => update).sort();
  if (honest[job] === true && made[textOf(place, base, model, updates)] !== true) {
    return 'its sponsor did not merge it from these updates';
  }
  const idle = contributors.find(
    ({ account, update }) => honest[account] === true && made[textOf(place, base, account, update)] !== true,
  );
  return idle && `${idle.account.slice(0, 8)} did not train its update on the model before`;
}

function judge(rounds: Rounds, job: string, place: string): PropertyOutcome {
  const closed = rounds.closed[place];
  const waiting = rounds.waiting[place];
  if (closed === undefined || waiting === undefined || Object.keys(closed.paid).length < closed.count) {
    return irrelevant;
  }
  delete rounds.waiting[place];
  for (const verified of waiting) {
    const fault = faultOf(rounds, job, place, closed, verified);
    if (fault !== undefined) return violated(`${verified.fact.words}, but ${fault}`, verified.fact);
  }
  return satisfied;
}

const roundKinds = [
  'update-trained',
  'model-merged',
  'job-round-closed',
  'contributor-paid',
  'model-verified',
] as const;

function note(
  rounds: Rounds,
  observation: ObservationOfKind<ChainData & InBlock<Events>, (typeof roundKinds)[number]>,
  job: string,
  place: string,
): void {
  const { kind, data, node } = observation;
  if (kind === 'update-trained') {
    const { base, account, update } = data;
    rounds.honest[account] = true;
    rounds.made[textOf(place, base, account, update)] = true;
  } else if (kind === 'model-merged') {
    rounds.honest[job] = true;
    rounds.made[textOf(place, data.base, data.model, data.updates.toSorted())] = true;
  } else if (kind === 'job-round-closed') {
    rounds.closed[place] ??= { model: data.model, base: data.base, count: data.contributors, paid: {} };
  } else if (kind === 'contributor-paid') {
    const { account, update, samples, pay } = data;
    const closed = rounds.closed[place];
    if (closed !== undefined) closed.paid[account] = { account, update, samples, pay };
  } else {
    const { model, base, contributors } = data;
    const fact = factOf(observation, `${node} verified the model ${model.slice(0, 8)} of round ${data.round}`);
    (rounds.waiting[place] ??= []).push({ model, base, contributors, fact });
  }
}

const verifiedModelsWereEarned: Property<Rounds> = property({
  name: 'a verified model was merged from the updates that were trained and paid',
  kind: 'always',
  watches: roundKinds,
  start: () => ({ closed: {}, waiting: {}, made: {}, honest: {} }),
  observe(rounds, observation) {
    const job = observation.data.job;
    const place = `${job}/${observation.data.round}`;
    note(rounds, observation, job, place);
    return judge(rounds, job, place);
  },
});

const trainsOnCurrentModels: Property<Table<{ readonly model: string; readonly fact: KeptFact }>> = property({
  name: 'a contributor trains only on a model that the chain made current',
  kind: 'always',
  watches: ['job-posted', 'job-round-closed', 'update-trained'],
  start: () => ({}),
  observe(models, observation) {
    const { kind, data, node } = observation;
    const isTraining = kind === 'update-trained';
    const round = (kind === 'job-posted' ? 0 : data.round) - (isTraining ? 1 : 0);
    const model = isTraining ? data.base : data.model;
    const did = isTraining ? 'trained on' : 'finalized';
    const fact = factOf(observation, `${node} ${did} ${model.slice(0, 8)} as the model of round ${round}`);
    const first = (models[`${data.job}/${round}`] ??= { model, fact });
    if (first.model !== model) return violated(`round ${round} has two models`, first.fact, fact);
    return isTraining ? satisfied : irrelevant;
  },
});

export const chainTrainingInvariants: readonly Property[] = [verifiedModelsWereEarned, trainsOnCurrentModels];

export const chainTrainingPhrases: readonly Property[] = [
  {
    name: 'a light client verifies the last model',
    kind: 'eventually',
    watches: ['model-verified'],
    start: () => null,
    observe: (_, { data }) => (data.isLast === true ? satisfied : unmet),
  },
  sometimesObserved('a sponsor merged a round without a contributor', 'model-merged', ({ missing }) => missing !== 0),
];
