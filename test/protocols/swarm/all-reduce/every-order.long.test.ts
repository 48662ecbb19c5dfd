/**
 * Every order of messages and deadlines in a group of two. A deadline may pass at any moment, so this covers every
 * silence too.
 */
import { describe, expect, it } from 'vitest';
import {
  allReduceWakeUs,
  idleAllReduce,
  stepAllReduce,
  type AllReduceInput,
  type AllReduceState,
} from '../../../../src/protocols/swarm/all-reduce/all-reduce.ts';
import type { AllReduceMessage } from '../../../../src/protocols/swarm/all-reduce/messages.ts';
import type { AllReduceOutcome } from '../../../../src/protocols/swarm/all-reduce/session.ts';
import { answerTo, beginningOf, floats, meanAt, peer, reducedOf, settingsOf, vectorsOf, type Trial } from './group.ts';

/** `inbox` has one queue for each sender, because a connection keeps order. */
type Member = {
  readonly state: AllReduceState;
  readonly nowUs: number;
  readonly outcome: AllReduceOutcome | null;
  readonly inbox: readonly (readonly AllReduceMessage[])[];
};

/** One input of one member, with the tasks that it starts. */
function after(trial: Trial, before: readonly Member[], place: number, first: AllReduceInput): Member[] {
  const members = [...before];
  const inputs = [first];
  for (const input of inputs) {
    const member = members[place]!;
    const context = { self: peer(place), settings: trial.settings, nowUs: member.nowUs };
    const { state, commands, outcome } = stepAllReduce(member.state, input, context);
    if (outcome !== null && member.outcome !== null) throw new Error('a second outcome');
    members[place] = { ...member, state, outcome: outcome ?? member.outcome };
    for (const command of commands) {
      if (command.type === 'compute') inputs.push(answerTo(command));
      if (command.type !== 'send') continue;
      const to = Number(command.to.slice(-2));
      const { inbox } = members[to]!;
      members[to] = {
        ...members[to]!,
        inbox: inbox.with(place, [...inbox[place]!, command.message as AllReduceMessage]),
      };
    }
  }
  return members;
}

function successorsOf(trial: Trial, members: readonly Member[]): Member[][] {
  return members.flatMap((member, place) => {
    const deliveries = member.inbox.flatMap(([message, ...rest], from) => {
      const taken = members.with(place, { ...member, inbox: member.inbox.with(from, rest) });
      return message === undefined ? [] : [after(trial, taken, place, { type: 'message', from: peer(from), message })];
    });
    const nowUs = allReduceWakeUs(member.state);
    if (nowUs === null && member.outcome === null) throw new Error(`${peer(place)} waits without a deadline`);
    if (nowUs !== null && nowUs <= member.nowUs) throw new Error(`${peer(place)} has a deadline in the past`);
    return nowUs === null
      ? deliveries
      : [...deliveries, after(trial, members.with(place, { ...member, nowUs }), place, { type: 'wake' })];
  });
}

/** The order of what a member has seen decides nothing. */
const keyOf = (members: readonly Member[]): string =>
  JSON.stringify(members, (field, value: unknown) => {
    if (field === 'seen' || field === 'offers') {
      return (value as unknown[]).map((item) => JSON.stringify(item)).toSorted();
    }
    return field === 'plan' || field === 'beginning' || field === 'piece' ? undefined : value;
  });

describe('every order', () => {
  it.each([
    ['butterfly', 2, {}],
    ['ring', 2, {}],
    ['butterfly', 2, { aggregate: 'median', crossCheck: true }],
  ] as const)('a %s of %i with %o ends, with the mean of its contributors in each part', (topology, size, words) => {
    const trial = { settings: settingsOf({ topology, ...words }, size), vectors: vectorsOf(size, size, 1) };
    const idle = { state: idleAllReduce, nowUs: 0, outcome: null, inbox: trial.vectors.map(() => []) };
    let start: Member[] = trial.vectors.map(() => idle);
    for (const place of start.keys()) start = after(trial, start, place, beginningOf(trial, place));
    const [open, seen, losses] = [[start], new Set<string>(), new Set<number>()];
    for (let members = open.pop(); members !== undefined; members = open.pop()) {
      const successors = successorsOf(trial, members);
      for (const next of successors) if (seen.size < seen.add(keyOf(next)).size) open.push(next);
      if (successors.length > 0) continue;
      for (const { outcome, state } of members) {
        const { mean, lost } = reducedOf(outcome!);
        losses.add(lost.length);
        for (const [part, { result }] of state.sessions[0]!.parts.entries()) {
          expect(floats(mean)[part]).toBeCloseTo(
            lost.includes(part) ? 0 : meanAt(trial, result!.contributors, part),
            5,
          );
        }
      }
    }
    expect(losses.size).toBe(size);
  });
});
