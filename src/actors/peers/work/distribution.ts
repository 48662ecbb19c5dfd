/**
 * Distributes a data set: asks which peers will work, chooses the nearest, and sends each its shard. The coordinator
 * keeps one too.
 */
import type { ValueMap } from '../../../kernel/codec.ts';
import { pieceBytes } from '../../../protocols/peers/bundles/acts.ts';
import type { ReplyBody } from '../../../protocols/peers/requests/messages.ts';
import { pieceNames } from '../../../protocols/peers/training/rules.ts';
import {
  splitTask,
  tableOptions,
  type DataSource,
  type Notes,
  type Shard,
  type SplitData,
} from '../../../protocols/peers/training/tasks.ts';
import { computeThen, continuation, gather, isError, resume, saveThen, type Fallible } from './continuations.ts';
import { saveRecord } from './records.ts';
import { errorWords, request, requestStatistics, secondsToWait } from './requests.ts';
import { nearest } from './scores.ts';
import { change, entriesOf, nameOf, newId, type Continuation, type Dataset, type WorkNode } from './state.ts';

type Distribution = {
  readonly id: string;
  readonly source: DataSource;
  readonly keys: readonly string[];
  readonly workers: number;
};

export function distribute(node: WorkNode, distribution: Distribution): void {
  change(node, { isPreparing: true });
  requestStatistics(node, distribution.keys, surveyed(distribution));
}

function abandon(node: WorkNode, id: string, reason: string): void {
  change(node, { isPreparing: false });
  node.decline(id, reason);
}

/** Why a peer cannot work, by its reply to `GetStats`; undefined if it can. */
export function obstacleOf(node: WorkNode, key: string, reply: ReplyBody): string | undefined {
  if (isError(reply)) return errorWords(nameOf(node, key), reply);
  if ('miners' in reply) return `${nameOf(node, key)}: it is a go-p2p node, which cannot train`;
  return 'state' in reply && reply.state !== 'started' ? `${nameOf(node, key)}: its work is ${reply.state}` : undefined;
}

const surveyed = continuation(
  'surveyed',
  (node, { id, source, keys, workers }: Distribution, replies: readonly ReplyBody[]) => {
    const obstacles = keys.map((key, place) => obstacleOf(node, key, replies[place]!));
    const chosen = nearest(
      node,
      keys.filter((_, place) => obstacles[place] === undefined),
      workers,
    ).map(({ key }) => key);
    if (chosen.length === 0) {
      return abandon(
        node,
        id,
        `no peer can work: ${obstacles.slice(0, 3).join('; ') || 'add one with keyExchange.start'}`,
      );
    }
    const name = source.csv === undefined ? 'digits' : 'csv';
    computeThen(node, splitTask, { ...source, keys: [node.key, ...chosen] }, split({ id, name, seed: source.seed }));
  },
);

/** The reader of tables names its options as a scenario does. */
const inOwnWords = (text: string): string =>
  text.replaceAll(/\btraining\.(\w+)/gu, (whole, option: string) =>
    tableOptions.some((known) => known === option) ? `\`${option}\`` : `a scenario with ${whole}`,
  );

type Report = Notes & { readonly id: string };

const split = continuation(
  'split',
  (node, begun: { id: string; name: string; seed: number }, result: Fallible<SplitData & Notes>) => {
    const { id, name, seed } = begun;
    if (isError(result)) return abandon(node, id, inOwnWords(result.reason));
    const { notes, ...data } = result;
    const dataset = { ...data, name, seed, id: newId(node) };
    const count = Math.max(data.shards.length, node.state.dataset?.shards.length ?? 0);
    for (let place = 0; place < count; place += 1) {
      saveRecord(
        node,
        `shard/${place}`,
        place < data.shards.length ? { ...data.shards[place], dataset: dataset.id } : null,
      );
    }
    change(node, { dataset, absent: {}, problem: null });
    saveThen(
      node,
      'dataset',
      { ...dataset, shards: data.shards.length },
      datasetSaved({ id, notes: notes.map(inOwnWords) }),
    );
  },
);

/** Rebuilds the dataset from its records; null if one of them is missing. */
export function restoredDataset(records: ValueMap): Dataset | null {
  const head = records['dataset'] as (Omit<Dataset, 'shards'> & { shards: number }) | undefined;
  const all = entriesOf(records, 'shard/').sort(([a], [b]) => Number(a) - Number(b));
  const shards = all
    .map(([, shard]) => shard as Shard & { dataset: string })
    .filter(({ dataset }) => dataset === head?.id);
  return head?.shards === shards.length ? { ...head, shards } : null;
}

export const remoteShards = ({ state }: WorkNode): readonly Shard[] => state.dataset?.shards.slice(1) ?? [];

const datasetSaved = continuation('datasetSaved', (node, report: Report, failure: Fallible) => {
  if (failure === null) {
    gather(node, remoteShards(node), (shard, next) => sendShardPieces(node, shard, next), distributed(report));
  } else abandon(node, report.id, failure.reason);
});

/** Sends the pieces of a shard one after the other. `next` gets the last reply. */
export function sendShardPieces(node: WorkNode, shard: Shard, next: Continuation, piece = 0): void {
  const source = { name: pieceNames(shard.data.bytes)[piece]!, content: shard.data, piece };
  const seconds = secondsToWait(node, remoteShards(node).length * Math.min(pieceBytes, shard.data.bytes));
  request(node, shard.key, { kind: 'Deploy', source }, pieceSent({ shard, piece, next }), seconds);
}

const pieceSent = continuation(
  'pieceSent',
  (node, sent: { shard: Shard; piece: number; next: Continuation }, reply: ReplyBody) => {
    const { shard, piece, next } = sent;
    if (isError(reply) || piece + 1 === pieceNames(shard.data.bytes).length) resume(node, next, reply);
    else sendShardPieces(node, shard, next, piece + 1);
  },
);

const distributed = continuation('distributed', (node, { id, notes }: Report, replies: readonly ReplyBody[]) => {
  const { name, inputs, classes, shards: all } = node.state.dataset!;
  const shards = remoteShards(node).map(({ key, samples }, at) => ({
    peer: nameOf(node, key),
    samples,
    delivered: !isError(replies[at]!),
  }));
  change(node, { isPreparing: false });
  node.observe('dataset-distributed', { workers: shards.map(({ peer }) => peer) });
  node.answer(id, {
    name,
    samples: all.reduce((sum, { samples }) => sum + samples, 0),
    features: inputs,
    classes,
    shards,
    notes,
  });
});
