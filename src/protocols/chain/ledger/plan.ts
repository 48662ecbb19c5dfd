/** A genesis in names instead of keys, and the checks that it adds up. */
import { SectionRefused } from '../../../authoring/protocols/define.ts';
import { compareText, inIdOrder, parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import { fromBigInt, toBigInt, type Unsigned } from '../../../kernel/numbers/integers.ts';
import type { OptionsOfModules, PlanOfModules } from '../../ledger-modules/declarations.ts';
import { ledgerModules } from '../../ledger-modules/modules.ts';
import type { SchemeName } from '../simplex/signatures.ts';
import { isLess } from './amounts.ts';
import { powerOf, voteKeyLengths } from './elections.ts';
import { parameterNames, parameterRules, type ParameterName, type Parameters } from './parameters.ts';
import type { TurnRules } from './turns.ts';

/** A number, or decimal digits for an amount beyond 2^53 − 1. */
export type WrittenAmount = number | string;

/** Public keys in hexadecimal. Only a validator of the genesis needs `vote`. */
export type NamedKeys = { readonly [name: string]: { readonly account: string; readonly vote?: string } };

type Council = { readonly members: readonly string[]; readonly threshold: number; readonly mayPause?: boolean };

/** `config.ledger`. */
export type LedgerOptions = {
  readonly [Name in ParameterName]: Parameters[Name] extends number ? number : WrittenAmount;
} & {
  readonly rules?: number;
  readonly signatures: SchemeName;
  readonly validators: 'all' | number | readonly NodeId[];
  readonly stake: WrittenAmount;
  readonly stakes: { readonly [node: NodeId]: WrittenAmount };
  readonly leaders: readonly NodeId[];
  readonly turns?: TurnRules;
  readonly balance: WrittenAmount;
  readonly balances: { readonly [name: string]: WrittenAmount };
  readonly supply?: WrittenAmount;
  readonly council: Council;
  readonly keys: NamedKeys;
} & OptionsOfModules;

/** A validator's account has the name of its node. Its stake comes on top of its balance. */
export type GenesisPlan = {
  /** Absent under version 1 of the ledger's rules. */
  readonly rules?: number;
  readonly signatures: SchemeName;
  readonly validators: readonly { readonly node: NodeId; readonly stake: Unsigned }[];
  readonly leaders: readonly NodeId[];
  readonly turns?: TurnRules;
  readonly accounts: readonly { readonly name: string; readonly balance: Unsigned }[];
  readonly council: Council;
  readonly parameters: Parameters;
  readonly keys: NamedKeys;
} & PlanOfModules;

/** The nodes of each role. */
export type Cast = { readonly [role: string]: readonly NodeId[] | undefined };

export const fundedLightClientsMax = 32;
export const genesisAccountsMax = 20_000;

function refuse(path: readonly string[], message: string): never {
  throw new SectionRefused(message, path);
}

const amountAt = (path: readonly string[], written: WrittenAmount): Unsigned =>
  fromBigInt(BigInt(written)) ?? refuse(path, 'is more than 2^256 − 1, the largest amount: write a smaller one');

export function planOf(options: LedgerOptions, cast: Cast): GenesisPlan {
  const { rules = 1, signatures, validators: chosen, stakes, leaders, turns, council, keys } = options;
  const idsOf = (role: string): NodeId[] => inIdOrder(cast[role] ?? []);
  const count = typeof chosen === 'number' ? chosen : options.setSizeMax;
  const nodes = typeof chosen === 'object' ? inIdOrder(chosen) : idsOf('validator').slice(0, count);
  const validators = nodes.map((node) => ({
    node,
    stake: Object.hasOwn(stakes, node) ? amountAt(['stakes', node], stakes[node]!) : amountAt(['stake'], options.stake),
  }));
  const defaultBalance = amountAt(['balance'], options.balance);
  // With a balance of 0 and listed validators the genesis does not depend on `nodes`, so a deployed network can grow.
  const funded =
    defaultBalance === 0
      ? []
      : [
          ...idsOf('validator'),
          ...idsOf('sponsor'),
          ...idsOf('contributor'),
          ...idsOf('light-client').slice(0, fundedLightClientsMax),
        ];
  const balances = new Map([...nodes, ...funded].map((name) => [name, defaultBalance]));
  for (const [name, written] of Object.entries(options.balances)) {
    balances.set(name, amountAt(['balances', name], written));
  }
  const accounts = [...balances]
    .map(([name, balance]) => ({ name, balance }))
    .sort((a, b) => compareText(a.name, b.name));
  const parameters = Object.fromEntries(
    parameterNames.map((name) => [name, amountAt([name], options[name])]),
  ) as Parameters;
  const ofModules: PlanOfModules = {};
  for (const module of ledgerModules) Object.assign(ofModules, module.options?.plan(options));
  return {
    ...(rules > 1 && { rules }),
    signatures,
    validators,
    leaders,
    ...(turns && { turns }),
    accounts,
    council,
    parameters,
    ...ofModules,
    keys,
  };
}

/** Every name whose account key the genesis needs, sorted. The nodes of `plan.validators` also need a vote key. */
export const namesIn = ({ accounts, council }: GenesisPlan): string[] =>
  [...new Set([...accounts.map(({ name }) => name), ...council.members])].sort(compareText);

/** The sum of all balances and stakes, which may be too large. */
export const supplyOf = ({ accounts, validators }: GenesisPlan): bigint =>
  [...accounts.map(({ balance }) => balance), ...validators.map(({ stake }) => stake)].reduce(
    (sum, one) => sum + toBigInt(one),
    0n,
  );

function refuseRepeated(path: readonly string[], names: readonly string[]): void {
  const repeated = names.find((name, index) => names.indexOf(name) < index);
  if (repeated !== undefined) refuse(path, `names ${repeated} twice: name it once`);
}

function checkValidators(
  options: LedgerOptions,
  { validators, leaders, parameters }: GenesisPlan,
  all: readonly NodeId[],
): void {
  const nodes = validators.map(({ node }) => node);
  if (nodes.length === 0) {
    refuse(['validators'], 'the genesis has no validator: add `validator: 4` under `nodes`, and name one here');
  }
  if (typeof options.validators === 'number' && options.validators > all.length) {
    refuse(['validators'], `asks for ${options.validators} of ${all.length} validator nodes: lower it, or add nodes`);
  }
  refuseRepeated(['validators'], nodes);
  const stranger = nodes.find((node) => !all.includes(node));
  if (stranger !== undefined) {
    refuse(['validators'], `${stranger} is no validator node of this scenario: remove it, or add nodes`);
  }
  if (nodes.length > parameters.setSizeMax) {
    refuse(
      ['validators'],
      `has ${nodes.length} validators, and setSizeMax is ${parameters.setSizeMax}: name fewer, or raise that`,
    );
  }
  for (const [key, named] of [
    ['stakes', Object.keys(options.stakes)],
    ['leaders', leaders],
  ] as const) {
    const other = named.find((node) => !nodes.includes(node));
    if (other !== undefined) {
      refuse([key], `${other} is no validator of the genesis: remove it here, or add it to \`validators\``);
    }
  }
  for (const { node, stake } of validators.filter((one) => powerOf(one.stake, parameters) === 0)) {
    const bound = isLess(stake, parameters.minimumStake) ? 'minimumStake' : 'stakePerPower';
    const path = Object.hasOwn(options.stakes, node) ? ['stakes', node] : ['stake'];
    refuse(
      path,
      `${node} stakes ${toBigInt(stake)}, and ${bound} is ${toBigInt(parameters[bound])}: raise the stake, or lower ${bound}`,
    );
  }
}

function checkAccounts({ supply, balances }: LedgerOptions, plan: GenesisPlan, cast: Cast): void {
  for (const [key, names] of [
    ['balances', Object.keys(balances)],
    ['council', plan.council.members],
  ] as const) {
    const stranger = names.find((name) => {
      const role = parseNodeId(name)?.role;
      return role !== undefined && !(Object.hasOwn(cast, role) && cast[role]!.includes(name));
    });
    if (stranger !== undefined) {
      refuse([key], `${stranger} is no node of this scenario: add the node, or use a name such as alice`);
    }
  }
  if (plan.accounts.length > genesisAccountsMax) {
    refuse(
      ['balances'],
      `the genesis has ${plan.accounts.length} accounts, and ${genesisAccountsMax} is the most: use fewer nodes`,
    );
  }
  const sum = supplyOf(plan);
  if (fromBigInt(sum) === undefined) {
    refuse(['balances'], 'balances and stakes add up to more than 2^256 − 1: lower them');
  }
  if (supply !== undefined && BigInt(supply) !== sum) {
    refuse(['supply'], `is ${supply}, but balances and stakes add up to ${sum}: correct them, or write ${sum}`);
  }
}

function checkKeys({ keys, signatures }: GenesisPlan): void {
  const owners = new Map<string, string>();
  for (const [name, pair] of Object.entries(keys)) {
    for (const [use, digits] of [
      ['account', voteKeyLengths.ed25519],
      ['vote', voteKeyLengths[signatures]],
    ] as const) {
      const key = pair[use];
      if (key === undefined) continue;
      const path = ['keys', name, use];
      if (key.length !== digits) {
        refuse(path, `has ${key.length} digits, and needs ${digits}: \`orrery chain init\` writes the keys`);
      }
      const owner = owners.get(`${use}/${key}`);
      if (owner !== undefined) refuse(path, `is also the ${use} key of ${owner}: give each name its own key`);
      owners.set(`${use}/${key}`, name);
    }
  }
}

/** Throws `SectionRefused` for a genesis that does not add up. */
export function checkGenesis(options: LedgerOptions, cast: Cast): void {
  const plan = planOf(options, cast);
  for (const name of parameterNames) {
    const { min } = parameterRules[name];
    if (isLess(plan.parameters[name], min)) refuse([name], `is too small: write at least ${min}`);
  }
  checkValidators(options, plan, cast['validator'] ?? []);
  checkAccounts(options, plan, cast);
  const { members, threshold } = plan.council;
  refuseRepeated(['council', 'members'], members);
  if (threshold > members.length) {
    refuse(
      ['council', 'threshold'],
      `${members.length} members cannot give ${threshold} approvals: lower it, or add members`,
    );
  }
  checkKeys(plan);
}
