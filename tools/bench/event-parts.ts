/**
 * What an event of ring-200 cannot go without, each part in a loop of its own: the least that an event can cost while
 * charts are charts and traces hold what they hold. The time that a run takes beyond the sum is the price of bringing
 * the parts together.
 *
 * A token's hop is two events, its passing and its acknowledgement; all figures are halves of a hop, in processor time.
 */
import { contextAfter, type ActFunction } from '../../src/actors/define.ts';
import { present } from '../../src/kernel/assert.ts';
import { encode } from '../../src/kernel/codec.ts';
import { childKey, drawDice, drawUniform, drawWord, numberedKey, purposes, seedKey } from '../../src/kernel/draws.ts';
import { EventQueue } from '../../src/kernel/queue.ts';
import { sha256Node } from '../../src/platform/sha256.ts';
import { ringMember, ringProtocol } from './examples.ts';
import type { Figure } from './figure.ts';
import { spreadOf } from './spread.ts';

const hops = 200_000;
/** Of trace and observations, counted over a run of ring-200. */
const recordBytesPerEvent = 385;
/** Events that wait in a run of ring-200 at most times. */
const pending = 400;

const key = seedKey(1, 0);
const body = new Uint8Array(64);
const passed = (turn: number) => ({ kind: 'TokenPassed', turn, token: 3, hop: 1, body });
const acknowledged = (turn: number) => ({ kind: 'TokenAcknowledged', turn });

/** The action that a state of the ring's chart has for an event. */
function actionOf(state: string, event: string): ActFunction['decide'] {
  const [transition] = present(ringMember.machine.root.states[state]?.transitions.get(event), `${event} in ${state}`);
  return (transition!.actions[0] as unknown as ActFunction).decide;
}

/** Both actions of a hop, by turns, over the context that they leave. */
function roleWork(): (turn: number) => void {
  const [take, release] = [actionOf('idle', 'TokenPassed'), actionOf('passing', 'TokenAcknowledged')];
  let context: object = {
    self: 'ring-member-003',
    next: 'ring-member-004',
    members: 200,
    tokens: 200,
    laps: 1e9,
    repeatAfterMs: 200,
    waiting: [],
    inHand: null,
    passed: 0,
    repeats: 0,
    taken: 0,
    home: 0,
  };
  const answer = (decide: ActFunction['decide'], event: { readonly type: string }): void => {
    context = contextAfter(context, decide({ context, event })) ?? context;
  };
  return (turn) => {
    answer(take, { type: 'TokenPassed', from: 'ring-member-002', message: passed(turn + 1) } as { type: string });
    answer(release, { type: 'TokenAcknowledged', from: 'ring-member-004', message: acknowledged(turn + 1) } as {
      type: string;
    });
  };
}

function promiseWork(): (turn: number) => void {
  const [promise] = ringProtocol.invariants;
  const state = promise!.start();
  const observation = {
    sequence: 0,
    at: 0,
    node: 'ring-member-003',
    role: 'ring-member',
    honest: true,
    kind: 'token-taken',
  };
  return (turn) =>
    void promise!.observe(state, { ...observation, data: { token: turn % 200, hop: Math.floor(turn / 200) + 1 } });
}

/** A frame's key, loss and latency, and the random draws of its input, twice. */
function drawsOfHop(turn: number): void {
  for (let frame = 0; frame < 2; frame += 1) {
    const own = numberedKey(childKey(key, `turn=${turn}`), frame);
    drawUniform(own, purposes.loss);
    drawUniform(own, purposes.latency);
    drawDice(own);
  }
}

function queueWork(): (turn: number) => void {
  const queue = new EventQueue<object>((identity) => drawWord(identity, purposes.tie));
  const later = (turn: number): number =>
    (queue.nextAt ?? 0) + Math.floor(drawUniform(key, purposes.latency, turn) * 40_000);
  for (let event = 0; event < pending; event += 1) queue.push(later(event), key, {});
  return (turn) => {
    for (let event = 0; event < 2; event += 1) queue.push(later(turn), key, queue.pop()!);
  };
}

const records = new Uint8Array(recordBytesPerEvent * 4_096);

const parts: readonly (readonly [string, () => (turn: number) => void])[] = [
  ["the role's own functions and contexts", roleWork],
  ['its promise', promiseWork],
  ['canonical bytes of messages', () => (turn) => (encode(passed(turn)), void encode(acknowledged(turn)))],
  ['draws', () => drawsOfHop],
  ['a place in the queue', queueWork],
];

/** Nanoseconds of processor time that a call takes. */
function nanoseconds(calls: number, work: (call: number) => void): number {
  const before = process.threadCpuUsage();
  for (let call = 0; call < calls; call += 1) work(call);
  const { user, system } = process.threadCpuUsage(before);
  return ((user + system) * 1_000) / calls;
}

/** A figure a part, and their sum. The first repetition only warms up. */
export function eventParts(repeat: number): Promise<readonly Figure[]> {
  const taken = new Map<string, number[]>(
    [...parts.map(([name]) => name), 'hash of records', 'all of these'].map((name) => [name, []]),
  );
  for (let repetition = 0; repetition <= repeat; repetition += 1) {
    const times = parts.map(([name, make]) => [name, nanoseconds(hops, make()) / 2] as const);
    times.push(['hash of records', nanoseconds(50, () => sha256Node(records)) / 4_096]);
    times.push(['all of these', times.reduce((sum, [, time]) => sum + time, 0)]);
    if (repetition > 0) for (const [name, time] of times) taken.get(name)!.push(time);
  }
  const common = { name: 'event-parts', unit: 'ns an event', digits: 0 };
  return Promise.resolve([...taken].map(([what, times]) => ({ ...common, what, spread: spreadOf(times) })));
}
