/** The market as a module of the ledger. It does nothing on a chain without `ledger.market`. */
import * as Schema from 'effect/Schema';
import { SectionRefused, type PrepareInput } from '../../authoring/protocols/define.ts';
import { described, switchable } from '../../authoring/protocols/schemas/quantities.ts';
import type { Value } from '../../kernel/codec.ts';
import type { Unsigned } from '../../kernel/numbers/integers.ts';
import type { LedgerModule, ModuleOptions } from '../chain/ledger/module.ts';
import { isDataCall } from './data-leases/calls.ts';
import type { DataLease } from './data-leases/entries.ts';
import { callDataLeases, endDataLeasesBlock } from './data-leases/rules.ts';
import type { MarketJob, Member } from './entries.ts';
import { declaration, type Types } from './ledger-declaration.ts';
import { takeWork } from './members/credits.ts';
import { checkMarket, marketParametersOf, marketRoles, MarketSchema, standInValidators, withRules } from './options.ts';
import { hasRules2 } from './parameters.ts';
import { callMarket, endMarketBlock, marketGenesis } from './rules.ts';

type Counts = PrepareInput['counts'];

/** A scenario with a market and one role runs the ledger inside its node, which stands in for the validators. */
function genesisCounts(ledger: Types['options'], counts: Counts): Counts | undefined {
  if (ledger.market === undefined) {
    if ('marketplace' in counts) throw new SectionRefused('has no market: write `market: {}` under `ledger`', []);
    return undefined;
  }
  const roles = Object.keys(counts);
  const needsValidators =
    roles.length > 1 || ['validator', 'light-client', 'sponsor', 'contributor', ...marketRoles].includes(roles[0]!);
  return needsValidators ? undefined : { validator: standInValidators(ledger) };
}

/** The rules of the market speak of workers and sponsors, and roles of other systems have those names. */
function advise({ market }: Types['options'], counts: Counts): string[] {
  if (market === undefined) return [];
  const has = (role: string): boolean => (counts[role] ?? 0) > 0;
  return Object.entries({ worker: 'provider', sponsor: 'requester' })
    .filter(([other, role]) => has(other) && !has(role))
    .map(
      ([other, role]) =>
        `The role \`${other}\` has no part in the market: for its ${other}s, write \`${role}\` under \`nodes\`.`,
    );
}

const options: ModuleOptions<Types> = {
  fields: {
    market: described(
      Schema.optionalKey(switchable(MarketSchema)),
      'Gives the ledger a market for training. Write {} for the default parameters.',
    ),
  },
  withDefaults: ({ market }, unwritten) => (market === undefined ? {} : { market: withRules(market, unwritten) }),
  plan: ({ market }) => (market === undefined ? {} : { market: marketParametersOf(market) }),
  check({ market }) {
    if (market !== undefined) checkMarket(market);
  },
  genesisCounts,
  advise,
  undeployable: ({ market }) =>
    market?.allowProfitableCheating === true ? '`market.allowProfitableCheating` is for studies: remove it' : undefined,
  creditsWork: ({ market }) => market !== undefined,
  needsSteadyBlocks: ({ market }) => market !== undefined,
};

function lockedIn(key: string, value: Value): Unsigned[] {
  const kind = key.split('/', 2)[1];
  if (kind === 'member') return [(value as Member).stake];
  if (kind !== 'job' && kind !== 'data-lease') return [];
  const { escrow, dispute } = value as MarketJob | DataLease;
  return [escrow, dispute?.deposit ?? 0];
}

export const ledgerModule: LedgerModule<Types> = {
  ...declaration,
  title: 'the market',
  options,
  fundedRoles: ({ market }) => (market === undefined ? [] : [...marketRoles, ...(hasRules2(market) ? ['owner'] : [])]),
  openRoles: ({ market }) => (market === undefined ? [] : ['requester', 'provider', 'auditor', 'owner']),
  genesis: ({ market }, origin) => (market === undefined ? [] : marketGenesis(market, origin)),
  call: (draft, { from }, { call }) =>
    isDataCall(call) ? callDataLeases(draft, from, call) : callMarket(draft, from, call),
  // A party that is refused would lose its stake at its deadline. The market bounds what its other calls add, and
  // deletes it again.
  ignoresStateLimit: ({ call }) =>
    !['grant-consent', 'join', 'draft', 'offer-product', 'lease-data'].includes(call.type),
  endBlock(draft) {
    endMarketBlock(draft);
    endDataLeasesBlock(draft);
  },
  takeWork,
  lockedIn,
};
