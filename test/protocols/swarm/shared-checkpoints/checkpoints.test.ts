import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { decode, encode, type ValueMap } from '../../../../src/kernel/codec.ts';
import { deviceFailed } from '../../../../src/kernel/node/tasks.ts';
import { blobBytesIn, type BlobRef } from '../../../../src/kernel/storage/blobs.ts';
import {
  checkpointMessages,
  holdersMax,
  keptMax,
  manifestBytesMax,
  type CheckpointMessage,
  type CheckpointShareGiven,
} from '../../../../src/protocols/swarm/shared-checkpoints/messages.ts';
import { sharedCheckpointsProtocol } from '../../../../src/protocols/swarm/shared-checkpoints/protocol.ts';
import { neededOf, quorumOf, thirdOf } from '../../../../src/protocols/swarm/shared-checkpoints/rules.ts';
import { cutTask, joinTask, type Cut } from '../../../../src/protocols/swarm/shared-checkpoints/tasks.ts';
import { messagesOf } from '../../../../src/testing/message-arbitrary.ts';
import { idOf, Peers, type Command } from './peers.ts';

const upTo = (count: number): number[] => Array.from({ length: count }, (_, index) => index);
const taken = (peers: Peers, step: number) => ({ type: 'taken', step, state: peers.stateAt(step) });
const isA = (command: Command, kind: CheckpointMessage['kind']): boolean =>
  command.type === 'send' && command.message.kind === kind;
const silencing =
  (silent: readonly number[]): Peers['alter'] =>
  (peer, command) =>
    silent.includes(peer) ? null : command;

describe('the thresholds', () => {
  it('leave enough shares, and more vouchers than a third, without any third of any number of holders', () => {
    for (let holders = 1; holders <= holdersMax; holders += 1) {
      expect(quorumOf(holders)).toBeLessThanOrEqual(holders);
      expect(neededOf(holders)).toBeLessThanOrEqual(quorumOf(holders) - Math.floor(holders / 3));
      expect(neededOf(holders)).toBeGreaterThan(holders / 3);
    }
  });

  it('give each of two holders the whole state', () => {
    for (const survivor of [0, 1]) {
      const peers = new Peers(3).keep(1, upTo(3)).keep(2, [0, 1]);
      peers.disks[1 - survivor] = {};
      expect(peers.restart(0).restart(1).fetch(survivor)).toEqual(taken(peers, 2));
    }
  });

  it('let a newcomer take a barely complete checkpoint without each third of up to 8 holders', () => {
    for (let count = 3; count <= 8; count += 1) {
      const peers = new Peers(count + 1).keep(1, upTo(count), upTo(quorumOf(count)));
      expect(peers.states[0]!.held).toMatchObject([{ isComplete: true }]);
      const subsets = upTo(1 << count).map((bits) => upTo(count).filter((index) => (bits >> index) & 1));
      for (const third of subsets.filter(({ length }) => length === thirdOf(count))) {
        peers.alter = silencing(third);
        expect(peers.fetch(count)).toEqual(taken(peers, 1));
      }
    }
  });
});

describe('a holder', () => {
  it('sends one announcement to each other holder, and no blob', () => {
    const { log } = new Peers(8).keep(1, upTo(8)).settle();
    const sent = log.flatMap(({ command }) => (command.type === 'send' ? [command.message] : []));
    expect([sent.length, blobBytesIn(sent)]).toEqual([8 * 7, 0]);
  });

  it('keeps the old share until the quorum of a newer checkpoint has saved, in any order', () => {
    const peers = new Peers(7).keep(1, upTo(7)).keep(2, upTo(7), upTo(4)).settle();
    expect(peers.stepsOf(0)).toEqual([1, 2]);
    peers.keep(2, upTo(7), [6]);
    expect([0, 5, 6].map((peer) => peers.stepsOf(peer))).toEqual([[2], [1], [2]]);
  });

  it('makes a checkpoint every so many steps, and whenever its group changes', () => {
    const peers = new Peers(7, { every: 10 }).keep(1, [0, 1, 2, 3]).keep(2, [3, 2, 1, 0]);
    expect(peers.stepsOf(0)).toEqual([1]);
    peers.keep(3, [2, 3, 4, 5]).keep(4, [2, 3, 4, 5]).alter = silencing([0, 1, 2]);
    expect(peers.fetch(6)).toEqual(taken(peers, 3));
    expect(peers.keep(10, [3, 4, 5]).keep(20, [3, 4, 5]).stepsOf(3)).toEqual([20]);
  });

  it('takes part in the checkpoint that its return causes', () => {
    const peers = new Peers(3, { every: 10 }).keep(1, upTo(3)).keep(2, [0, 1]).keep(3, upTo(3));
    expect(upTo(3).map((peer) => peers.stepsOf(peer))).toEqual([[3], [3], [3]]);
  });

  it('gives one peer only a few shares between two ticks, and still serves the others', () => {
    const peers = new Peers(4).keep(1, upTo(3));
    const message = { kind: 'CheckpointShareWanted', id: peers.states[0]!.held[0]!.id } as const;
    const ask = (from: number, times: number) =>
      peers.give(
        upTo(times).map(() => 0),
        { type: 'message', from: idOf(from), message },
      );
    expect([ask(1, 20).sent('CheckpointShareGiven'), peers.refusals.length]).toEqual([4, 16]);
    expect(ask(3, 1).sent('CheckpointShareGiven')).toBe(5);
    peers.settle();
    expect(ask(1, 1).sent('CheckpointShareGiven')).toBe(6);
  });

  it('asks for announcements that were lost', () => {
    const peers = new Peers(4);
    peers.alter = (_, command) => (isA(command, 'CheckpointShareSaved') ? null : command);
    peers.keep(1, upTo(4)).alter = silencing([]);
    expect(peers.settle().states.map(({ held }) => held[0]!.isComplete)).toEqual([true, true, true, true]);
  });

  it('does not count a peer with another state, or one that is no holder', () => {
    const peers = new Peers(5).keep(1, upTo(4), [0, 1]);
    peers.give([2, 3], { type: 'keep', step: 1, state: peers.stateAt(9), holders: upTo(4).map(idOf) });
    const { id } = peers.states[0]!.held[0]!;
    peers.give([0], { type: 'message', from: idOf(4), message: { kind: 'CheckpointShareSaved', id, asks: false } });
    expect(peers.settle().states[0]!.held).toMatchObject([{ isComplete: false, confirmed: [idOf(1)] }]);
  });

  it('keeps a bounded number of shares, and the complete one among them', () => {
    const peers = new Peers(4).keep(1, upTo(4));
    for (let step = 2; step < 20; step += 1) peers.keep(step, upTo(4), [0]);
    expect(peers.stepsOf(0)).toEqual([1, 17, 18, 19]);
  });

  it('cuts only the newest of the states that came during a cut', () => {
    const peers = new Peers(1);
    const held: Command[] = [];
    peers.alter = (_, command) => (held.push(command), null);
    peers.keep(1, [0]).keep(2, [0]).keep(3, [0]).alter = silencing([]);
    peers.carry(0, held[0]!);
    expect(
      peers.give([0], { type: 'tick' }).log.flatMap(({ command }) => (command.type === 'compute' ? [command.key] : [])),
    ).toEqual(['step 1', 'step 3']);
  });

  it('announces nothing if its disk is full or its state too large', () => {
    const peers = new Peers(2);
    peers.alter = (_, command) => (command.type === 'save' ? null : command);
    const { id } = peers.keep(1, upTo(2), [0]).states[0]!.held[0]!;
    peers.give([0], { type: 'saveFailed', key: `shared-checkpoint/${id}`, ticket: id, reason: 'diskFull' });
    peers
      .give([0], { type: 'keep', step: 2, state: 'x'.repeat(manifestBytesMax), holders: [idOf(0), idOf(1)] })
      .settle();
    expect([peers.sent('CheckpointShareSaved'), peers.states[0]!.held]).toEqual([0, []]);
    expect(peers.refusals).toEqual([
      'shareNotSaved: the share of step 1 was not saved: diskFull',
      expect.stringContaining('step 2 gets no share from this peer: a state may'),
    ]);
  });

  it('confirms a share whose save ended during a crash, and observes it for the invariants', () => {
    const peers = new Peers(2);
    peers.alter = (peer, command) =>
      peer === 1 && command.type !== 'save' && command.type !== 'compute' ? null : command;
    peers.keep(1, upTo(2)).alter = silencing([]);
    expect(peers.restart(1).settle().states[0]!.held).toMatchObject([{ isComplete: true }]);
    expect(peers.log).toContainEqual({ peer: 1, command: expect.objectContaining({ kind: 'checkpoint-share-saved' }) });
  });

  it('finishes a drop after a restart, removes a damaged record, and leaves one of a later version', () => {
    const peers = new Peers(2).keep(1, upTo(2));
    const before = { ...peers.disks[0] };
    peers.keep(2, upTo(2)).disks[0] = { ...before, ...peers.disks[0], 'shared-checkpoint/later': { version: 2 } };
    expect(peers.restart(0, ['shared-checkpoint/torn']).stepsOf(0)).toEqual([2]);
    expect(peers.disks[0]).toHaveProperty(['shared-checkpoint/later']);
    expect(peers.refusals).toEqual([
      expect.stringContaining('later is not of version 1'),
      expect.stringContaining('torn is damaged'),
    ]);
  });
});

describe('a peer that fetches', () => {
  it('asks for no more shares than it needs, and waits for no timer', () => {
    const peers = new Peers(9).keep(1, upTo(8)).give([8], { type: 'fetch', stepMin: 0 });
    expect([peers.fetched.get(8), peers.sent('CheckpointShareGiven')]).toEqual([taken(peers, 1), 4]);
  });

  it('finds none before the first checkpoint is complete, and none that is too old', () => {
    const peers = new Peers(5).keep(1, upTo(4), [0]);
    expect([peers.fetch(4), peers.keep(2, upTo(4)).fetch(4, 3)]).toEqual([{ type: 'none' }, { type: 'none' }]);
  });

  it('gets the shares that were offered, although the holders have gone on', () => {
    const peers = new Peers(5).keep(1, upTo(4));
    const held: Command[] = [];
    peers.alter = (_, command) => (isA(command, 'CheckpointShareWanted') ? (held.push(command), null) : command);
    peers.give([4], { type: 'fetch', stepMin: 0 }).keep(2, upTo(4)).keep(3, upTo(4));
    for (const command of held) peers.carry(4, command);
    expect([peers.give([0], { type: 'tick' }).fetched.get(4), peers.stepsOf(0)]).toEqual([taken(peers, 1), [3]]);
    expect(peers.settle().states[0]!.lent).toEqual([]);
  });

  const flipped = (peers: Peers, ref: BlobRef): BlobRef =>
    peers.blobs.put(peers.blobs.get(ref).map((byte, at) => (at === 5 ? ~byte : byte)));
  const falsehoods: [string, (peers: Peers, given: CheckpointShareGiven) => CheckpointMessage][] = [
    [
      'forgedShare: checkpoint of step 1: the share of swarm-peer-00 is not the one in the manifest',
      (peers, given) => ({ ...given, share: flipped(peers, given.share) }),
    ],
    [
      'wrongShareLength: checkpoint of step 1: the share of swarm-peer-00 has 9 bytes instead of 192',
      (peers, given) => ({ ...given, share: peers.blobs.put(peers.blobs.get(given.share).slice(0, 9)) }),
    ],
    [
      'forgedManifest: checkpoint of step 1: swarm-peer-00 gave another manifest than the one that the holders vouch for',
      (peers, given) => ({ ...given, manifest: flipped(peers, given.manifest) }),
    ],
  ];
  it.each(falsehoods)('says %s, and asks another holder', (words, falsify) => {
    const peers = new Peers(5).keep(1, upTo(4));
    peers.alter = (peer, command) =>
      peer === 0 && command.type === 'send' && isA(command, 'CheckpointShareGiven')
        ? { ...command, message: falsify(peers, command.message as CheckpointShareGiven) }
        : command;
    expect([peers.fetch(4), peers.refusals, peers.sent('CheckpointShareGiven')]).toEqual([taken(peers, 1), [words], 3]);
  });

  it('does not believe a single peer, unless it is told to', () => {
    const words = expect.stringContaining('2 peers must vouch for it, not 1 (shared-checkpoints.vouchers)');
    expect(new Peers(2).keep(1, [0]).fetch(1)).toEqual({ type: 'lost', step: 1, words });
    expect(new Peers(2, { vouchers: 1 }).keep(1, [0]).fetch(1)).toMatchObject({ type: 'taken' });
  });

  it('does not believe a third of the peers, although they answer first', () => {
    const peers = new Peers(9).keep(1, upTo(8)).keep(50, [0, 1, 2]);
    peers.alter = silencing([3, 4, 5]);
    expect(peers.give([8], { type: 'fetch', stepMin: 0 }).fetched.size).toBe(0);
    peers.alter = silencing([]);
    expect(peers.settle().fetched.get(8)).toEqual(taken(peers, 1));
  });

  it('refuses the claim of a third that all others deny, but waits if some are away', () => {
    const peers = new Peers(6).keep(50, [0, 1]);
    expect([peers.fetch(5), peers.refusals]).toEqual([
      { type: 'none' },
      [expect.stringContaining('unvouchedCheckpoint: two thirds of')],
    ]);
    peers.alter = silencing([1, 2]);
    expect(peers.fetch(5)).toMatchObject({ type: 'lost', step: 50 });
  });

  it('believes a few holders in the end, if all other peers stay away', () => {
    const peers = new Peers(20).keep(1, upTo(4));
    peers.alter = silencing(upTo(20).slice(5));
    expect(peers.fetch(4)).toEqual(taken(peers, 1));
  });

  it('gives up after its attempts if the holders offer shares and give none', () => {
    const peers = new Peers(5).keep(1, upTo(4));
    peers.alter = (peer, command) => (peer > 0 && isA(command, 'CheckpointShareGiven') ? null : command);
    const words = expect.stringContaining('2 of its 4 shares, and 1 came intact and in time');
    expect(peers.fetch(4)).toEqual({ type: 'lost', step: 1, words });
    expect([peers.sent('CheckpointsWanted'), peers.sent('CheckpointShareGiven')]).toEqual([3 * 4, 1]);
  });

  it('takes a complete checkpoint although any third withhold their shares, however far the newer ones have come', async () => {
    const cases = fc.integer({ min: 3, max: 10 }).chain((count) =>
      fc.record({
        count: fc.constant(count),
        third: fc.shuffledSubarray(upTo(count), { minLength: thirdOf(count), maxLength: thirdOf(count) }),
        savers: fc.array(fc.shuffledSubarray(upTo(count), { minLength: neededOf(count), maxLength: neededOf(count) }), {
          maxLength: 6,
        }),
        saysGone: fc.boolean(),
      }),
    );
    await fc.assert(
      fc.property(cases, ({ count, third, savers, saysGone }) => {
        const peers = new Peers(count + 1, { keep: 8, attempts: 2, vouchers: neededOf(count) }).keep(1, upTo(count));
        savers.forEach((active, index) => peers.keep(2 + index, upTo(count), active));
        peers.alter = (peer, command) => {
          if (!third.includes(peer) || command.type !== 'send' || !isA(command, 'CheckpointShareGiven')) return command;
          return saysGone
            ? { ...command, message: { kind: 'CheckpointShareGone', id: (command.message as CheckpointShareGiven).id } }
            : null;
        };
        expect(peers.fetch(count)).toEqual(
          taken(peers, 2 + savers.findLastIndex((active) => active.every((one) => !third.includes(one)))),
        );
      }),
      { numRuns: 30 },
    );
  });

  it.each<[string, number, (peers: Peers) => unknown]>([
    ['too few peers know the checkpoint of step 50', 5, (peers) => peers.keep(50, [0, 1])],
    ['the checkpoint of step 50 is incomplete', 5, (peers) => peers.keep(50, upTo(6), [0])],
    ['its own records of a checkpoint are unreadable', 5, (peers) => peers.restart(5, ['shared-checkpoint/torn'])],
    [
      'its own records of a checkpoint are unreadable',
      5,
      (peers) => {
        peers.disks[5] = { 'shared-checkpoint/later': { version: 2 } };
        peers.restart(5);
      },
    ],
    [
      'goes back to step 2: it could not recover the complete checkpoint of step 50',
      0,
      (peers) => {
        peers.keep(50, [0, 1, 2]).disks[1] = {};
        peers.disks[2] = {};
        peers.restart(1).restart(2).keep(2, [3, 4, 5]);
      },
    ],
  ])('says that it gives up a training: %s', (words, peer, prepare) => {
    const peers = new Peers(6);
    const givenUp = () =>
      peers.log.flatMap(({ command }) =>
        command.type === 'record' && command.kind === 'checkpoint-given-up' ? [command.data['words']] : [],
      );
    expect([peers.fetch(peer), givenUp()]).toEqual([{ type: 'none' }, []]);
    prepare(peers);
    peers.fetch(peer);
    expect(givenUp()).toEqual([expect.stringContaining(words)]);
  });

  it('joins again if its device failed, and takes an older checkpoint if the shares give no state', () => {
    for (const [reason, step] of [
      [deviceFailed, 2],
      ['its shares hold no state', 1],
    ] as const) {
      const peers = new Peers(5).keep(1, upTo(4)).keep(2, upTo(4), [0, 1]);
      peers.alter = (_, command) => (command.type === 'compute' ? null : command);
      peers.give([4], { type: 'fetch', stepMin: 0 }).alter = silencing([]);
      peers.give([4], { type: 'computeFailed', task: joinTask.name, key: 'step 2', reason });
      expect(peers.fetched.get(4)).toEqual(taken(peers, step));
    }
  });

  it('takes the true state in bounded memory, while one peer sends arbitrary messages', async () => {
    const hostile = fc.array(fc.tuple(fc.nat(4), messagesOf(sharedCheckpointsProtocol(() => 200)), fc.boolean()), {
      maxLength: 30,
    });
    await fc.assert(
      fc.property(hostile, (messages) => {
        const peers = new Peers(6).keep(1, upTo(4));
        const { id, manifest } = peers.states[0]!.held[0]!;
        peers.alter = silencing([0, 1, 2, 3, 5]);
        peers.give([4], { type: 'fetch', stepMin: 0 });
        for (const [to, drawn, knowsId] of messages) {
          const message = { ...drawn, ...(knowsId ? { id, manifest, request: 1 } : {}) } as CheckpointMessage;
          peers.give([to], { type: 'message', from: idOf(5), message });
        }
        for (const { early, lent } of peers.states) {
          expect(Object.values(early).flat().length + lent.length).toBeLessThanOrEqual(keptMax);
        }
        peers.alter = silencing([5]);
        expect(peers.settle().fetched.get(4)).toEqual(taken(peers, 1));
      }),
      { numRuns: 30 },
    );
  });

  it('refuses a node that is not a peer', () => {
    const peers = new Peers(2).give([0], {
      type: 'message',
      from: 'worker-00',
      message: { kind: 'CheckpointsWanted', request: 1 },
    });
    expect(peers.refusals).toEqual(['notAPeer: worker-00 sent a CheckpointsWanted, and is not a peer']);
  });
});

describe('the tasks', () => {
  const peers = new Peers(1);
  const holders = upTo(4).map(idOf);
  const { manifest, shares } = cutTask.run({ step: 1, state: peers.stateAt(1), holders }, peers.context) as Cut;
  const input = {
    step: 1,
    holders: 4,
    manifest,
    shares: [2, 3].map((index) => ({ from: idOf(index), share: shares[index]! })),
  };
  const changed = (fields: ValueMap) =>
    peers.blobs.put(encode({ ...(decode(peers.blobs.get(manifest)) as ValueMap), ...fields }));

  it.each([
    ['its manifest is damaged, or not of version 1', peers.blobs.put(peers.blobs.get(manifest).slice(0, -1))],
    ['its manifest is damaged, or not of version 1', changed({ version: 2 })],
    ['its manifest has step 7 and 4 holders, unlike the offers', changed({ step: 7 })],
    ['its shares do not give the state that its manifest names', changed({ digest: '0'.repeat(64) })],
    ['its shares hold no state', changed({ headBytes: 3 })],
  ])('refuse a checkpoint because %s', (words, forged) => {
    expect(() => joinTask.run({ ...input, manifest: forged }, peers.context)).toThrow(words);
  });

  it('refuse the share of a peer that the manifest does not list', () => {
    const joined = joinTask.run({ ...input, shares: [{ from: idOf(9), share: shares[0]! }] }, peers.context);
    expect(joined).toMatchObject({ refused: [{ reason: 'notAHolder' }] });
  });

  it('make a manifest of the most holders that a live node still fetches', () => {
    const longest = upTo(holdersMax).map((index) => `${'p'.repeat(41)}-${100_000 + index}`);
    const cut = cutTask.run({ step: Number.MAX_SAFE_INTEGER, state: null, holders: longest }, peers.context) as Cut;
    const { largestBlob } = checkpointMessages(() => 0).find(({ kind }) => kind === 'CheckpointShareGiven')!;
    expect(cut.manifest.bytes).toBeLessThanOrEqual(largestBlob!({}));
  });
});
