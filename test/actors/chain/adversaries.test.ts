/** Each adversary does what it says, and the honest validators agree and go on. */
import { describe, expect, test } from 'vitest';
import { systems } from '../../../src/actors/systems.ts';
import { specificationsOf } from '../../../src/scenario/prepare.ts';
import { scenarioOf } from '../../../src/testing/run-scenario.ts';
import { honestly, liar, seed, withLiar } from '../../support/chain/lying-validators.ts';

describe(`one liar of four (seed ${seed})`, () => {
  test.each(['conflicter', 'nullifier', 'equivocator'])(
    'the %s is convicted by two of its votes, and slashed',
    async (as) => {
      const run = await withLiar({ as });
      expect(run.findings).toEqual([]);
      expect(honestly(run, 'double-vote-found', 'accused')).toEqual([liar]);
      expect(honestly(run, 'validator-slashed', 'height')).toHaveLength(1);
    },
  );

  test.each(['equivocator', 'validator-twins'])('the %s gets honest votes for two blocks of one view', async (as) => {
    const run = await withLiar({ as }, { ledger: { leaders: [liar] }, network: { latency: '2ms' } });
    const votes = run.observations.filter(
      ({ honest, kind, data }) => honest && kind === 'vote-cast' && data['view'] === 1,
    );
    expect(run.findings).toEqual([]);
    expect(
      new Set(votes.filter(({ data }) => data['vote'] === 'notarize').map(({ data }) => data['digest'])).size,
    ).toBe(2);
  });

  test.each([
    [{ as: 'impersonator' }, ['notTheSigner', 'notTheLeader']],
    [{ as: 'outdated', lag: 9 }, ['outdated']],
  ])('the votes of %j are refused as %j', async (wrap, reasons) => {
    const run = await withLiar(wrap, { limits: { virtualTime: '900ms' } });
    expect(run.findings).toEqual([]);
    expect(Object.keys(run.execution.rejected)).toEqual(expect.arrayContaining(reasons));
    expect(honestly(run, 'double-vote-found', 'accused')).toEqual([]);
  });
});

describe(`twins whose sides have equal power (seed ${seed})`, () => {
  const split = (stake: number) =>
    withLiar(
      { as: 'validator-twins', sides: [['validator-00', 'validator-01'], ['validator-02']] },
      {
        ledger: { stake: 5_000, stakes: { 'validator-02': 10_000, [liar]: stake }, leaders: [liar] },
        chain: { statusEvery: '20ms' },
        faults: [{ id: 'split', at: '0s', partition: [{ validator: '0..1' }, { ids: ['validator-02'] }] }],
        limits: { virtualTime: '300ms' },
        expect: [{ sometimes: 'chain-restored' }],
      },
    );

  test('finalize nothing with a third of the power', async () => {
    const run = await split(10_000);
    expect(run.findings).toEqual([]);
    expect(honestly(run, 'block-finalized', 'height')).toEqual([]);
  });

  test('break agreement with one token more', async () => {
    const { findings } = await split(10_001);
    expect(findings.map(({ property }) => property)).toEqual(
      expect.arrayContaining([
        'one final block at each height',
        'a view notarizes one block at most',
        'a finalized view certifies no other block',
      ]),
    );
  });
});

test('only the vault of a wrapped node has the acts of its adversary', async () => {
  const { scenario, registry } = await scenarioOf('scenarios/validator-twins.yaml');
  const specifications = specificationsOf(scenario, registry, scenario.sections, {
    publicKeyOf: () => new Uint8Array(32),
  });
  const [act] = systems
    .flatMap(({ adversaries = [] }) => adversaries)
    .find(({ name }) => name === 'validator-twins')!.acts!;
  expect(specifications.filter(({ role }) => role.acts!.includes(act!)).map(({ id }) => id)).toEqual([liar]);
});

test('an unknown node in sidesByView is refused, with its place', async () => {
  const run = withLiar({ as: 'validator-twins', sidesByView: [[['validator-00'], ['validator-09']]] });
  await expect(run).rejects.toThrow(/sidesByView\.0\.1\.0.*validator-09/u);
});
