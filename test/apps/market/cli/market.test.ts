/** The verbs of `orrery market`. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readMaterial } from '../../../../src/apps/market/cli/market/posting/material.ts';
import { drawDigits } from '../../../../src/ml/data/digits.ts';
import { materialIn } from '../../../../src/protocols/market/posting/material.ts';
import { makeJob } from '../../../../src/protocols/market/work-proof/kinds.ts';
import { exitCodes } from '../../../../src/terminal/exit-codes.ts';
import { orreryHere } from '../../../support/orrery-here.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { repositoryRoot } from '../../../tidy/sources.ts';

const parameters = `{ market: {
  auditRateBps: 2500, segments: 4, samples: 4, panel: 2, stakeBps: 60000, auditPayBps: 500, baseFee: 8, gasPerUnit: 1000000 } }`;

function market(words: string, ledger = parameters): ReturnType<typeof orreryHere> {
  const folder = temporaryFolder();
  const scenario = `name: net\nnodes: { validator: 4 }\nledger: ${ledger}\nexpect: [{ sometimes: a transfer was finalized }]\n`;
  writeFileSync(join(folder, 'net.yaml'), scenario);
  const [verb, ...flags] = words.split(' ');
  return orreryHere(['market', verb!, 'net.yaml', ...flags], { folder });
}

test('the estimate of a kind has the gas of the real job', async () => {
  const { stepGas } = makeJob('softmax', { seed: 1, data: drawDigits(1, 32, 1).train, batch: 32 }).work;
  const { stdout } = await market('estimate --kind softmax --batch 32 --steps 10 --json');
  expect(JSON.parse(stdout)).toMatchObject({ stepGas, gas: 10 * stepGas, reward: 10 });
});

test('the estimate of any contract, in words', async () => {
  const { stdout, exitCode } = await market(
    'estimate --step-gas 250000 --steps 100 --reward 5000 --base-fee 80 --wait 1',
  );
  expect(exitCode).toBe(0);
  expect(stdout).toContain('25,000,000 gas in 25 units');
  expect(stdout).toMatch(
    /base fee, burned +2,000 \(80 a unit\) +2,250 \(90 a unit\)\ntotal, without transaction fees +7,500 +7,750/u,
  );
  expect(stdout).toContain('pays 5,000 and locks a stake of 30,000');
});

const estimated = async (...words: string[]) =>
  (await orreryHere(['market', 'estimate', ...words], { folder: temporaryFolder() })).stdout;

test("the estimate is of the scenario's own job, and a flag replaces one of its values", async () => {
  const { stepGas } = makeJob('softmax', { seed: 1, data: drawDigits(1, 32, 1).train, batch: 32 }).work;
  expect(JSON.parse(await estimated('lazy-workers', '--json'))).toMatchObject({
    kind: 'softmax',
    layers: [784, 10],
    batch: 32,
    steps: 128,
    stepGas,
    reward: 100 * Math.ceil((128 * stepGas) / 100_000),
    warnings: [],
  });
  expect(await estimated('lazy-workers', '--kind', 'mlp')).toMatch(
    /^An mlp of 784-64-10 with batches of 32\.\n128 steps/u,
  );
  expect(JSON.parse(await estimated('marketplace', '--steps', '8', '--json'))).toMatchObject({
    kind: 'surrogate',
    stepGas: 10_000_000,
    reward: 8 * 400,
  });
});

test.each([
  [30_000, 0],
  [29_999, 1],
  [5_000, 2],
])('a balance of %i brings %i warnings', async (balance, count) => {
  const { stdout } = await market(
    `estimate --step-gas 250000 --steps 100 --reward 5000 --set ledger.balance=${balance}`,
  );
  expect(stdout.match(/exceeds ledger\.balance/gu) ?? []).toHaveLength(count);
});

test('large amounts stay exact in JSON', async () => {
  const { stdout } = await market('estimate --kind surrogate --steps 1 --reward 100000000000000000001 --json');
  expect(JSON.parse(stdout).lease.stake).toBe('600000000000000000006');
});

test.each([
  ['--steps 0', '--steps is 0'],
  ['--reward 5', 'raise --reward to 1000'],
  ['--step-gas 2000000000', 'stepGasMax'],
  ['--steps 1000000', 'split the job'],
  ['--hidden 500 --set ledger.market.rules=4', 'choose a smaller batch or model'],
  ['--wait 100000', '2^256'],
  ['--step-gas 5 --kind mlp', 'cannot be used with'],
  ['--set ledger.market.panel=0', 'panel'],
])('estimate %s is refused', async (flags, words) => {
  const { exitCode, stderr, stdout } = await market(`estimate ${flags}`);
  expect([exitCode, stdout]).toEqual([exitCodes.invalid, '']);
  expect(stderr).toContain(words);
});

test('deterrence passes where cheating is a loss, and else fails with a remedy that passes', async () => {
  expect(await market('deterrence')).toMatchObject({
    exitCode: 0,
    stdout: expect.stringContaining('Cheating is a loss.'),
  });
  const rare = 'deterrence --set ledger.market.auditRateBps=100';
  expect(await market(rare)).toMatchObject({
    exitCode: exitCodes.fail,
    stdout: expect.stringContaining('Cheating would pay'),
  });
  const { stakeBpsMin } = JSON.parse((await market(`${rare} --json`)).stdout);
  expect((await market(`${rare} --set ledger.market.stakeBps=${stakeBpsMin}`)).exitCode).toBe(0);
});

test('a scenario without a market is refused', async () => {
  expect((await market('deterrence', '{}')).stderr).toContain('net.yaml has no market');
});

test('under rules 2, deterrence fails where an auditor gains by not checking, with a remedy that passes', async () => {
  const rare = '{ market: { rules: 2, plantRateBps: 1000 } }';
  const { exitCode, stdout } = await market('deterrence', rare);
  // A tenth of the audit's pay and the fine must exceed the cost of the work, so the fine is over nine times the pay.
  expect([exitCode, stdout]).toEqual([exitCodes.fail, expect.stringContaining('raise fineBps from 40000 to 90001')]);
  expect((await market('deterrence --set ledger.market.fineBps=90000', rare)).exitCode).toBe(exitCodes.fail);
  expect((await market('deterrence --set ledger.market.fineBps=90001', rare)).exitCode).toBe(0);
});

test('under rules 2, an estimate warns of a lease for which a closed seal would pay', async () => {
  const withReward = async (reward: number, plantRateBps: number) => {
    const ledger = `{ market: { rules: 2, plantRateBps: ${plantRateBps} } }`;
    return JSON.parse((await market(`estimate --step-gas 1000 --steps 1 --reward ${reward} --json`, ledger)).stdout);
  };
  expect(await withReward(10_000, 10_000)).toMatchObject({ lease: { fine: 40_000 }, warnings: [] });
  expect((await withReward(49, 5_000)).warnings).toEqual([]);
  expect((await withReward(50, 5_000)).warnings).toEqual([expect.stringContaining('may gain by not checking')]);
});

test("a scenario's post matches its providers unless it is scaled, and the estimate shows the price", async () => {
  const estimate = async (...flags: string[]) => {
    const post = 'operate.0.input={ table: fruit, layers: [8], providers: 3 }';
    return JSON.parse(await estimated('first-job', '--set', post, ...flags, '--json'));
  };
  const [scaled, matched] = [await estimate('--set', 'requesters.tuning=scaled'), await estimate()];
  expect(scaled).toMatchObject({ tuning: 'scaled', rounds: 2, steps: 500, batch: 32 });
  expect(scaled.warnings).toEqual([expect.stringContaining('requesters.tuning: matched')]);
  expect(matched).toMatchObject({ tuning: 'matched', rounds: 4, steps: 1_000, batch: 16, warnings: [] });
  expect(matched.onOneProvider).toEqual(scaled.onOneProvider);
  expect(matched.now.total).toBeGreaterThan(matched.onOneProvider.total);
});

test('the estimate of a table follows the witness of its market', async () => {
  const table = `--data ${join(import.meta.dirname, '../../../../scenarios/data/fruit.csv')} --label kind`;
  const words = `estimate ${table} --layers 700,710`;
  const { stdout } = await market(words, '{ market: { rules: 5 } }');
  expect(stdout).toContain('deposit of 800');
  expect(stdout).toContain('A witness has at most 1,048,576 bytes, and its upload may take 3,380 blocks.');
  expect(await market(words, '{ market: { rules: 4 } }')).toMatchObject({
    exitCode: 2,
    stderr: expect.stringContaining('ledger.market.witnessBytesMax'),
  });
});

test.each(['--providers 2', '--label kind', '--rate 0.1'])('the estimate refuses %s without a table', async (flag) => {
  expect(await market(`estimate ${flag}`)).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('--data') });
});

test('a post is of a contract if its file or either flag says so, and then needs both --state and --batches', async () => {
  const table = join(repositoryRoot, 'scenarios/data/fruit.csv');
  const contract = join(repositoryRoot, 'examples/contracts/perceptron.asm');
  const [state, batches] = [['i16:[[0,0],[0,0]]'], [join(temporaryFolder(), 'batches.txt')]];
  writeFileSync(batches[0]!, 'i8:[[3,1],[1,4]]; [[0],[1]]\n');
  const partsOf = async (file: string, flags: object): Promise<string[]> => {
    const call = { flags: { label: ['kind'], ...flags }, terminal: { environment: {}, words: () => {} } };
    return Object.keys(materialIn(await readMaterial(call as never, file, 1))!).sort();
  };

  expect(await partsOf(table, {})).toEqual(['encoding', 'test', 'train']);
  expect(await partsOf(contract, { state, batches })).toEqual(['batches', 'code', 'state']);
  for (const [file, flags] of [
    [table, { state }],
    [table, { batches }],
    [contract, { state }],
    [contract, { batches }],
    [contract, {}],
    ['built.OVM', {}],
  ] as const) {
    await expect(partsOf(file, flags)).rejects.toThrow('a contract needs both --state and --batches');
  }
});
