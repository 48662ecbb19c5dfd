/**
 * A genesis follows from the nodes of a scenario, and one that does not add up is refused with its place and a remedy.
 */
import { expect, test } from 'vitest';
import { SectionRefused } from '../../../../src/authoring/protocols/define.ts';
import { auditOf } from '../../../../src/protocols/chain/ledger/audit.ts';
import { setDigest } from '../../../../src/protocols/chain/ledger/blocks.ts';
import { ledgerOf, unbondingBlocksOf } from '../../../../src/protocols/chain/ledger/execution.ts';
import { genesisEventsOf, genesisOf, genesisPlanOf } from '../../../../src/protocols/chain/ledger/genesis.ts';
import { ledgerSection } from '../../../../src/protocols/chain/ledger/options.ts';
import { namesIn } from '../../../../src/protocols/chain/ledger/plan.ts';
import { entriesOf, treeOf } from '../../../../src/protocols/chain/ledger/state-tree.ts';
import { configOf, digest, keysOf, sectionOf, v0, v1, v2, v3, v4 } from './test-chain.ts';

const planOf = (...given: Parameters<typeof configOf>) => genesisPlanOf(configOf(...given));

test('the nodes alone make a genesis', () => {
  const plan = planOf({}, { validator: 4, 'light-client': 40, sponsor: 1, contributor: 2 });
  const ledger = genesisOf(plan, keysOf);
  expect(ledger.header).toMatchObject({ height: 0, epoch: 0, view: 0, next: setDigest(ledger.set) });
  expect(ledger.set.members.map(({ node, power }) => [node, power])).toEqual(
    [v0, v1, v2, v3].map((node) => [node, 10_000]),
  );
  expect(auditOf(ledger).data).toMatchObject({
    accounts: 4 + 32 + 1 + 2,
    free: 39_000_000,
    locked: 40_000,
    minted: 39_040_000,
  });
  expect(namesIn(plan)).toHaveLength(39 + 5);
  expect(unbondingBlocksOf(ledger)).toBe(100_000);
  expect(ledgerOf(ledger.header, treeOf(entriesOf(ledger.state)))).toEqual(ledger);
});

test('a scenario chooses validators, stakes, leaders and accounts', () => {
  const words = {
    validators: [v2, v0],
    stakes: { [v2]: 5_000 },
    leaders: [v2, v2, v0],
    balance: 1,
    balances: { constructor: 7 },
  };
  const plan = planOf({ ...words, supply: 15_011 });
  expect(genesisOf(plan, keysOf).set).toMatchObject({
    members: [{ node: v0 }, { node: v2, power: 5_000 }],
    leaders: [1, 1, 0],
  });
  expect(genesisEventsOf(plan, keysOf).map(({ data }) => [data['name'], data['balance'], data['bonded']])).toEqual([
    ['constructor', 7, 0],
    [v0, 1, 10_000],
    [v1, 1, 0],
    [v2, 1, 5_000],
    [v3, 1, 0],
  ]);
  expect(planOf({ validators: 3 }).validators).toHaveLength(3);
  expect(planOf({}, { validator: 130 }).validators.at(-1)).toEqual({ node: 'validator-127', stake: 10_000 });
});

test("with a balance of 0 and listed validators, more nodes leave the chain's id as it is", () => {
  const idOf = (counts: Record<string, number>) =>
    genesisOf(planOf({ balance: 0, validators: [v0, v1] }, counts), keysOf).digest;
  expect(idOf({ validator: 5, sponsor: 1 })).toBe(idOf({ validator: 2 }));
});

const key = digest('a key');

test.each<[object, string, string]>([
  [{ supply: 5 }, 'supply', 'add up to 4040000'],
  [{ balances: { alice: `${2n ** 256n}` } }, 'balances.alice', 'largest amount'],
  [{ balances: { alice: `${2n ** 255n}`, bob: `${2n ** 255n}` } }, 'balances', 'more than 2^256'],
  [{ balances: { 'sponsor-00': 1 } }, 'balances', 'no node of this scenario'],
  [{ balances: { Alice: 1 } }, 'balances.Alice', 'lower case'],
  [{ validators: [] }, 'validators', 'no validator'],
  [{ validators: 5 }, 'validators', '5 of 4'],
  [{ validators: [v0, v0] }, 'validators', 'twice'],
  [{ validators: [v4] }, 'validators', 'no validator node'],
  [{ validators: 4, setSizeMax: 3 }, 'validators', 'setSizeMax is 3'],
  [{ validators: 2, stakes: { [v3]: 5_000 } }, 'stakes', 'no validator of the genesis'],
  [{ leaders: [v4] }, 'leaders', 'no validator of the genesis'],
  [{ stakes: { [v1]: 999 } }, `stakes.${v1}`, 'minimumStake is 1000'],
  [{ stakePerPower: 10_001 }, 'stake', 'stakePerPower is 10001'],
  [{ stakePerPower: 0 }, 'stakePerPower', 'at least 1'],
  [{ council: { members: ['a', 'b'] } }, 'council.threshold', 'cannot give 3'],
  [{ council: { members: ['a', 'b', 'a'] } }, 'council.members', 'twice'],
  [{ keys: { a: { account: 'abcd' } } }, 'keys.a.account', 'needs 64'],
  [{ signatures: 'bls', keys: { [v0]: { account: key, vote: key } } }, `keys.${v0}.vote`, 'needs 96'],
  [{ keys: { a: { account: key }, b: { account: key } } }, 'keys.b.account', 'also the account key of a'],
])('%j is refused', (words, path, reason) => {
  let thrown: unknown;
  try {
    configOf(words);
  } catch (error) {
    thrown = error;
  }
  expect(thrown).toBeInstanceOf(SectionRefused);
  expect((thrown as SectionRefused).path.join('.')).toBe(path);
  expect((thrown as SectionRefused).message).toContain(reason);
});

test('a network is deployable once every name has its keys', () => {
  const why = (words: object) => ledgerSection.undeployable!(sectionOf(words), { validator: 4 });
  const keys = Object.fromEntries(
    namesIn(planOf({})).map((name) => [name, { account: digest(name), vote: keysOf.vote(name) }]),
  );
  expect(why({})).toMatch(/council-a and 8 more.*orrery chain init/u);
  expect(why({ keys: { ...keys, [v2]: { account: digest(v2) } } })).toContain(`keys of ${v2},`);
  expect(why({ keys, balance: `${2n ** 256n}` })).toContain('balance is more than');
  expect(why({ keys })).toBeUndefined();
});
