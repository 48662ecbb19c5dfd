import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { deviceFailed } from '../../../../src/kernel/node/tasks.ts';
import { blobBytesIn } from '../../../../src/kernel/storage/blobs.ts';
import type { Compression } from '../../../../src/ml/compression/compression.ts';
import {
  allReduceWakeUs,
  earlyMax,
  idleAllReduce,
  isAllReduceKey,
  stepAllReduce,
  type AllReduceInput,
} from '../../../../src/protocols/swarm/all-reduce/all-reduce.ts';
import { allReduceMessages, type AllReduceMessage } from '../../../../src/protocols/swarm/all-reduce/messages.ts';
import { planOf } from '../../../../src/protocols/swarm/all-reduce/plan.ts';
import { checkProperty } from '../../../../src/testing/check-property.ts';
import {
  altering,
  answerTo,
  beginningOf,
  floats,
  meanAt,
  peer,
  put,
  reducedOf,
  runGroup,
  settingsOf,
  vectorsOf,
  type Ended,
  type Sent,
  type Trial,
} from './group.ts';

const topologies = ['butterfly', 'ring'] as const;
const membersOf = (rates: readonly number[]) =>
  rates.map((bitsPerSecond, place) => ({ node: peer(place), bitsPerSecond }));
const digestsOf = ({ outcomes }: Ended): Set<string> => new Set(outcomes.map((outcome) => reducedOf(outcome).digest));

const silences = fc.record({
  topology: fc.constantFrom(...topologies),
  lostParts: fc.constantFrom('zero', 'local'),
  length: fc.integer({ min: 1, max: 40 }),
  order: fc.nat(1_000_000),
  members: fc.array(
    fc.record({
      weight: fc.integer({ min: 1, max: 500 }),
      rate: fc.constantFrom(1e6, 1e7, 3e7),
      // After how many messages it falls silent.
      words: fc.oneof({ arbitrary: fc.constant(Infinity), weight: 4 }, fc.constant(0), fc.nat(12)),
    }),
    { minLength: 1, maxLength: 7 },
  ),
});

/** Each part of a live reducer is the mean of all live members, and of any that fell silent late enough. */
const costsOnlyItsPart = (step = stepAllReduce) =>
  fc.property(silences, ({ topology, lostParts, length, order, members }) => {
    const spoken = members.map(() => 0);
    const trial: Trial = {
      settings: settingsOf({ topology, lostParts }, length),
      vectors: vectorsOf(members.length, length, order),
      order,
      step,
      seed: order,
      weights: members.map(({ weight }) => weight),
      rates: members.map(({ rate }) => rate),
      network: ({ from, message }) => ((spoken[from]! += 1) > members[from]!.words ? [] : [message]),
    };
    const { outcomes, states, endedUs } = runGroup(trial);
    const plan = planOf(trial.settings, membersOf(trial.rates!), order);
    const live = [...members.keys()].filter((place) => members[place]!.words === Infinity);
    for (const place of live) {
      const { mean, lost, silent, invalid } = reducedOf(outcomes[place]);
      const values = floats(mean);
      expect([invalid, live.filter((other) => lost.includes(other) || silent.includes(peer(other)))]).toEqual([[], []]);
      expect(endedUs[place]).toBeLessThanOrEqual(plan.reducersUs + 300_000);
      for (const [part, { offset, length: size }] of plan.spans.entries()) {
        const counted = states[place]!.sessions[0]!.parts[part]!.result!.contributors;
        if (size > 0 && members[part]!.words === 0) expect(lost).toContain(part);
        if (size > 0 && live.includes(part)) expect(live.filter((other) => !counted.includes(other))).toEqual([]);
        for (let index = offset; index < offset + size; index += 1) {
          const kept = lostParts === 'local' ? trial.vectors[place]![index]! : 0;
          expect(values[index]).toBeCloseTo(lost.includes(part) ? kept : meanAt(trial, counted, index), 5);
        }
      }
    }
  });

describe('all-reduce under silence', () => {
  it('gives the weighted mean, and a silent member costs its part and no more', async () => {
    await fc.assert(costsOnlyItsPart(), { numRuns: 100 });
  });

  const altered =
    (alter: (message: AllReduceMessage) => AllReduceMessage | null): typeof stepAllReduce =>
    (state, input, context) => {
      if (input.type !== 'message') return stepAllReduce(state, input, context);
      const message = alter(input.message);
      return stepAllReduce(state, message === null ? { type: 'wake' } : { ...input, message }, context);
    };
  const planted: Record<string, typeof stepAllReduce> = {
    'weights are ignored': altered((message) => (message.kind === 'PartOffered' ? { ...message, weight: 1 } : message)),
    'the ring does not repair a mean': altered((message) => (message.kind === 'PartRequested' ? null : message)),
    'early messages are dropped': (state, input, context) => stepAllReduce({ ...state, early: [] }, input, context),
    'reducers get no more time than senders': (state, input, context) =>
      stepAllReduce(
        {
          ...state,
          sessions: state.sessions.map((one) => ({ ...one, plan: { ...one.plan, reducersUs: one.plan.sendersUs } })),
        },
        input,
        context,
      ),
  };
  it.each(Object.keys(planted))('finds the planted bug: %s', async (name) => {
    expect((await checkProperty(costsOnlyItsPart(planted[name]), { numRuns: 2_000, endOnFailure: true })).failed).toBe(
      true,
    );
  });

  it('closes the ring round two silent members, so that no live member sends its values directly', () => {
    const network = ({ from, message }: Sent) => (from === 2 || from === 3 ? [] : [message]);
    const { outcomes, sent } = runGroup({
      settings: settingsOf({ topology: 'ring' }, 12),
      vectors: vectorsOf(6, 12, 1),
      network,
    });
    const live = [0, 1, 4, 5];
    for (const place of live) {
      expect(outcomes[place]).toMatchObject({ lost: [2, 3], lostLength: 4, silent: [peer(2), peer(3)], weight: 4 });
    }
    expect(new Set(live.map((place) => reducedOf(outcomes[place]).digest)).size).toBe(1);
    expect(
      sent.filter(
        ({ from, to, message }) => live.includes(from) && live.includes(to) && message.kind === 'PartOffered',
      ),
    ).toEqual([]);
  });

  it('asks the reducer for a result that the ring lost', () => {
    const network = ({ from, message }: Sent) =>
      from === 1 && message.kind === 'PartReduced' && message.relay ? [] : [message];
    const ended = runGroup({ settings: settingsOf({ topology: 'ring' }, 8), vectors: vectorsOf(4, 8, 1), network });
    expect([digestsOf(ended).size, reducedOf(ended.outcomes[2]).lost]).toEqual([1, []]);
  });

  it.each(topologies)('a %s without faults waits for no deadline, and sends the vector 2(n − 1) times', (topology) => {
    const { sent, endedUs, rejects } = runGroup({
      settings: settingsOf({ topology }, 50),
      vectors: vectorsOf(5, 50, 1),
    });
    expect(sent.reduce((sum, { message }) => sum + blobBytesIn(message), 0)).toBe(2 * 4 * 200);
    expect(Math.max(...endedUs)).toBeLessThan(2_000_000);
    expect(rejects).toEqual([]);
    expect(sent.every(({ from, to, message }) => !('values' in message) || to === (from + 1) % 5)).toBe(
      topology === 'ring',
    );
  });
});

describe('the plan', () => {
  const lengths = (topology: string, rates: readonly number[]) =>
    planOf(settingsOf({ topology }, 800), membersOf(rates), 3).spans.map(({ length }) => length);

  it('divides by bandwidth in a butterfly, within bounds, and equally in a ring', () => {
    expect(lengths('butterfly', [1e6, 1e6, 2e6, 4e6])).toEqual([100, 100, 200, 400]);
    expect(lengths('butterfly', [1e6, 1e6, 1e6, 1e6, 1e15])).toEqual([100, 100, 100, 100, 400]);
    expect(lengths('ring', [1e6, 1e6, 2e6, 4e6])).toEqual([200, 200, 200, 200]);
  });

  it('has a member of a ring send the vector twice, less its own part and that of its successor', () => {
    const trial = { settings: settingsOf({ topology: 'ring' }, 10), vectors: vectorsOf(4, 10, 1) };
    const { spans } = planOf(settingsOf({}, 10), membersOf([1, 2, 3, 4]), 0);
    const step: typeof stepAllReduce = (state, input, context) => {
      if (input.type !== 'begin') return stepAllReduce(state, input, context);
      const members = membersOf([1e6, 2e6, 3e6, 4e6]);
      const begun = stepAllReduce(state, { ...input, members }, { ...context, settings: settingsOf({}, 10) });
      return {
        ...begun,
        state: { ...begun.state, sessions: begun.state.sessions.map((one) => ({ ...one, usesRing: true })) },
      };
    };
    const { sent } = runGroup({ ...trial, step });
    const numbers = spans.map((_, place) =>
      sent.reduce((sum, one) => sum + (one.from === place ? blobBytesIn(one.message) / 4 : 0), 0),
    );
    expect([spans.map(({ length }) => length), numbers]).toEqual([
      [1, 2, 3, 4],
      [20 - 1 - 2, 20 - 2 - 3, 20 - 3 - 4, 20 - 4 - 1],
    ]);
  });

  it('moves the part of a member with each round, or with every 16th under error feedback', () => {
    const offsets = (method: Compression | null, rounds: readonly number[]) =>
      rounds.map((round) => planOf(settingsOf({}, 30, method), membersOf([1e6, 1e6, 1e6]), round).spans[0]!.offset);
    expect(offsets(null, [0, 1, 2, 3])).toEqual([0, 20, 10, 0]);
    expect(offsets({ name: 'sign', errorFeedback: true }, [0, 15, 16])).toEqual([0, 0, 20]);
  });

  it('derives deadlines from bytes and bandwidth', () => {
    // Each of two members sends 2 MB, which takes 16 s at 1 Mbit/s.
    const plan = planOf(settingsOf({}, 1_000_000), membersOf([1e6, 1e6]), 0);
    expect(plan).toMatchObject({ sendersUs: 34_000_000, reducersUs: 70_000_000 });
  });
});

const methods: Compression[] = [
  { name: 'top-k', keep: 0.2, errorFeedback: true },
  { name: 'sign', errorFeedback: true },
  { name: 'ternary', errorFeedback: true },
  { name: 'int8', errorFeedback: false },
  { name: 'qsgd', levels: 7, errorFeedback: false },
];

describe('compression', () => {
  it('gives all members the same bits, in any order of arrival', async () => {
    const choices = [
      fc.constantFrom(...topologies),
      fc.constantFrom(null, ...methods),
      fc.nat(1e6),
      fc.nat(1e6),
    ] as const;
    await fc.assert(
      fc.property(...choices, (topology, method, first, second) => {
        const trial = {
          settings: settingsOf({ topology }, 64, method),
          vectors: vectorsOf(4, 64, first),
          weights: [1, 2, 3, 4],
        };
        expect(new Set([first, second].flatMap((order) => [...digestsOf(runGroup({ ...trial, order }))])).size).toBe(1);
      }),
      { numRuns: 30 },
    );
  });

  it.each(topologies)(
    'loses nothing in a %s: results and residuals add up to the means, while the parts shift',
    (topology) => {
      const weights = [1, 2, 3, 4];
      for (const method of methods.filter(({ errorFeedback }) => errorFeedback)) {
        const owed = Array.from({ length: 40 }, () => 0);
        let after: Ended | undefined;
        for (let round = 0; round < 6; round += 1) {
          const trial = { settings: settingsOf({ topology }, 40, method), vectors: vectorsOf(4, 40, round), weights };
          after = runGroup({
            ...trial,
            rates: [1e6, 1e6, (1 + (round % 3)) * 1e6, 1e6],
            seed: 6 * round,
            ...(after && { after }),
          });
          const result = floats(reducedOf(after.outcomes[0]).mean);
          for (const [index, got] of result.entries()) owed[index]! += meanAt(trial, [0, 1, 2, 3], index) - got;
        }
        const residuals = after!.outcomes.map((outcome) => floats(reducedOf(outcome).residual!));
        for (const [index, rest] of owed.entries()) {
          const kept = residuals.reduce(
            (sum, both, place) => sum + (weights[place]! * (both[index]! + both[40 + index]!)) / 10,
            0,
          );
          expect(kept).toBeCloseTo(rest, 4);
        }
      }
    },
  );

  it('keeps the earlier residual of a lost part', () => {
    const trial = { settings: settingsOf({}, 30, methods[0]), vectors: vectorsOf(3, 30, 1) };
    const after = runGroup(trial);
    const { outcomes } = runGroup({ ...trial, after, network: ({ from, message }) => (from === 2 ? [] : [message]) });
    const [before, now] = [after.outcomes[0], outcomes[0]].map((outcome) =>
      floats(reducedOf(outcome).residual!).slice(20, 30),
    );
    for (const [index, error] of before!.entries()) expect(now![index]).toBeCloseTo(error, 6);
  });
});

describe.each(topologies)('bad input in a %s', (topology) => {
  const trial = { settings: settingsOf({ topology }, 8), vectors: vectorsOf(4, 8, 3) };
  const kinds = ['PartOffered', 'PartPassed', 'PartReduced'];

  it.each([
    ['wrongPartLength', 'has 4 bytes, but should have 8', (values: number[]) => values.slice(1)],
    ['unfitPart', 'coordinate 0 is NaN', (values: number[]) => values.with(0, NaN)],
  ] as const)('%s: the sender is named, and the others go on', (reason, words, alter) => {
    const { outcomes } = runGroup({ ...trial, network: altering(1, kinds, alter) });
    expect(reducedOf(outcomes[2]).invalid).toEqual([{ node: peer(1), reason, words: expect.stringContaining(words) }]);
    for (const place of [0, 2, 3]) {
      const { mean, lost, invalid } = reducedOf(outcomes[place]);
      expect([lost, invalid.filter(({ node }) => node !== peer(1))]).toEqual([[1], []]);
      for (const index of [0, 1, 4, 5, 6, 7]) {
        expect(floats(mean)[index]).toBeCloseTo(meanAt(trial, [0, 2, 3], index), 5);
      }
    }
  });

  it('counts a repeated message once', () => {
    const ended = runGroup({ ...trial, network: ({ message }) => [message, message] });
    expect(digestsOf(ended)).toEqual(digestsOf(runGroup(trial)));
    expect(new Set(ended.rejects.map(({ reason }) => reason))).toEqual(new Set(['repeatedPart']));
  });

  it('ends with every live part, for any well-typed messages of one member', async () => {
    const values = fc.constantFrom(null, put([1, 2]), put([1e19, -1e19]), put([Infinity, 0]), put([1]));
    const changes = fc.record(
      {
        part: fc.nat(5),
        values,
        weight: fc.nat(5),
        contributors: fc.array(fc.nat(5), { maxLength: 4 }),
        relay: fc.boolean(),
      },
      { requiredKeys: [] },
    );
    await fc.assert(
      fc.property(fc.array(changes, { minLength: 1, maxLength: 9 }), fc.nat(1e6), (list, order) => {
        let count = 0;
        const network = ({ from, message }: Sent): AllReduceMessage[] => {
          if (from !== 1) return [message];
          const change = Object.entries(list[(count += 1) % list.length]!).filter(([field]) => field in message);
          const forged = { ...message, ...Object.fromEntries(change) };
          return allReduceMessages.some(({ accepts }) => accepts(forged)) ? [forged] : [];
        };
        const { outcomes } = runGroup({ ...trial, order, network });
        for (const place of [0, 2, 3]) {
          const { lost, invalid } = reducedOf(outcomes[place]);
          expect([lost.filter((part) => part !== 1), invalid.filter(({ node }) => node !== peer(1))]).toEqual([[], []]);
        }
      }),
      { numRuns: 30 },
    );
  });
});

describe('one member', () => {
  const trial = { settings: settingsOf({}, 8), vectors: vectorsOf(4, 8, 3) };
  const context = { self: peer(0), settings: trial.settings, nowUs: 0 };
  const offer = (from: number, group: string): AllReduceInput => ({
    type: 'message',
    from: peer(from),
    message: { kind: 'PartOffered', group, part: 0, values: put([1, 2]), weight: 1 },
  });
  const begun = stepAllReduce(idleAllReduce, beginningOf(trial, 0), context);
  const cut = begun.commands.find((command) => command.type === 'compute')!;

  it('refuses a part from outside the group', () => {
    const { state } = stepAllReduce(begun.state, answerTo(cut), context);
    expect(stepAllReduce(state, offer(9, 'g1'), context).commands).toMatchObject([
      { reason: 'notInGroup', data: { from: peer(9) } },
    ]);
  });

  it('keeps early messages within a bound, and a flood displaces no other sender', () => {
    let step = stepAllReduce(idleAllReduce, offer(1, 'g1'), context);
    for (let count = 0; count < 200; count += 1) step = stepAllReduce(step.state, offer(2, `other ${count}`), context);
    expect(step.commands).toMatchObject([{ reason: 'tooManyEarlyParts' }]);
    expect([step.state.early.length, step.state.early[0]!.from]).toEqual([earlyMax.ofSender + 1, peer(1)]);
  });

  it.each([
    ['messages', 2, 5, 110],
    ['bytes', 100, 20, 5],
  ])('keeps an early message when many senders have used up the %s of all', (_, size, senders, each) => {
    const values = put(Array.from({ length: size }, () => 1));
    let state = idleAllReduce;
    for (let count = 0; count < senders * each; count += 1) {
      const message = { kind: 'PartOffered', group: `other ${count}`, part: 0, values, weight: 1 } as const;
      state = stepAllReduce(
        state,
        { type: 'message', from: peer(2 + Math.floor(count / each)), message },
        context,
      ).state;
    }
    const full = state.early.length;
    const message = { kind: 'PartOffered', group: 'g1', part: 0, values, weight: 1 } as const;
    const { early } = stepAllReduce(state, { type: 'message', from: peer(1), message }, context).state;
    expect([early.length, early.at(-1)!.from]).toEqual([full, peer(1)]);
  });

  it('repeats a task three times if the device fails, and then says so', () => {
    const failure = { type: 'computeFailed', key: cut.key, reason: deviceFailed } as const;
    let step = begun;
    for (let count = 0; count < 3; count += 1) {
      expect((step = stepAllReduce(step.state, failure, context)).commands).toEqual([cut]);
    }
    expect(stepAllReduce(step.state, failure, context).outcome).toMatchObject({
      words: 'all-reduce/cut failed: deviceFailed',
    });
    expect(isAllReduceKey(cut.key)).toBe(true);
  });

  it('does nothing more in a group that it has abandoned', () => {
    const { state } = stepAllReduce(begun.state, { type: 'abandon' }, context);
    expect([allReduceWakeUs(state), stepAllReduce(state, answerTo(cut), context).commands]).toEqual([null, []]);
  });

  it.each([
    [{ vectors: trial.vectors.with(0, trial.vectors[0]!.with(0, NaN)) }, 'coordinate 0 is NaN'],
    [{ vectors: trial.vectors.with(0, [1]) }, 'the vector has 4 bytes, but should have 32'],
    [{ weights: [0.5, 1, 1, 1] }, 'the weight is 0.5'],
  ])('says why it cannot take part, and the others go on', (changes, words) => {
    const { outcomes } = runGroup({ ...trial, ...changes });
    expect(outcomes[0]).toMatchObject({ kind: 'refused', words: expect.stringContaining(words) });
    expect(outcomes[1]).toMatchObject({ lost: [0], silent: [peer(0)], weight: 3 });
  });
});

describe('a group too small for its rule', () => {
  const words = { aggregate: 'krum', byzantine: 1 };
  const tooSmall = 'the group is too small for Krum with 1 Byzantine peer among 4 updates: it needs 2 · 1 + 3 = 5';

  it('is refused in the scenario, and when it forms', () => {
    expect(() => settingsOf(words, 8, null, 4)).toThrow(tooSmall);
    expect(() => settingsOf(words, 8, null, 5)).not.toThrow();
    expect(runGroup({ settings: settingsOf(words, 8), vectors: vectorsOf(4, 8, 1) }).outcomes[0]).toMatchObject({
      words: tooSmall,
    });
  });

  it('loses the parts for which silence leaves too few', () => {
    const network = ({ from, message }: Sent) => (from === 4 ? [] : [message]);
    const { outcomes, rejects } = runGroup({ settings: settingsOf(words, 10), vectors: vectorsOf(5, 10, 1), network });
    expect(outcomes[0]).toMatchObject({ lostLength: 10, weight: 0 });
    expect(rejects[0]).toMatchObject({
      reason: 'tooFewParts',
      data: { words: expect.stringContaining('among 4 updates') },
    });
  });

  it('refuses options that cannot work', () => {
    expect(() => settingsOf({ byzantine: 1 }, 8)).toThrow('the mean tolerates no Byzantine peer');
    expect(() => settingsOf({ slack: '0s' }, 8)).toThrow('round trip');
  });
});
