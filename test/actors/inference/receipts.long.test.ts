/** Receipts in whole networks. */
import { describe, expect, it } from 'vitest';
import { ReceiptsByServer } from '../../../src/actors/inference/receipts/report.ts';
import { inferenceRun } from '../../support/inference/inference-runs.ts';
import { randomInt } from '../../support/random.ts';

const [first, client] = ['layer-server-00', 'inference-client-00'];
const seed = randomInt(1, 1_000_000);

async function run(path: string, ...set: readonly string[]) {
  const {
    verdict: { verdict },
    observations,
  } = await inferenceRun(path, seed, set);
  const of = (kind: string) => observations.filter((one) => one.kind === kind);
  const report = new ReceiptsByServer();
  for (const one of observations) report.observe(one);
  const { columns, rows } = report.table();
  return {
    verdict,
    of,
    rows: rows.map((row) => Object.fromEntries(columns.map((column, index) => [column, row[index]]))),
  };
}

describe(`with a ledger, seed ${seed}`, () => {
  const paid = 'scenarios/paid-inference.yaml';

  it('four validators pay the servers what the honest client countersigned, and no cheat anything', async () => {
    const { verdict, of, rows } = await run(paid, 'nodes.validator=4', 'receipts.giveUpAfter=4s');
    expect(['pass', 'vacuous']).toContain(verdict);
    const accounts = new Map(of('genesis-account').map(({ data }) => [data['name'], data['account']]));
    const balanceOf = (name: string) =>
      of('balance-changed').findLast(({ data }) => data['account'] === accounts.get(name))?.data['balance'];
    const signed = of('receipt-countersigned').filter(({ node }) => node === client);
    const units = new Map(
      signed.map(({ data }) => [JSON.stringify([data['server'], data['serial']]), Number(data['units'])]),
    );
    const owed = 10 * [...units.values()].reduce((sum, one) => sum + one, 0);
    expect([balanceOf(client), rows.reduce((sum, row) => sum + Number(row['paid']), 0)]).toEqual([
      1_000_000 - owed,
      owed,
    ]);
    expect([first, 'layer-server-01', 'inference-client-01'].map(balanceOf)).toEqual([undefined, undefined, undefined]);
  });

  it('servers stop serving a client whose receipts bounce', async () => {
    const { verdict, of } = await run(
      paid,
      'wrap={}',
      'faults=[]',
      'nodes={ validator: 1, layer-server: 4, inference-client: 1 }',
      `ledger.balances={ ${client}: 5 }`,
      'inference.requests=[{ at: 1s, prompt: Mars is, tokensMax: 4 }, { at: 3s, prompt: Mars is, tokensMax: 60 }]',
      'expect=[{ sometimes: a receipt bounced }, { sometimes: a client ran out of credit }]',
    );
    const areComplete = of('inference-ended').map(({ data }) => data['end'] === 'length');
    expect([verdict, of('receipt-settled'), areComplete]).toEqual(['pass', [], [true, false]]);
  });
});

describe(`without a ledger, seed ${seed}`, () => {
  const file = 'test/actors/inference/without-ledger.yaml';

  it('worker and checker get receipts for every position, and the fastest server works on after a restart', async () => {
    const { verdict, of, rows } = await run(file);
    const positions = of('inference-begun').reduce(
      (sum, { data }) => sum + Number(data['promptTokens']) + Number(data['tokensMax']) - 1,
      0,
    );
    expect([verdict, rows.reduce((sum, row) => sum + Number(row['receipted']), 0)]).toEqual([
      'pass',
      2 * 8 * positions,
    ]);
    expect(of('inference-assigned').some(({ at, data }) => at > 3e6 && data['server'] === first)).toBe(true);
  });

  it.each([
    ['false-activations', 'convicted'],
    ['overcharger', 'unsigned'],
  ])('%s is dismissed as %s, for good', async (as, reason) => {
    const { verdict, of, rows } = await run(file, `wrap={ layer-server: { ids: [${first}], as: ${as} } }`);
    expect([verdict, rows[0]]).toMatchObject(['pass', { server: first, receipted: 0, score: -1_000 }]);
    expect(of('inference-replaced').map(({ data }) => data)).toContainEqual(
      expect.objectContaining({ server: first, reason }),
    );
    expect(of('inference-assigned').filter(({ at, data }) => at > 3e6 && data['server'] === first)).toEqual([]);
    expect(of('inference-ended').map(({ data }) => data['end'])).toEqual(['length', 'length', 'length']);
  });
});
