/** A job of two shards and two rounds on a small market. Its contract is so simple that a test knows the result. */
import { expect } from 'vitest';
import { toHex } from '../../../src/kernel/encoding/bytes.ts';
import { packContract } from '../../../src/protocols/market/posting/material.ts';
import { assembled } from '../../../src/protocols/market/vm/assembler.ts';
import { encodeTensors } from '../../../src/protocols/market/vm/tensor-bytes.ts';
import { scalar } from '../../../src/protocols/market/vm/tensors.ts';
import { stateDigest } from '../../../src/protocols/market/work-proof/terms.ts';
import { runScenario } from '../../../src/testing/run-scenario.ts';
import { smallMarket } from './stories.ts';

const stateOf = (value: number): Uint8Array => encodeTensors([scalar(value)]);
export const digestOfState = (value: number): string => stateDigest(stateOf(value));

/**
 * A step multiplies the state by the sum of its batch and its number. From 1, the shards reach 2 · 6 and 4 · 8, with
 * the mean 22. Then they reach 22 · 6 · 10 and 22 · 8 · 12, with the mean 1,716.
 */
const contract = packContract({ code: assembled('add\nmul\n'), state: stateOf(1), batches: [2, 3, 4, 5].map(stateOf) });
export const settled = { status: 'settled', done: 8, model: digestOfState(1_716) };

const upload = stateDigest(contract);

/** The calls that upload and post the job. */
export const post = (at: unknown, input: object = {}, words: object = {}) => [
  {
    at,
    node: 'requester-00',
    name: 'market.upload',
    input: { upload, offset: 0, piece: { $bytes: toHex(contract) } },
    ...words,
    expect: 'answered',
  },
  {
    node: 'requester-00',
    name: 'market.post',
    input: { name: 'own', upload, steps: 8, providers: 2, ...input },
    ...words,
  },
];

export const atEnd = { observe: 'job-concluded', where: { name: 'own' } };
export const listing = { at: atEnd, node: 'requester-00', name: 'market.jobs', expect: 'answered' };

export const cutPower = (at: { observe: string; where?: object; after?: string }, restart = '100ms') => ({
  id: at.observe,
  at,
  powerOff: { id: 'requester-00' },
  restart,
});

/** Runs the calls, and demands that the run has only the `expected` findings. `rules` are parameters of the market. */
export async function runSharded(
  operate: readonly object[],
  sections: object = {},
  rules: object = {},
  expected: readonly unknown[] = [],
) {
  const unaudited = { auditRateBps: 0, probationLeases: 0, allowProfitableCheating: true };
  const { findings, observations, calls } = await runScenario({
    ...smallMarket,
    ledger: { market: { ...smallMarket.ledger.market, ...unaudited, rules: 3, sweepBlocks: 4, ...rules } },
    market: { jobs: 0, workerStake: 100_000 },
    limits: { virtualTime: '60s', afterCalls: '200ms' },
    expect: [...smallMarket.expect, { always: 'every round averages the settled pieces of all shards' }],
    operate,
    ...sections,
  });
  expect(findings).toEqual(expected);

  const seen = (kind: string) => observations.filter((one) => one.kind === kind).map(({ data }) => data);
  const sum = (kind: string, field: string): number => seen(kind).reduce((all, data) => all + Number(data[field]), 0);
  const escrows = seen('lock-opened').filter(({ purpose }) => purpose === 'escrow').length;
  return { observations, seen, sum, escrows, calls, last: calls.at(-1)?.result };
}
