/** What local and carried links add to the contract of transports. */
import { describe, expect, it } from 'vitest';
import { withinTraining } from '../../../../src/apps/learning/trainings/training-fence.ts';
import type { Value } from '../../../../src/kernel/codec.ts';
import { equalBytes, toHex } from '../../../../src/kernel/encoding/bytes.ts';
import { figures, LiveMembers } from '../../../support/carriage/live-members.ts';
import type { LiveNode } from '../../../support/live/live-nodes.ts';
import { saidTo } from '../../../support/live/transport-contract.ts';

const upTo = (count: number): number[] => Array.from({ length: count }, (_, index) => index);
const hasHeard = (node: LiveNode, start: string): Promise<void> =>
  node.until(() => node.happened.some((one) => one.startsWith(start)));

describe.each(['local', 'carried'] as const)('a %s link', (way) => {
  it('brings the blobs of a frame, and no others', async () => {
    const [a, b] = (await new LiveMembers(way, 2).startAll()) as [LiveNode, LiveNode];
    const named = a.blobs.put(new Uint8Array(100_000).map((_, index) => index * 7));
    const other = a.blobs.put(Uint8Array.of(1));
    const fetched = Promise.withResolvers<PromiseSettledResult<void>[]>();
    b.taking = () =>
      Promise.allSettled([named, other].map((ref) => b.transport.fetch(a.id, [ref]))).then(fetched.resolve);
    a.send(b.id, named);
    expect((await fetched.promise).map(({ status }) => status)).toEqual(['fulfilled', 'rejected']);
    expect([equalBytes(b.blobs.get(named), a.blobs.get(named)), b.blobs.has(other)]).toEqual([true, false]);
  });

  it('passes no frame before the settings of its sender are accepted', async () => {
    const members = new LiveMembers(way, 2);
    const [heard, verdict] = [Promise.withResolvers<Value | undefined>(), Promise.withResolvers<boolean>()];
    const accepts = (_: string, settings: Value | undefined): Promise<boolean> => {
      heard.resolve(settings);
      return verdict.promise;
    };
    const a = await members.start(0, { settings: { own: () => 'of a', accepts: async () => true } });
    const b = await members.start(1, { settings: { own: () => 'of b', accepts } });
    a.send(b.id, 'hello');
    expect([await heard.promise, b.arrived]).toEqual(['of a', []]);
    verdict.resolve(true);
    await b.until(() => b.arrived.length === 1);
  });

  it('keeps the frames of one training out of another, and ends', async () => {
    const members = new LiveMembers(way, 2);
    const a = await members.start(0, { settings: withinTraining('first', undefined) });
    const b = await members.start(1, { settings: withinTraining('second', undefined) });
    a.send(b.id, 'hello');
    await hasHeard(a, `down ${b.id} reset`);
    expect(b.arrived).toEqual([]);
  });

  it('tells both ends of another version, and passes the other protocols', async () => {
    const members = new LiveMembers(way, 2);
    const protocols = [
      { name: 'echo', version: 2 },
      { name: 'other', version: 2 },
    ];
    const [a, b] = [await members.start(0), await members.start(1, { protocols })];
    a.send(b.id, 'understood', 'other');
    await Promise.all([a.until(() => a.logged.length > 0), b.until(() => b.arrived.length > 0)]);
    a.send(b.id, 'not understood');
    await Promise.all([hasHeard(a, `down ${b.id} version`), hasHeard(b, 'down')]);
    expect([...a.logged, ...b.logged].map((line) => line.split(': ')[1])).toEqual([
      'upgrade this node',
      `upgrade ${a.id}`,
    ]);
    expect([saidTo(b), saidTo(b, 'other')]).toEqual([[], ['understood']]);
  });
});

it('keeps the frames for a member that starts later, which also answers questions', async () => {
  const members = new LiveMembers('local', 2);
  const a = await members.start(0, { limits: { dialTimeoutMs: 600_000 } });
  for (const index of upTo(3)) a.send('peer-01', index);
  const b = await members.start(1, { answers: { echo: (peer, question) => [peer, question] } });
  await b.until(() => b.arrived.length === 3);
  expect([saidTo(b), b.happened]).toEqual([upTo(3), [`up ${a.id}`]]);
  expect(await a.transport.ask!(b.id, 'echo', 7)).toEqual([a.id, 7]);
  await expect(a.transport.ask!(b.id, 'other', 7)).rejects.toThrow('peer-01 does not answer the question other');
});

it('tells a member at once that another was killed', async () => {
  const [a, b] = (await new LiveMembers('local', 2).startAll()) as [LiveNode, LiveNode];
  a.send(b.id, 'last');
  await a.transport.abort();
  await hasHeard(b, 'down');
  expect([saidTo(b), b.happened]).toEqual([['last'], [`up ${a.id}`, `down ${a.id} reset`]]);
});

describe('a carried link', () => {
  it('counts lost, repeated, forged and malformed pieces, and loses no frame', async () => {
    const members = new LiveMembers('carried', 2);
    let full = 0;
    members.onTheWay = (content) => {
      const forged = content.with(content.length - 1, content.at(-1)! ^ 1);
      const mishaps = [[], [content, content], [forged, content], [Uint8Array.of(1), content]];
      return (content.length > 10_000 && mishaps[full++]) || [content];
    };
    const [a, b] = (await members.startAll()) as [LiveNode, LiveNode];
    const texts = upTo(10).map((index) => `${index}`.padEnd(20_000));
    for (const text of texts) a.send(b.id, text);
    await b.until(() => b.arrived.length === 10);
    expect(saidTo(b)).toEqual(texts);
    const kinds = ['carrier-01 pieceMalformed', 'peer-00 pieceLost', 'peer-01 pieceForged', 'peer-01 pieceRepeated'];
    expect(members.mishaps).toEqual(expect.arrayContaining(kinds));
    expect(members.mishaps.filter((one) => /Forged|Malformed/u.test(one))).toHaveLength(2);
  });

  it('refuses a blob that does not match its name', async () => {
    const [a, b] = (await new LiveMembers('carried', 2).startAll()) as [LiveNode, LiveNode];
    const ref = { blob: 'ab'.repeat(32), bytes: 3 };
    a.blobs.putHashed(ref, Uint8Array.of(1, 2, 3));
    const fetched = Promise.withResolvers<void>();
    b.taking = () => b.transport.fetch(a.id, [ref]).then(fetched.resolve, fetched.reject);
    a.send(b.id, ref);
    await expect(fetched.promise).rejects.toThrow('did not arrive');
    expect(b.blobs.has(ref)).toBe(false);
  });

  it('leaves pieces with the carrier while its node takes no frames', async () => {
    const members = new LiveMembers('carried', 2);
    const [a, b] = [await members.start(0), await members.start(1, { limits: { sendQueueFramesMax: 5 } })];
    const taken = Promise.withResolvers<void>();
    b.taking = () => taken.promise;
    for (const index of upTo(200)) a.send(b.id, `${index}`.padEnd(10_000));
    await b.until(() => b.arrived.length > 0);
    // The sender repeats a piece when its window stands still, and the copy waits too.
    const waiting = members.waiting.get('carrier-01')!;
    await a.until(() => new Set(waiting.map((piece) => toHex(piece.subarray(-64)))).size < waiting.length);
    expect(b.arrived).toHaveLength(1);
    taken.resolve();
    await b.until(() => b.arrived.length === 200);
  });

  it('tells the node whose clock is behind', async () => {
    const members = new LiveMembers('carried', 2);
    const compared = [Promise.withResolvers<number>(), Promise.withResolvers<number>()];
    const clockOf = (index: number, ms: number) => ({
      wallClock: { now: () => ms, compared: (_: string, aheadMs: number) => compared[index]!.resolve(aheadMs) },
    });
    const [a, b] = [await members.start(0, clockOf(0, 1_000)), await members.start(1, clockOf(1, 61_000))];
    a.send(b.id, 'hello');
    expect(await Promise.all(compared.map(({ promise }) => promise))).toEqual([60_000, 0]);
  });

  // The dial and the greeting may each have taken the whole time-out of the carrier.
  it.each([
    [1.5, 0],
    [2, 0],
    [2.5, -0.5],
    [6, -4],
  ])('takes a greeting that seems %d time-outs old for a clock that is off by %d', async (age, offset) => {
    const timeoutMs = figures.patienceUs / 1_000;
    const members = new LiveMembers('carried', 2);
    const compared = Promise.withResolvers<[string, number]>();
    const a = await members.start(0, { wallClock: { now: () => 1_000, compared: () => {} } });
    const b = await members.start(1, {
      wallClock: { now: () => 1_000 + age * timeoutMs, compared: (peer, aheadMs) => compared.resolve([peer, aheadMs]) },
    });
    a.send(b.id, 'hello');
    expect(await compared.promise).toEqual([a.id, offset * timeoutMs]);
  });

  it('keeps its carrier up until a passenger that stops with it has sent all', async () => {
    const members = new LiveMembers('carried', 2);
    const [a, b] = (await members.startAll()) as [LiveNode, LiveNode];
    for (const index of upTo(50)) a.send(b.id, `${index}`.padEnd(10_000));
    const stop = async ({ transport }: LiveNode): Promise<void> => {
      await transport.windDown!();
      await transport.close();
    };
    await Promise.all([stop(members.carriers.get('carrier-00')!), stop(a)]);
    await hasHeard(b, `down ${a.id} closed`);
    expect(b.arrived).toHaveLength(50);
  });

  it('lets both stop although the peer never answers', async () => {
    const members = new LiveMembers('carried', 2);
    const a = await members.start(0, { limits: { closeTimeoutMs: 10 } });
    a.send('peer-01', 'hello');
    await expect(a.transport.close()).resolves.toBeUndefined();
    expect(a.happened).toEqual([]);
  });

  it('tells a sender that its peer was killed, once that is back', async () => {
    const members = new LiveMembers('carried', 2);
    const [a, b] = (await members.startAll()) as [LiveNode, LiveNode];
    a.send(b.id, 'first');
    await b.until(() => b.arrived.length === 1);
    await b.transport.abort();
    const again = await members.start(1);
    a.send(b.id, 'lost');
    await hasHeard(a, `down ${b.id} reset`);
    a.send(b.id, 'heard');
    await again.until(() => again.arrived.length === 1);
    expect(saidTo(again)).toEqual(['heard']);
  });
});
