/** Ties what light clients verify to what contributors trained, the sponsor merged, and the ledger paid. */
import { toHex } from '../../../kernel/bytes.ts';
import { encode, type Value } from '../../../kernel/codec.ts';
import {
  factOf,
  irrelevant,
  satisfied,
  unmet,
  violated,
  type Observation,
  type Outcome,
  type Property,
} from '../../../kernel/properties.ts';
import { sometimes } from '../../sometimes.ts';
import type { Earner } from '../ledger/entries.ts';
import type { KeptFact } from '../light-client/invariants.ts';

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
  if (contributors.length !== closed.count || !contributors.every(isPaid))
    return 'the chain paid other contributors or amounts';
  const updates = contributors.map(({ update }) => update).sort();
  if (honest[job] === true && made[textOf(place, base, model, updates)] !== true)
    return 'its sponsor did not merge it from these updates';
  const idle = contributors.find(
    ({ account, update }) => honest[account] === true && made[textOf(place, base, account, update)] !== true,
  );
  return idle && `${idle.account.slice(0, 8)} did not train its update on the model before`;
}

function judge(rounds: Rounds, job: string, place: string): Outcome {
  const [closed, waiting] = [rounds.closed[place], rounds.waiting[place]];
  if (closed === undefined || waiting === undefined || Object.keys(closed.paid).length < closed.count)
    return irrelevant;
  delete rounds.waiting[place];
  for (const verified of waiting) {
    const fault = faultOf(rounds, job, place, closed, verified);
    if (fault !== undefined) return violated(`${verified.fact.words}, but ${fault}`, verified.fact);
  }
  return satisfied;
}

function note(rounds: Rounds, observation: Observation, job: string, place: string): void {
  const { kind, data, node } = observation;
  const { model, base, account, update } = data as { model: string; base: string; account: string; update: string };
  if (kind === 'update-trained') {
    rounds.honest[account] = true;
    rounds.made[textOf(place, base, account, update)] = true;
  } else if (kind === 'model-merged') {
    rounds.honest[job] = true;
    rounds.made[textOf(place, base, model, (data['updates'] as string[]).toSorted())] = true;
  } else if (kind === 'job-round-closed') {
    rounds.closed[place] ??= { model, base, count: data['contributors'] as number, paid: {} };
  } else if (kind === 'contributor-paid') {
    const closed = rounds.closed[place];
    if (closed !== undefined)
      closed.paid[account] = { account, update, samples: data['samples'] as number, pay: data['pay'] as number };
  } else {
    const fact = factOf(
      observation,
      `${node} verified the model ${model.slice(0, 8)} of round ${data['round'] as number}`,
    );
    (rounds.waiting[place] ??= []).push({ model, base, contributors: data['contributors'] as Earner[], fact });
  }
}

const verifiedModelsWereEarned: Property<Rounds> = {
  name: 'a verified model was merged from the updates that were trained and paid',
  kind: 'always',
  watches: ['update-trained', 'model-merged', 'job-round-closed', 'contributor-paid', 'model-verified'],
  start: () => ({ closed: {}, waiting: {}, made: {}, honest: {} }),
  observe(rounds, observation) {
    const job = observation.data['job'] as string;
    const place = `${job}/${observation.data['round'] as number}`;
    note(rounds, observation, job, place);
    return judge(rounds, job, place);
  },
};

const trainsOnCurrentModels: Property<Table<{ readonly model: string; readonly fact: KeptFact }>> = {
  name: 'a contributor trains only on a model that the chain made current',
  kind: 'always',
  watches: ['job-posted', 'job-round-closed', 'update-trained'],
  start: () => ({}),
  observe(models, observation) {
    const { kind, data, node } = observation;
    const isTraining = kind === 'update-trained';
    const round = ((data['round'] as number | undefined) ?? 0) - (isTraining ? 1 : 0);
    const model = data[isTraining ? 'base' : 'model'] as string;
    const did = isTraining ? 'trained on' : 'finalized';
    const fact = factOf(observation, `${node} ${did} ${model.slice(0, 8)} as the model of round ${round}`);
    const first = (models[`${data['job'] as string}/${round}`] ??= { model, fact });
    if (first.model !== model) return violated(`round ${round} has two models`, first.fact, fact);
    return isTraining ? satisfied : irrelevant;
  },
};

export const chainTrainingInvariants: readonly Property[] = [verifiedModelsWereEarned, trainsOnCurrentModels];

export const chainTrainingPhrases: readonly Property[] = [
  {
    name: 'a light client verifies the last model',
    kind: 'eventually',
    watches: ['model-verified'],
    start: () => null,
    observe: (_, { data }) => (data['isLast'] === true ? satisfied : unmet),
  },
  sometimes('a sponsor merged a round without a contributor', 'model-merged', ({ missing }) => missing !== 0),
];
