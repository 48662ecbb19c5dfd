/**
 * The real rules of the market as steps between plain states. A step is a block with one call, or a deadline that
 * passes.
 */
import { assert } from '../../../../kernel/assert.ts';
import type { Value } from '../../../../kernel/codec.ts';
import { tokensIn } from '../../../../protocols/chain/ledger/audit.ts';
import { digestOf, type Ledger, type LedgerEvent } from '../../../../protocols/chain/ledger/blocks.ts';
import { Draft } from '../../../../protocols/chain/ledger/draft.ts';
import { accountKey, parametersKey, supplyKey, type Key } from '../../../../protocols/chain/ledger/entries.ts';
import { parameterRules } from '../../../../protocols/chain/ledger/parameters.ts';
import { emptyTree } from '../../../../protocols/chain/ledger/state-tree.ts';
import type { MarketRules } from '../../../../protocols/market/books.ts';
import type { Call } from '../../../../protocols/market/calls.ts';
import { admissionKey, jobIdOf } from '../../../../protocols/market/entries.ts';
import { ticketChallenge, ticketTarget } from '../../../../protocols/market/members/admission.ts';
import { marketParameterRules, type MarketParameters } from '../../../../protocols/market/parameters.ts';
import { callMarket, endMarketBlock, marketGenesis, soundRules } from '../../../../protocols/market/rules.ts';
import { solveTicket } from '../../../../protocols/market/work-proof/difficulty.ts';
import { consentCall, secretOf } from './calls.ts';
import { firstModel, terms } from './work.ts';

export type Entries = { readonly [key: string]: Value };

export const parties = ['sponsor', 'cheater', 'worker', 'auditor A', 'auditor B', 'stranger'] as const;
export type Party = (typeof parties)[number];

export const accounts = Object.fromEntries(
  parties.map((party) => [party, digestOf('example-market', party)]),
) as Record<Party, string>;
export const partyOf = (account: string): Party | undefined => parties.find((party) => accounts[party] === account);
export const jobId = jobIdOf(accounts.sponsor, 0);
export const grant = consentCall(accounts.sponsor, 0, 1_000);

/** Every step has this height. A deadline passes by moving to the height before, so deadlines pass in any order. */
export const now = 3;

export const entryOf = <Entry extends Value>(entries: Entries, key: Key<Entry>): Entry | undefined =>
  entries[key] as Entry | undefined;

/** A draft over plain entries, which need no Merkle tree. */
class PlainDraft extends Draft {
  constructor(entries: Entries, height: number, rules: MarketRules) {
    super({ header: { height: height - 1 }, state: emptyTree, entries } as unknown as Ledger, rules);
  }

  override before<Entry extends Value>(key: Key<Entry>): Entry | undefined {
    return entryOf((this.parent as unknown as { entries: Entries }).entries, key);
  }
}

/** A call to the market, with the party that sends it. */
export type Sent = { readonly party: Party; readonly call: Call };
/** `gained` is the number of tokens that the block made out of nothing. */
export type Stepped = { readonly entries: Entries; readonly events: readonly LedgerEvent[]; readonly gained: number };

/** Applies one block of calls to the market's entries. Returns undefined if the rules refuse one of the calls. */
export function afterBlock(
  before: Entries,
  calls: readonly Sent[],
  rules: MarketRules,
  height = now,
): Stepped | undefined {
  const draft = new PlainDraft(before, height, rules);
  for (const { party, call } of calls) if (callMarket(draft, accounts[party], call) !== undefined) return undefined;
  endMarketBlock(draft);
  const entries: Record<string, Value> = { ...before };
  for (const [key, value] of draft.writes) {
    if (value === null) delete entries[key];
    else entries[key] = value;
  }
  const gained =
    Number(tokensIn([...draft.writes])) -
    Number(tokensIn(Array.from(draft.writes.keys(), (key) => [key, before[key]])));
  return { entries, events: draft.events, gained };
}

const usualOf = (rules: Readonly<Record<string, { usual: number }>>): Record<string, number> =>
  Object.fromEntries(Object.entries(rules).map(([name, { usual }]) => [name, usual]));

/**
 * All have joined, and the sponsor has drafted its job. The cheater has nearly all stake, so it gets the first offer.
 */
export function firstEntries(changes: Partial<MarketParameters>, steps: number): Entries {
  const parameters = { ...usualOf(marketParameterRules), ...changes } as MarketParameters;
  const genesis: Entries = Object.fromEntries([
    [parametersKey, usualOf(parameterRules)],
    [supplyKey, { minted: 0, staked: 0, treasury: 1_000, burned: 0 }],
    ...parties.map((party) => [accountKey(accounts[party]), { balance: 1e13, nonce: 0, last: null }]),
    ...marketGenesis(parameters, jobId),
  ]);
  const admission = entryOf(genesis, admissionKey)!;
  const seed = admission.seeds[0]!;
  const target = ticketTarget(admission, parameters, 1) / 2n;
  const asWorker = (party: Party, stake: number): Sent => ({
    party,
    call: {
      type: 'join',
      role: 'worker',
      node: 'provider-00',
      stake,
      slots: 1,
      priceMin: 0,
      commitment: null,
      ticket: { seed, nonce: solveTicket(ticketChallenge(seed, accounts[party]), target, 0, 10_000)! },
    },
  });
  const asAuditor = (party: Party): Sent => ({
    party,
    call: {
      type: 'join',
      role: 'auditor',
      node: 'auditor-00',
      stake: 100_000,
      slots: 0,
      priceMin: 0,
      ticket: null,
      commitment: secretOf(accounts[party], 1).commitment,
    },
  });
  const { hash: consent, purpose } = grant.manifest;
  const draft: Call = {
    type: 'draft',
    number: 0,
    node: 'requester-00',
    terms,
    artifact: firstModel,
    consent,
    purpose,
    steps,
    reward: 100 * steps,
    speedMin: 0,
    expiresAt: 1_000,
  };
  const calls: Sent[] = [
    asWorker('cheater', 1e12),
    asWorker('worker', 100_000),
    asAuditor('auditor A'),
    asAuditor('auditor B'),
    { party: 'sponsor', call: grant },
    { party: 'sponsor', call: draft },
  ];
  const first = afterBlock(genesis, calls, soundRules, 1);
  assert(first !== undefined, 'the rules take the first calls');
  return first.entries;
}
