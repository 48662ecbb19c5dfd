import { expect, test } from 'vitest';
import type { Wanted } from '../../../../src/protocols/market/exchange/messages.ts';
import { isAwaited, mayHave, type JobCall } from '../../../../src/protocols/market/exchange/rules.ts';
import { digest } from '../../chain/ledger/test-chain.ts';
import { TestMarket, truth } from '../test-market.ts';

const nodes = ['requester-00', 'provider-00', 'provider-01', 'auditor-00', 'auditor-01'];

test("only the parties that the ledger names get a job's blobs", () => {
  const market = new TestMarket({ auditRateBps: 10_000 });
  const job = market.funded();
  const entitled = (wanted: Wanted, offered?: string): string[] =>
    nodes.filter((node) => mayHave(market.job(job), offered, node, wanted));
  const [bundle, opening] = [
    { kind: 'BundleWanted', job },
    { kind: 'OpeningWanted', job, lease: 1, place: 3 },
  ] as const;
  expect([entitled(bundle), entitled(bundle, 'provider-00')]).toEqual([
    ['requester-00'],
    ['requester-00', 'provider-00'],
  ]);
  market.committed(truth, market.assigned(job));
  expect([entitled(bundle), entitled(opening)]).toEqual([['requester-00', 'provider-00'], []]);
  const { artifact, result } = market.job(market.revealed(truth, job)).lease!;
  const stateFor = (state: string): string[] => entitled({ kind: 'StateWanted', job, state });
  expect([artifact, result!, digest('other')].map(stateFor)).toEqual([
    ['requester-00', 'provider-00', 'auditor-00'],
    ['requester-00'],
    [],
  ]);
  expect([opening, { ...opening, lease: 2 }, { ...opening, place: 4 }].map((one) => entitled(one))).toEqual([
    ['auditor-00'],
    [],
    [],
  ]);
});

test('a seat that names the node of another takes nothing from it', () => {
  const market = new TestMarket({ auditRateBps: 10_000 });
  const id = market.funded();
  market.committed(truth, market.assigned(id));
  const job = market.job(market.revealed(truth, id));
  const seats = [{ account: digest('eve'), node: 'auditor-00', finding: 'sound' } as const, ...job.lease!.seats];
  const wanted = { kind: 'OpeningWanted', job: id, lease: 1, place: 0 } as const;
  expect(mayHave({ ...job, lease: { ...job.lease!, seats } }, undefined, 'auditor-00', wanted)).toBe(true);
});

test('a call is awaited exactly as long as the ledger would take it', () => {
  const market = new TestMarket({ auditRateBps: 10_000 });
  const job = market.drafted();
  const calls: [string, JobCall][] = [
    ['sponsor', { type: 'fund', job, baseFeeMax: 1_000 }],
    ['sponsor', { type: 'cancel', job }],
    ['stranger', { type: 'claim', job }],
    ...[1, 2].flatMap((number): [string, JobCall][] => [
      ['wen', { type: 'accept', job, offer: number }],
      ['wen', { type: 'decline', job, offer: number }],
      ['wen', { type: 'commit', job, lease: number, root: job }],
      ['ann', { type: 'attest', job, lease: number, finding: 'sound' }],
      ['ben', { type: 'dispute', job, lease: number, about: 0 }],
      ['sponsor', { type: 'dispute', job, lease: number, about: 'lease' }],
      ['sponsor', { type: 'approve', job, lease: number }],
      ['wen', { type: 'split', job, move: number, middle: job }],
      ['sponsor', { type: 'choose', job, move: number, half: 'first' }],
    ]),
  ];
  const awaited = new Set<string>();
  const compare = (): void => {
    for (const [name, call] of calls) {
      const isTaken = market.refuses(name, call) === undefined;
      expect(
        isAwaited(market.job(job), digest(name), call, market.height + 1),
        `${call.type} at ${market.height}`,
      ).toBe(isTaken);
      if (isTaken) awaited.add(call.type);
    }
  };
  for (const move of [
    () => market.call(...calls[0]!),
    () => market.assigned(job),
    () => market.committed(truth, job),
    () => market.revealed(truth, job),
    () => market.call('sponsor', { type: 'dispute', job, lease: 1, about: 'lease' }),
    () => market.call(...market.moveOf(job, truth, truth)),
    () => market.argue(job, truth),
    () => market.until(market.job(job).deadline),
  ]) {
    compare();
    move();
  }
  compare();
  expect(awaited).toEqual(new Set(calls.map(([, { type }]) => type)));
});
