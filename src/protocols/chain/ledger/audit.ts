/** Counts tokens where they lie, without the arithmetic that moved them. */
import { present } from '../../../kernel/assert.ts';
import type { Value } from '../../../kernel/codec.ts';
import type { Unsigned } from '../../../kernel/numbers/integers.ts';
import { ledgerModules } from '../../ledger-modules/modules.ts';
import { plus, sumOf } from './amounts.ts';
import { digestOf, type Ledger, type LedgerEvent } from './blocks.ts';
import { clockOf } from './clock.ts';
import {
  entryAt,
  parametersKey,
  supplyKey,
  type AccountEntry,
  type JobEntry,
  type ProposalEntry,
  type StakeEntry,
  type SupplyEntry,
} from './entries.ts';
import type { Events } from './events.ts';
import { entriesOf } from './state-tree.ts';

/** `until` is the height at which a lock must end; null if it has none. */
type Holding = {
  readonly place: 'free' | 'bonded' | 'lock' | 'common';
  readonly amount: Unsigned;
  readonly until: number | null;
};

const held = (place: Holding['place'], amount: Unsigned, until: number | null = null): Holding => ({
  place,
  amount,
  until,
});

/** A call may be needed to end a module's lock, so no height is known for it. */
function moduleHoldingsIn(kind: string | undefined, key: string, value: Value): Holding[] {
  const amounts = ledgerModules.find(({ keyKind }) => keyKind === kind)?.lockedIn?.(key, value) ?? [];
  return amounts.filter((amount) => amount !== 0).map((amount) => held('lock', amount));
}

function holdingsIn(key: string, value: Value): Holding[] {
  const kind = key.split('/', 1)[0];
  switch (kind) {
    case 'account':
      return [held('free', (value as AccountEntry).balance)];
    case 'stake': {
      const { bonded, unbonding } = value as StakeEntry;
      return [held('bonded', bonded), ...unbonding.map(({ amount, until }) => held('lock', amount, until))];
    }
    case 'job': {
      const { escrow, deadline } = value as JobEntry;
      return escrow === 0 ? [] : [held('lock', escrow, deadline)];
    }
    case 'proposal': {
      const { deposit, poll } = value as ProposalEntry;
      return deposit === 0 ? [] : [held('lock', deposit, poll?.deadline)];
    }
    case 'supply':
      return [held('common', (value as SupplyEntry).treasury), held('common', (value as SupplyEntry).burned)];
    default:
      return moduleHoldingsIn(kind, key, value);
  }
}

const total = (holdings: readonly Holding[]): Unsigned => sumOf(holdings.map(({ amount }) => amount));

/** All tokens in some entries, burned ones included. */
export const tokensIn = (entries: readonly (readonly [string, Value | null | undefined])[]): Unsigned =>
  total(entries.flatMap(([key, value]) => (value === null || value === undefined ? [] : holdingsIn(key, value))));

const audits = new WeakMap<Ledger, LedgerEvent>();

/** Walks the whole state. `bonded` is the sum of the stakes, and `staked` is the running total that should equal it. */
export function auditOf(ledger: Ledger): LedgerEvent {
  const known = audits.get(ledger);
  if (known !== undefined) return known;
  const { state, header } = ledger;
  const holdings = entriesOf(state).flatMap(([key, value]) => holdingsIn(key, value));
  const at = (place: Holding['place']): Holding[] => holdings.filter((holding) => holding.place === place);
  const accounts = at('free');
  const locks = at('lock');
  const bonded = total(at('bonded'));
  const data: Events['ledger-audited'] = {
    ...present(entryAt(state, supplyKey), 'the supply'),
    free: total(accounts),
    locked: plus(bonded, total(locks)),
    bonded,
    accounts: accounts.length,
    locks: locks.length,
    overdue: locks.filter(({ until }) => until !== null && until <= clockOf(header)).length,
    parameters: digestOf('parameters', present(entryAt(state, parametersKey), 'the parameters')),
  };
  const audit = { kind: 'ledger-audited', data };
  audits.set(ledger, audit);
  return audit;
}
