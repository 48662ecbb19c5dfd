/**
 * Stands in for the owners in a simulation: once a second, each issues the operations that are due. The first peer
 * coordinates.
 */
import type { ValueMap } from '../../../kernel/codec.ts';
import { choose } from '../../../kernel/draws.ts';
import { microsPerSecond } from '../../../kernel/time.ts';
import type { Workload } from '../../../protocols/peers/training/options.ts';
import { trainingLimits } from '../../../protocols/peers/training/rules.ts';
import { after, continuation } from './continuations.ts';
import { remoteShards } from './distribution.ts';
import { nameOf, type WorkNode } from './state.ts';

const controls: readonly (readonly [operation: string, input: ValueMap])[] = [
  ['work.pause', { seconds: 1 }],
  ['work.stop', {}],
  ['work.logs', {}],
  ['work.note', { text: 'hello' }],
  ['peers.ping', { generation: 1 }],
];

/** A worker takes a damaged record for "stopped". The workload then starts it, as its owner would. */
export function beginWorkload(node: WorkNode, damaged: readonly string[]): void {
  if (node.state.workload !== null && damaged.includes('stopped')) node.operate('work.start', {});
  continueWorkload(node);
}

export function continueWorkload(node: WorkNode): void {
  const { workload, authorized } = node.state;
  if (workload === null) return;
  const place = workload.peers.indexOf(node.self);
  if (place > 0 && place <= workload.authorizing && authorized.length === 0) {
    node.operate('work.authorize', { peer: workload.peers[0]! });
  }
  after(node, 'workload', microsPerSecond, tick(null));
}

const tick = continuation<null>('tick', (node) => {
  const workload = node.state.workload!;
  const isCoordinator = node.self === workload.peers[0];
  if (isCoordinator) coordinate(node, workload);
  const { training, absent } = node.state;
  // The coordinator disturbs its workers only while all take part, so that the training can finish.
  if (workload.control && (!isCoordinator || (training?.phase === 'running' && Object.keys(absent).length === 0))) {
    const others = workload.peers.filter((peer) => peer !== node.self);
    const [name, input] = controls[choose(node.dice, 'control', controls.length)]!;
    node.operate(name, { ...input, peer: others[choose(node.dice, 'controlled peer', others.length)]! });
  }
  continueWorkload(node);
});

function coordinate(node: WorkNode, { rounds, workers, samples, model, timeoutSeconds = 3 }: Workload): void {
  const { dataset, training, isPreparing, absent } = node.state;
  if (isPreparing || training?.phase === 'finished') return;
  if (dataset === null) return node.operate('dataset.distribute', { workers, samples });
  const order = { rounds, timeoutSeconds: Math.min(timeoutSeconds, trainingLimits.timeoutSecondsMax) };
  const chosen = typeof model === 'string' ? { model } : model;
  if (training?.phase !== 'running') return node.operate('training.start', { ...order, ...chosen });
  for (const { key } of remoteShards(node)) {
    if (key in absent && node.isConnected(nameOf(node, key))) node.operate('work.start', { peer: nameOf(node, key) });
  }
}
