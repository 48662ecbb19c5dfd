import { describe, expect, it } from 'vitest';
import { encode } from '../../../../src/kernel/codec.ts';
import { limits } from '../../../../src/kernel/limits.ts';
import {
  accept,
  convict,
  costFactorOfServer,
  discard,
  see,
  sharesMax,
} from '../../../../src/protocols/inference/receipts/dues.ts';
import {
  admit,
  charge,
  debtorsMax,
  hasCredit,
  receiptsHeldMax,
  stepAgeMax,
  stepsOwedMax,
  unpaidPositions,
} from '../../../../src/protocols/inference/receipts/earnings.ts';
import { clientStatus, serverStatus } from '../../../../src/protocols/inference/receipts/operations.ts';
import { digestOf, nameOf, type Receipt } from '../../../../src/protocols/inference/receipts/receipt.ts';
import { forgetServer, points, rate, reputationsMax } from '../../../../src/protocols/inference/receipts/reputation.ts';
import { client, Pair, request, second, server, workAt } from './pair.ts';

const other = digestOf('other');
const flipped = (signature: Uint8Array): Uint8Array => signature.map((byte, index) => (index === 5 ? byte ^ 1 : byte));

it('a share gets cumulative receipts under one serial number, the last one at its end', () => {
  const pair = new Pair();
  pair.work(3);
  expect(pair.wire).toEqual([]);
  for (const more of [1, 5, 2]) {
    pair.work(more);
    pair.flush();
  }
  pair.end();
  pair.flush();
  expect(pair.of('receipt-countersigned').map(({ serial, units }) => [serial, units])).toEqual([
    [1, 12],
    [1, 27],
    [1, 33],
  ]);
  expect(serverStatus(pair.earnings)).toMatchObject({
    units: 33,
    clients: [{ client, unpaidPositions: 0 }],
    receipts: [{ first: 0, end: 11, positions: 11, amount: 330, state: 'kept' }],
  });
  expect(clientStatus(pair.dues).servers).toEqual([
    { server, score: 30, units: 33, unsignedPositions: 0, standing: 'used' },
  ]);
  expect([pair.dues.shares, pair.of('request-receipted')]).toEqual([[], [{ request }]]);
  expect(costFactorOfServer(pair.dues, server)).toBeLessThan(costFactorOfServer(pair.dues, 'layer-server-01'));
});

it('the largest receipt fits into a record', () => {
  const pair = new Pair({ keys: {} });
  pair.work(4, 's'.repeat(64));
  pair.flush();
  const [large, node] = [Number.MAX_SAFE_INTEGER, `${'n'.repeat(41)}-000000`];
  const { receipt, ...stored } = pair.disks[server]!['receipt-1'] as { receipt: Receipt };
  const numbers = Object.fromEntries(
    Object.entries(receipt)
      .filter(([, value]) => typeof value === 'number')
      .map(([key]) => [key, large]),
  );
  const record = { ...stored, settled: large, receipt: { ...receipt, ...numbers, client: node, server: node } };
  expect(encode(record).length).toBeLessThan(limits.inlineValueBytesMax);
});

describe.each([
  ['the roster', null],
  ['accounts', {}],
])('with the keys of %s', (_, keys) => {
  it.each<[string, Partial<Receipt>]>([
    ['inflatedReceipt', { units: 13 }],
    ['inflatedReceipt', { positions: 5 }],
    ['inflatedReceipt', { amount: 121 }],
    ['otherModel', { model: other }],
    ['otherClient', { client: 'inference-client-01' }],
    ['otherServer', { server: 'layer-server-01' }],
    ['otherShare', { to: 5 }],
    ['otherWork', { outputs: other }],
    ['otherWork', { inputs: other }],
    ['forgedSignature', { serial: 2 }],
  ])('a client refuses as %s a receipt with %o', (reason, changes) => {
    const pair = new Pair({ keys });
    pair.work(4);
    const signed = pair.intercept('ReceiptSigned');
    pair.deliver({ ...signed, receipt: { ...signed.receipt, ...changes } });
    expect([pair.rejected, pair.wire, pair.dues.reputations[server]?.score]).toEqual([
      [reason],
      [],
      points.falseReceipt,
    ]);
  });

  it('a server refuses countersignatures that are forged, foreign or replayed', () => {
    const pair = new Pair({ keys });
    pair.work(4);
    const good = pair.intercept('ReceiptCountersigned');
    const changed = (changes: Partial<Receipt>) => ({ ...good, receipt: { ...good.receipt, ...changes } });
    pair.deliver(good, 'inference-client-01');
    for (const bad of [
      changed({ model: other }),
      changed({ server: 'layer-server-01' }),
      changed({ amount: 1 }),
      { ...good, countersignature: good.signature },
      { ...good, countersignature: flipped(good.countersignature) },
      { ...good, signature: flipped(good.signature) },
    ]) {
      pair.deliver(bad);
    }
    expect(pair.rejected.splice(0)).toEqual([
      'otherClient',
      'otherModel',
      'otherServer',
      ...Array<string>(4).fill('forgedSignature'),
    ]);
    expect([pair.earnings.held, unpaidPositions(pair.earnings, client)]).toEqual([[], 4]);
    pair.deliver(good);
    pair.work(4);
    pair.flush();
    pair.deliver(good);
    expect([pair.rejected, pair.earnings.totals.units]).toEqual([['replayedReceipt'], 24]);
  });
});

it('a client countersigns a step once, whether the server repeats its answer or bills it again', () => {
  const pair = new Pair();
  pair.work(4);
  const first = pair.intercept('ReceiptSigned');
  pair.deliver(first);
  pair.deliver(first);
  pair.work(4);
  const next = pair.intercept('ReceiptSigned');
  pair.deliver({ ...first, ask: next.ask });
  expect([pair.rejected, pair.of('receipt-countersigned').length]).toEqual([['replayedReceipt', 'otherWork'], 1]);
});

it('a step that is computed again with the same input, after a rollback before it, gets its own receipt', () => {
  const pair = new Pair();
  pair.compute(1);
  pair.onClient((turn) => discard(turn, request, () => true));
  const again = { ...workAt(0), output: other };
  pair.onServer((turn) => charge(turn, client, again));
  pair.onClient((turn) => see(turn, server, request, again));
  pair.work(3);
  pair.flush();
  expect([pair.rejected, pair.earnings.totals.units]).toEqual([[], 12]);
});

it('a client cannot clear its debt with two receipts that extend the same one', () => {
  const pair = new Pair();
  pair.work(4);
  pair.flush();
  const before = pair.dues;
  pair.compute(12);
  const offers = [
    [4, 8],
    [8, 16],
  ].map(([low, high]) => {
    pair.dues = before;
    pair.onClient((turn) => {
      for (let first = low!; first < high!; first += 1) see(turn, server, request, workAt(first));
      accept(turn, request, () => true);
    });
    return pair.intercept('ReceiptCountersigned');
  });
  for (const offer of offers) pair.deliver(offer);
  expect(pair.earnings.held[0]!.receipt.positions + unpaidPositions(pair.earnings, client)).toBeGreaterThanOrEqual(16);
});

it('a server confirms a receipt only from its disk, and takes it after a restart', () => {
  const pair = new Pair();
  pair.work(4);
  pair.isDiskFull = true;
  const countersigned = pair.intercept('ReceiptCountersigned');
  for (const _ of [1, 2]) pair.deliver(countersigned);
  expect(pair.wire).toEqual([]);
  pair.isDiskFull = false;
  pair.restartServer();
  pair.wait(second);
  expect(pair.intercept('ReceiptKept')).toMatchObject({ serial: 1, units: 12 });
  pair.restartServer();
  expect(serverStatus(pair.earnings)).toMatchObject({ units: 12, receipts: [{ units: 12 }] });
});

it('a server that has restarted signs for the steps that it knows', () => {
  const pair = new Pair();
  pair.work(3);
  pair.restartServer();
  pair.work(1);
  pair.flush();
  pair.work(4);
  pair.restartServer();
  pair.flush();
  expect(pair.of('receipt-countersigned')).toMatchObject([{ units: 3 }]);
  expect(pair.of('work-written-off')).toMatchObject([
    { units: 9, reason: 'unknownWork' },
    { units: 12, reason: 'unknownWork' },
  ]);
});

it('a client that does not countersign gets its credit and no more, until it is forgiven', () => {
  const pair = new Pair();
  const admits = (): boolean => {
    let isAdmitted = false;
    pair.onServer((turn) => void (isAdmitted = admit(turn, client)));
    return isAdmitted;
  };
  let served = 0;
  for (; admits(); served += 1) pair.compute(1);
  expect([served, pair.of('credit-refused'), hasCredit(pair.earnings, 'inference-client-01')]).toEqual([
    40,
    [{ client, unpaid: 40 }],
    true,
  ]);
  pair.wait(stepAgeMax);
  expect([admits(), pair.earnings.debts[client]]).toEqual([false, { steps: [], lost: 40 }]);
  pair.wait(3_600 * second);
  expect([admits(), pair.earnings.debts]).toEqual([true, {}]);
});

it('a server that does not sign is barred after the credit, also across a restart, until it is forgiven', () => {
  const pair = new Pair();
  pair.work(40);
  expect(costFactorOfServer(pair.dues, server)).toBe(1);
  pair.wait(second);
  expect(costFactorOfServer(pair.dues, server)).toBe(Infinity);
  pair.wait(4 * second);
  pair.restartClient();
  expect(clientStatus(pair.dues).servers).toMatchObject([
    { standing: 'barred', unsignedPositions: 40, score: points.writeOff },
  ]);
  pair.wait(3_600 * second);
  expect(costFactorOfServer(pair.dues, server)).toBeCloseTo(1.075);
});

it('a client that never runs for a whole period forgives all the same, until the server is as good as a stranger', () => {
  const pair = new Pair();
  pair.onClient((turn) => rate(turn, server, -1_000, { lost: 40 }));
  const factors = Array.from({ length: 20 }, (_, index) => {
    pair.now = 0;
    pair.restartClient(index * 1_800 * second);
    pair.wait(1_800 * second);
    return costFactorOfServer(pair.dues, server);
  });
  expect([factors[0], factors[1], factors[2], factors.at(-1)]).toEqual([Infinity, 2.5, 2.5, 1]);
});

it('receipts make up for an eighth of their positions that were written off', () => {
  const pair = new Pair();
  pair.work(4);
  pair.wire = [];
  pair.wait(stepAgeMax);
  pair.work(16);
  pair.flush();
  expect([unpaidPositions(pair.earnings, client), pair.dues.reputations[server]?.lost]).toEqual([2, 2]);
});

it('a convicted server is paid for verified work only, and stays barred until it is pardoned', () => {
  const pair = new Pair();
  pair.work(2);
  pair.compute(3);
  pair.onClient((turn) => discard(turn, request, ({ first }) => first === 4));
  pair.onClient((turn) => convict(turn, server));
  pair.work(4);
  pair.end();
  pair.flush();
  expect([pair.of('work-forfeited'), pair.earnings.totals.units]).toEqual([[{ server, units: 6 }], 6]);
  pair.wait(3_600 * second);
  pair.restartClient();
  expect([costFactorOfServer(pair.dues, server), clientStatus(pair.dues).servers[0]?.standing]).toEqual([
    Infinity,
    'convicted',
  ]);
  pair.onClient((turn) => forgetServer(turn, server));
  pair.restartClient();
  expect(costFactorOfServer(pair.dues, server)).toBe(1);
});

describe('limits', () => {
  it('a client forgets the server of which it knows least, and not a convicted one', () => {
    const pair = new Pair();
    const many = Array.from({ length: reputationsMax - 1 }, (_, index) => [
      `s-${index}`,
      { version: 1, score: 1_000 - (index % 900) },
    ]);
    pair.dues = { ...pair.dues, reputations: Object.fromEntries(many) };
    pair.onClient((turn) => convict(turn, server));
    pair.onClient((turn) => rate(turn, 'new-00', 10, {}));
    const kept = Object.keys(pair.dues.reputations);
    expect([kept.length, kept.includes(server), kept.includes('s-899')]).toEqual([reputationsMax, true, false]);
  });

  it('a client writes off its oldest ended share', () => {
    const pair = new Pair();
    pair.work(1);
    pair.end();
    pair.dues = { ...pair.dues, shares: Array.from({ length: sharesMax }, () => ({ ...pair.dues.shares[0]! })) };
    pair.compute(1, 'another');
    expect([pair.dues.shares.length, pair.of('work-written-off')]).toMatchObject([
      sharesMax,
      [{ reason: 'tooManyShares' }],
    ]);
  });

  it('a server keeps so many steps, debtors and receipts, and takes no forgotten receipt again', () => {
    const pair = new Pair({ credit: 1_000_000, every: 1 });
    pair.work(1, 'first');
    const first = pair.intercept('ReceiptCountersigned');
    pair.deliver(first);
    const [held] = pair.earnings.held;
    const many = Array.from({ length: receiptsHeldMax }, (_, index) => ({
      ...held!,
      receipt: { ...held!.receipt, serial: index + 1 },
    }));
    pair.earnings = { ...pair.earnings, held: many, serial: receiptsHeldMax };
    pair.work(1);
    pair.flush();
    pair.deliver(first);
    expect([pair.earnings.held.length, pair.disks[server]!['receipt-1'], pair.rejected]).toEqual([
      receiptsHeldMax,
      undefined,
      ['replayedReceipt'],
    ]);
    const work = workAt(0);
    pair.onServer((turn) => {
      for (let step = 0; step <= stepsOwedMax; step += 1) charge(turn, client, work);
    });
    expect([pair.earnings.debts[client]!.steps.length, pair.earnings.debts[client]!.lost]).toEqual([stepsOwedMax, 1]);
    const debts = Object.fromEntries(
      Array.from({ length: debtorsMax }, (_, index) => [`c-${index}`, { steps: [], lost: 1 }]),
    );
    expect(['c-1', 'new-00'].map((one) => hasCredit({ ...pair.earnings, debts }, one))).toEqual([true, false]);
  });

  it('a step has a name that a message may hold', () => {
    expect(nameOf({ ...workAt(0), first: 1_048_575, end: 1_048_576 }).length).toBeLessThanOrEqual(40);
  });
});
