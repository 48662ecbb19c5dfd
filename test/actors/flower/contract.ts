/** What the app in projects/probe must see, on a real SuperLink and on the simulated one. */
import { expect } from 'vitest';
import type { Federation, RealFlower } from './real-flower.ts';

export interface Clause extends Federation {
  /** The probe's case. */
  readonly name: string;
  readonly seen: Readonly<Record<string, unknown>>;
  /** What differs in Flower 1.47, whose SuperLink reports no lost message. */
  readonly seenIfSilent?: Readonly<Record<string, unknown>>;
  /** How many more nodes join during the run. */
  readonly lateNodes?: number;
  /** The faults of the simulated run. */
  readonly faults?: readonly object[];
  /** Causes the same faults in a real federation. */
  readonly disturb?: (flower: RealFlower) => Promise<void>;
}

const firstFacts = { count: 1, inModule: 1, inFile: 1, knowsItsId: true };
const messageUnavailable = 'error 3 of the link';
const replyUnavailable = 'error 4 of the link';
const nodeUnavailable = 'error 5 of the link';
const clientRaised = 'error 2 of the node';
const noReply = 'no reply';

/** "reply N" is the reply to the Nth message that a node's state has counted. */
export const contract: readonly Clause[] = [
  {
    name: 'delivery',
    nodes: 1,
    seen: {
      'a pushed message gets its id': true,
      'a reply names its message and node': true,
      'type, group and receiver of a reply': ['query', '7', 1],
      'the list of nodes': [[true, 'online', 30]],
      'a second pull': [messageUnavailable],
      'the fourth message': { ...firstFacts, count: 4, inFile: 4, partition: 0 },
      'queued messages': ['reply 2', 'reply 3'],
      'an unknown id': [messageUnavailable],
      'the id of a message to an unknown node': [false],
      'no messages': [],
      'a message to an unknown node': messageUnavailable,
    },
    seenIfSilent: {
      'a second pull': [],
      'an unknown id': [],
      'the id of a message to an unknown node': [true],
      'a message to an unknown node': noReply,
    },
  },
  {
    name: 'errors',
    nodes: 1,
    seen: {
      'an exception': [clientRaised, "<class 'ValueError'>:<'no data'>"],
      'the message after an exception': 'reply 2',
      'an error that the app returns': 'error 42 of the node',
      'a type without a handler': clientRaised,
    },
  },
  {
    name: 'deadlines',
    nodes: 1,
    seen: {
      'a time-out': [],
      'a time-out lasts until the next poll': true,
      'a message that expires in the queue': messageUnavailable,
      'the next message': 'reply 2',
      'a late reply': ['reply 1'],
      'an expired reply': [replyUnavailable],
      'a message that expires at its node': messageUnavailable,
    },
    seenIfSilent: {
      'a message that expires in the queue': noReply,
      'an expired reply': [],
      'a message that expires at its node': 'reply 5',
    },
  },
  {
    name: 'membership',
    nodes: 2,
    faults: [
      { id: 'pause', at: '1m', pause: { id: 'supernode-00' }, for: '3m' },
      { id: 'kill', at: '1m', kill: { id: 'supernode-01' }, restart: '2s' },
      { id: 'join', at: '5m', join: { id: 'supernode-02' } },
    ],
    lateNodes: 1,
    async disturb(flower) {
      await flower.printed(/probe: a client sleeps/u);
      flower.signalNode(0, 'SIGSTOP');
      flower.signalNode(1, 'SIGKILL');
      await flower.startNode(1);

      await flower.printed(/probe: two nodes are offline/u);
      flower.signalNode(0, 'SIGCONT');
      await flower.startNode(2);
    },
    seen: {
      'silent nodes stay listed at first': true,
      'their messages at first': [],
      'a restarted node': { ...firstFacts, inFile: 4, partition: 1 },
      'the messages of a killed node': [nodeUnavailable, nodeUnavailable],
      'its reply that was not pulled in time': [nodeUnavailable],
      'a message to an offline node': nodeUnavailable,
      'a message that waited for a paused node': ['reply 2'],
      'a late node': { ...firstFacts, partition: 2 },
    },
    seenIfSilent: {
      'the messages of a killed node': [],
      'its reply that was not pulled in time': ['reply 2'],
      'a message to an offline node': noReply,
    },
  },
  {
    name: 'exits',
    nodes: 1,
    faults: [
      { id: 'crash', at: '1s', compute: { nodes: { id: 'supernode-00' }, fail: '100%' }, for: '10s' },
      { id: 'leave', at: '3m', leave: { id: 'supernode-00' } },
    ],
    async disturb(flower) {
      const [, pid] = await flower.printed(/probe: a client sleeps in process (\d+)\./u);
      process.kill(Number(pid), 'SIGKILL');

      await flower.printed(/probe: a client sleeps/u, flower.log.length);
      flower.signalNode(0, 'SIGTERM');
    },
    seen: {
      'a crashed ClientApp': ['error 8 of the node', 'ClientApp stopped responding.'],
      'the message after a crash': 'reply 1',
      'the messages of a node that has left': [nodeUnavailable, nodeUnavailable],
      'a new message to it': messageUnavailable,
      'the id of such a message': [false],
    },
    seenIfSilent: {
      'a crashed ClientApp': [],
      'the messages of a node that has left': [],
      'a new message to it': noReply,
      'the id of such a message': [true],
    },
  },
  {
    name: 'keys',
    nodes: 1,
    hasKeys: true,
    faults: [{ id: 'kill', at: '1m', kill: { id: 'supernode-00' }, restart: '2s' }],
    async disturb(flower) {
      await flower.printed(/probe: a client sleeps/u);
      flower.signalNode(0, 'SIGKILL');
      if (await flower.startNode(0)) throw new Error('a node that counts as online was admitted again');

      await flower.printed(/probe: the node is offline/u);
      await flower.startNode(0);
    },
    seen: {
      'a restarted node keeps its id': true,
      'a queued message': ['reply 1'],
      'the next message': 'reply 2',
      'the message that was running': [],
    },
  },
];

/** Compares the probe's result with the clause, for the release of Flower that the probe ran with. */
export function expectKept({ seen, seenIfSilent }: Clause, result: unknown): void {
  const { isSilent } = result as { readonly isSilent: boolean };
  expect(result).toEqual({ isSilent, seen: { ...seen, ...(isSilent && seenIfSilent) } });
}
