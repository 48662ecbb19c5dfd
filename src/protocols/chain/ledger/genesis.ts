/** The first ledger. Its digest is the id of the chain. */
import { assert, present } from '../../../kernel/assert.ts';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import { fromBigInt } from '../../../kernel/numbers/integers.ts';
import { ledgerModules } from '../../ledger-modules/modules.ts';
import type { ValidatorSet } from '../simplex/votes.ts';
import { sumOf } from './amounts.ts';
import { bodyRoot, headerDigest, setDigest, type Ledger, type LedgerEvent } from './blocks.ts';
import { inSetOrder, powerOf } from './elections.ts';
import {
  accountKey,
  candidatesKey,
  chainKey,
  councilKey,
  openProposalsKey,
  ownerKey,
  parametersKey,
  pauseKey,
  setKey,
  stakeKey,
  supplyKey,
  turnsKey,
  validatorKey,
  type Key,
} from './entries.ts';
import type { Events } from './events.ts';
import { ledgerOptionsOf } from './options.ts';
import { planOf, supplyOf, type Cast, type GenesisPlan } from './plan.ts';
import { noStake } from './stakes.ts';
import { emptyTree, rootOf, withChanges } from './state-tree.ts';
import { noWork, turnsOf } from './turns.ts';

/** The public keys of a name, in hexadecimal. */
export interface GenesisKeys {
  account(name: string): string;
  vote(name: string): string;
}

/** Roles agree on the plan only if each of them knows the validators, light clients, sponsors and contributors. */
export const genesisPlanOf = (config: ValueMap): GenesisPlan =>
  planOf(ledgerOptionsOf(config), (config['known'] ?? {}) as Cast);

function firstSet({ validators, leaders, turns, parameters }: GenesisPlan, keysOf: GenesisKeys): ValidatorSet {
  const members = inSetOrder(
    validators.map(({ node, stake }) => ({
      account: keysOf.account(node),
      node,
      key: keysOf.vote(node),
      power: powerOf(stake, parameters),
    })),
  );
  return {
    epoch: 0,
    members,
    leaders: leaders.map((leader) => members.findIndex(({ node }) => node === leader)).filter((at) => at >= 0),
    ...(turns && { turns: turnsOf(members, noWork, turns) }),
  };
}

export function genesisOf(plan: GenesisPlan, keysOf: GenesisKeys): Ledger {
  const entries = new Map<string, Value>();
  const put = <Entry extends Value>(key: Key<Entry>, value: NoInfer<Entry>): void => {
    assert(!entries.has(key), () => `two names of the genesis have one key: ${key}`);
    entries.set(key, value);
  };
  const set = firstSet(plan, keysOf);
  const stakes = new Map(plan.validators.map(({ node, stake }) => [node, stake]));
  for (const { name, balance } of plan.accounts) {
    put(accountKey(keysOf.account(name)), { balance, nonce: 0, last: null });
  }
  for (const { account, node, key, power } of set.members) {
    put(stakeKey(account), { ...noStake, bonded: stakes.get(node)! });
    put(validatorKey(account), {
      node,
      key,
      jailedUntil: null,
      isTombstoned: false,
      turns: '',
      terms: [{ from: 0, to: null, power }],
    });
    put(ownerKey(key), account);
  }
  const minted = present(fromBigInt(supplyOf(plan)), 'a supply of 256 bits');
  put(supplyKey, { minted, staked: sumOf([...stakes.values()]), treasury: 0, burned: 0 });
  put(chainKey, { signatures: plan.signatures, oldestEpoch: 0, ...(plan.rules && { rules: plan.rules }) });
  put(parametersKey, plan.parameters);
  put(councilKey, {
    members: plan.council.members.map((name) => keysOf.account(name)),
    threshold: plan.council.threshold,
    nonce: 0,
  });
  if (plan.council.mayPause === true) put(pauseKey, { rules: 1, isPaused: false });
  put(setKey, set);
  if (plan.turns !== undefined) put(turnsKey, plan.turns);
  put(
    candidatesKey,
    set.members.map(({ account }) => account),
  );
  put(openProposalsKey, []);
  for (const module of ledgerModules) {
    for (const [key, value] of module.genesis?.(plan, setDigest(set)) ?? []) put(key, value);
  }
  const state = withChanges(emptyTree, entries);
  const body = bodyRoot({ transactions: [], evidence: [] });
  const header = {
    height: 0,
    epoch: 0,
    view: 0,
    parent: '0'.repeat(64),
    body,
    state: rootOf(state),
    next: setDigest(set),
  };
  return { header, digest: headerDigest(header), state, set };
}

/** The events of height 0. They give accounts their names, which the state does not hold. */
export function genesisEventsOf({ accounts, validators }: GenesisPlan, keysOf: GenesisKeys): LedgerEvent[] {
  const stakes = new Map(validators.map(({ node, stake }) => [node, stake]));
  return accounts.map(({ name, balance }, index) => {
    const data: Events['genesis-account'] = {
      account: keysOf.account(name),
      name,
      balance,
      bonded: stakes.get(name) ?? 0,
    };
    return { kind: 'genesis-account', data: { ...data, index } };
  });
}
