/**
 * Properties of light clients and wallets. They compare what clients accept with what honest validators observe.
 *
 * A Byzantine validator can prove a block before an honest one has stored it, so either side may come first.
 */
import { sometimesObserved } from '../../../authoring/protocols/sometimes.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import {
  factOf,
  irrelevant,
  observing,
  satisfied,
  unmet,
  violated,
  type Fact,
  type Observation,
  type PropertyOutcome,
  type Property,
} from '../../../kernel/properties.ts';
import { vaultRecord } from '../../../kernel/vault.ts';
import type { Events } from '../ledger/events.ts';
import type { ChainData, InBlock } from '../observations.ts';
import { noneReported, noteBlock, type ReportedBlocks } from '../unreported-blocks.ts';

const { property } = observing<ChainData & InBlock<Events>>();

export type KeptFact = { [Field in keyof Fact]: Fact[Field] };
type Table<Item> = { [key: string]: Item };
type Said = { readonly value: string; readonly fact: KeptFact };

const short = (digest: string): string => digest.slice(0, 8);

const hasLostVault = ({ data }: Observation): boolean =>
  [data.lost, data.damaged].some((keys) => Array.isArray(keys) && keys.includes(vaultRecord));

/** Compares one value of a height between validators and clients. */
function agree(
  said: Table<Said>,
  observation: Observation<string, { height: number }>,
  what: string,
  value: string,
): PropertyOutcome {
  const height = observation.data.height;
  const isClient = observation.kind !== 'block-finalized';
  const [own, other] = isClient ? [`client ${height}`, `final ${height}`] : [`final ${height}`, `client ${height}`];
  const fact = (): Fact =>
    factOf(observation, `${observation.node} ${isClient ? 'accepted' : 'finalized'} ${what} ${short(value)}`);
  said[own] ??= { value, fact: fact() };
  const rival = [said[other], isClient ? said[own] : undefined].find((one) => one !== undefined && one.value !== value);
  if (rival !== undefined) return violated(`${what} of height ${height} differs between two nodes`, rival.fact, fact());
  return said[other] === undefined ? irrelevant : satisfied;
}

const onlyFinalHeaders: Property<{ said: Table<Said>; voted: Table<true> }> = property({
  name: 'a light client accepts only headers that honest validators finalize',
  kind: 'always',
  watches: ['head-verified', 'checkpoint-trusted', 'block-finalized', 'vote-cast', 'world-run-ended'],
  start: () => ({ said: {}, voted: {} }),
  observe({ said, voted }, observation) {
    const { kind, data } = observation;
    if (kind === 'world-run-ended') {
      const unfounded = Object.entries(said).find(
        ([key, { value }]) => key.startsWith('client') && voted[value] === undefined,
      );
      return unfounded === undefined
        ? irrelevant
        : violated('no honest validator voted to finalize a header', unfounded[1].fact);
    }
    if (kind === 'block-finalized' || (kind === 'vote-cast' && data.vote === 'finalize')) voted[data.digest] = true;
    return kind === 'vote-cast' ? irrelevant : agree(said, observation, 'the header', data.digest);
  },
});

type History = { heights: number[]; ids: string[] };

/** The transactions of the blocks are an account of each nonce that does not depend on the state tree. */
const onlyTrueValues: Property<{ said: Table<Said>; sent: Table<History>; reported: ReportedBlocks }> = property({
  name: 'a light client accepts only true values',
  kind: 'always',
  watches: ['proof-verified', 'block-finalized', 'transaction-finalized'],
  start: () => ({ said: {}, sent: {}, reported: noneReported() }),
  observe(state, observation) {
    const { kind, data, node } = observation;
    const height = data.height;
    if (kind === 'transaction-finalized') {
      const { heights, ids } = (state.sent[`account/${data.from}`] ??= { heights: [], ids: [] });
      if (data.nonce !== ids.length) return irrelevant;
      heights.push(height);
      ids.push(data.id);
      return irrelevant;
    }
    if (kind === 'block-finalized') {
      noteBlock(state.reported, height);
      return agree(state.said, observation, 'the state root', data.state);
    }
    const key = data.key;
    if (key.startsWith('account/') && height <= Math.max(1, state.reported.height)) {
      // The events of the highest block may still follow it.
      const knowsAll = !state.reported.hasGap && height < Math.max(1, state.reported.height);
      const { nonce, last } = (data.value ?? { nonce: 0, last: null }) as { nonce: number; last: string | null };
      const { heights = [], ids = [] } = state.sent[key] ?? {};
      const count = heights.findLastIndex((one) => one <= height) + 1;
      if (nonce < count || (nonce === count && count > 0 && last !== ids[count - 1]) || (nonce > count && knowsAll)) {
        const words = `${node} accepted the nonce ${nonce} of ${key.slice(0, 16)} at height ${height}`;
        return violated(`${words}, which differs from its ${count} final transactions`, factOf(observation, words));
      }
    }
    return agree(state.said, observation, 'the state root', data.root);
  },
});

/** A crash may lose the heads whose save had not ended. `checkpoint-restored` is then the start of a new count. */
const neverBack: Property<Table<number>> = property({
  name: 'a light client never goes back in height',
  kind: 'always',
  watches: ['head-verified', 'checkpoint-trusted', 'checkpoint-restored', 'proof-verified'],
  start: () => ({}),
  observe(reached, observation) {
    const { node, kind, data } = observation;
    const [before = 0, height] = [reached[node], data.height];
    reached[node] = height;
    if (kind === 'checkpoint-restored') return irrelevant;
    const mayKeepHeight = kind === 'proof-verified';
    if (height > before || (mayKeepHeight && height === before)) return satisfied;
    return violated(
      `${node} went from height ${before} to ${height}`,
      factOf(observation, `${node} accepted height ${height}`),
    );
  },
});

type Orders = {
  /** By transaction, its order. */
  signed: Table<string>;
  /** By order, the transaction that a final block holds. */
  final: Table<Said>;
  /** Confirmed orders that no honest validator has finalized yet. */
  owed: Table<{ readonly height: number; readonly fact: KeptFact }>;
  forgetful: { [node: NodeId]: true };
  reported: ReportedBlocks;
  /** Orders that were signed before an unreported block was noticed, and that it may therefore hold. */
  untraceable: Table<true>;
};

const nothingLostOrDoubled: Property<Orders> = property({
  name: 'every confirmed order is in the final chain exactly once',
  alias: 'nothing is lost or doubled',
  kind: 'always',
  watches: ['order-signed', 'order-confirmed', 'transaction-finalized', 'block-finalized', 'world-restored'],
  start: () => ({ signed: {}, final: {}, owed: {}, forgetful: {}, reported: noneReported(), untraceable: {} }),
  observe({ signed, final, owed, forgetful, reported, untraceable }, observation) {
    const { kind, data, node } = observation;
    if (kind === 'world-restored' && hasLostVault(observation)) forgetful[node] = true;
    if (kind === 'world-restored' || (forgetful[node] === true && kind.startsWith('order'))) return irrelevant;
    if (kind === 'block-finalized') {
      if (noteBlock(reported, data.height)) for (const order of Object.values(signed)) untraceable[order] = true;
      const lost = Object.entries(owed).find(([order, { height }]) => height < data.height && !(order in untraceable));
      return lost === undefined
        ? irrelevant
        : violated(`${lost[0]} was confirmed, and no final block holds it`, lost[1].fact);
    }
    const order = kind === 'transaction-finalized' ? signed[data.id] : `order ${data.order} of ${short(data.account)}`;
    if (order === undefined) return irrelevant;
    if (kind === 'order-signed') {
      signed[data.id] = order;
      return irrelevant;
    }
    if (kind === 'order-confirmed') {
      if (final[order] !== undefined) return satisfied;
      owed[order] = { height: data.height, fact: factOf(observation, `${node} confirmed ${order}`) };
      return irrelevant;
    }
    const { id } = data;
    const fact = factOf(observation, `${node} finalized ${order} as ${short(id)}`);
    const first = (final[order] ??= { value: id, fact });
    delete owed[order];
    return first.value === id ? satisfied : violated(`${order} was executed twice`, first.fact, fact);
  },
});

const stepsEndAsExpected: Property<null> = property({
  name: 'every step of the script ends as it expects',
  kind: 'always',
  watches: ['step-ended'],
  start: () => null,
  observe(_, observation) {
    const { step, account, action, reason, expected } = observation.data;
    if (reason === expected) return satisfied;
    const words = (one: string | null): string => (one === null ? 'executed' : `refused as ${one}`);
    const what = `step ${step} of the script (${action} by ${account}) was ${words(reason)}`;
    return violated(`${what}, and should be ${words(expected)}`, factOf(observation, what));
  },
});

const allTransfersConfirmed: Property<Table<true>> = property({
  name: 'every transfer is confirmed',
  kind: 'eventually',
  watches: ['transfers-finished'],
  start: () => ({}),
  observe(finished, { node, data }) {
    if (data.refused === 0) finished[node] = true;
    return Object.keys(finished).length === data.payers ? satisfied : unmet;
  },
});

/** Its state has the members of each epoch. */
const followedATurnOver: Property<NodeId[][]> = property({
  name: 'a light client follows none of the validators that it began with',
  kind: 'sometimes',
  watches: ['epoch-entered', 'head-verified'],
  start: () => [],
  observe(members, { kind, data }) {
    const epoch = data.epoch;
    if (kind === 'head-verified') {
      return members[epoch]?.every((node) => members[0]?.includes(node) === false) === true ? satisfied : unmet;
    }
    if (epoch === members.length) members.push(data.members.map(({ node }) => node));
    return irrelevant;
  },
});

const scriptEnds: Property<{ ended: number[]; height: number }> = property({
  name: 'the script ends',
  kind: 'eventually',
  watches: ['script-finished', 'step-ended', 'head-verified', 'world-run-ended'],
  start: () => ({ ended: [], height: 0 }),
  observe(state, { kind, data }) {
    if (kind === 'script-finished') return satisfied;
    if (kind === 'step-ended') state.ended.push(data.step);
    if (kind === 'head-verified') state.height = Math.max(state.height, data.height);
    if (kind !== 'world-run-ended') return irrelevant;
    let step = 1;
    while (state.ended.includes(step)) step += 1;
    const because = `step ${step} had not ended at block ${state.height}: see its at, after and when, or give the run more time`;
    return { ...unmet, because };
  },
});

export const lightClientInvariants: readonly Property[] = [
  onlyFinalHeaders,
  onlyTrueValues,
  neverBack,
  nothingLostOrDoubled,
  stepsEndAsExpected,
];

export const lightClientPhrases: readonly Property[] = [
  allTransfersConfirmed,
  followedATurnOver,
  scriptEnds,
  sometimesObserved('a light client verified a proof', 'proof-verified'),
  sometimesObserved('a light client followed a handover', 'head-verified', ({ epoch }) => epoch !== 0),
  sometimesObserved('a light client left a validator', 'source-left'),
  sometimesObserved('a wallet believed a refusal', 'order-refused'),
];
