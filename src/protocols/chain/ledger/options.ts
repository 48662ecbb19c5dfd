/** What a scenario may set under `ledger`: the genesis and the parameters. */
import * as Schema from 'effect/Schema';
import { SectionRefused, type PrepareInput, type SectionDefinition } from '../../../authoring/protocols/define.ts';
import { between, CountSchema, listOf, NodeIdSchema } from '../../../authoring/protocols/message-definitions.ts';
import { described, withDefault } from '../../../authoring/protocols/schemas/quantities.ts';
import type { DefaultsInput } from '../../../authoring/protocols/sections/section-defaults.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { makeNodeId } from '../../../kernel/ids.ts';
import { ledgerModules } from '../../ledger-modules/modules.ts';
import { isFounded } from '../migration.ts';
import { schemeNames } from '../simplex/signatures.ts';
import { leadersMax, validatorsMax } from '../simplex/votes.ts';
import type { UnwrittenLedgerKeys } from './module.ts';
import { openingOfLedger } from './opening.ts';
import { parameterRules } from './parameters.ts';
import { checkGenesis, fundedLightClientsMax, namesIn, planOf, type Cast, type LedgerOptions } from './plan.ts';
import { councilMax } from './transactions.ts';
import { checkTurns, turnAdvice, TurnsSchema } from './turn-options.ts';
import { unseatingRules } from './vote-keys.ts';

const text = (pattern: RegExp, expected: string) => Schema.String.check(Schema.isPattern(pattern, { expected }));

const namePattern = /^[a-z][a-z0-9-]{0,47}$/u;
const nameForm = 'a node id, or a word in lower case such as alice';
const Amount = Schema.Union([
  CountSchema,
  text(/^[0-9]{1,80}$/u, 'a whole number; in quotes if it has more than 15 digits'),
]);
const Hex = text(/^[0-9a-f]{1,200}$/u, 'a public key in lower-case hexadecimal');
const Amounts = Schema.Record(Schema.String, Amount);

const option = <S extends Schema.Top>(schema: S, usual: S['Encoded'], about: string) =>
  described(withDefault(schema, usual), about);

const usualCouncil = { members: ['council-a', 'council-b', 'council-c', 'council-d', 'council-e'], threshold: 3 };

const parameterFields = Object.fromEntries(
  Object.entries(parameterRules).map(([name, { usual, min, max, about }]) => [
    name,
    max === null ? option(Amount, usual, about) : option(between(min, max), usual, about),
  ]),
);

const moduleOptions = ledgerModules.flatMap(({ options }) => options ?? []);

const LedgerSchema = Schema.Struct({
  rules: described(
    Schema.optionalKey(between(1, unseatingRules)),
    "The version of the ledger's rules; by default 3, the newest. From 2 on, an account can replace its vote key. Under 3, a double vote under a replaced key also costs the seat, and room in the state has a price. A running chain adopts a later version by a proposal of `ledgerRules`.",
  ),
  signatures: option(
    Schema.Literals(schemeNames),
    'ed25519',
    'How validators sign votes. With bls a certificate has one signature.',
  ),
  validators: option(
    Schema.Union([Schema.Literal('all'), between(1, validatorsMax), listOf(NodeIdSchema, validatorsMax)]),
    'all',
    'The validator nodes of the first set: all (up to setSizeMax), the first few, or a list. The others follow, and may register.',
  ),
  stake: option(Amount, 10_000, 'The stake of each validator of the first set, on top of its balance.'),
  stakes: option(Amounts, {}, 'Other stakes, by node.'),
  leaders: option(
    listOf(NodeIdSchema, leadersMax),
    [],
    'The leaders of the first views. After them, validators take turns.',
  ),
  turns: TurnsSchema,
  balance: option(
    Amount,
    1_000_000,
    `The balance of each node of the chain, its market and inference. Of light clients, the first ${fundedLightClientsMax} get it.`,
  ),
  balances: option(Amounts, {}, `Other balances and further accounts, by name: ${nameForm}.`),
  supply: described(Schema.optionalKey(Amount), 'If given, balances and stakes must add up to it.'),
  council: option(
    Schema.Struct({
      members: option(
        listOf(text(namePattern, nameForm), councilMax),
        usualCouncil.members,
        'The names of their accounts.',
      ),
      threshold: option(between(1, councilMax), usualCouncil.threshold, 'How many members must sign an order.'),
      mayPause: described(
        Schema.optionalKey(Schema.Boolean),
        'Whether the council may pause the chain, and resume it. Only the genesis can allow that.',
      ),
    }),
    usualCouncil,
    'The multisig that may cancel a queued proposal, or queue a change without a vote.',
  ),
  ...parameterFields,
  ...Object.fromEntries(moduleOptions.flatMap(({ fields }) => Object.entries(fields))),
  open: described(
    Schema.optionalKey(Schema.Boolean),
    'Whether deployed nodes admit strangers, as light clients and as parties of the market.',
  ),
  keys: option(
    Schema.Record(Schema.String, Schema.Struct({ account: Hex, vote: Schema.optionalKey(Hex) })),
    {},
    'The public keys of a deployed network, by name, as `orrery chain init` writes them. `orrery run` derives its own from the names.',
  ),
});

const castOf = (counts: PrepareInput['counts']): Cast =>
  Object.fromEntries(
    Object.entries(counts).map(([role, length]) => [
      role,
      Array.from({ length }, (_, index) => makeNodeId(role, index)),
    ]),
  );

/** Validators do not know the nodes of other systems, so the section names their accounts. */
export function withNodeAccounts(section: ValueMap, cast: Cast): ValueMap {
  const { balance, balances } = section as unknown as LedgerOptions;
  const roles = ledgerModules.flatMap((module) => module.fundedRoles?.(section) ?? []);
  const nodes = roles.flatMap((role) => cast[role] ?? []);
  if (nodes.length === 0 || BigInt(balance) === 0n) return section;
  return { ...section, balances: { ...Object.fromEntries(nodes.map((node) => [node, balance])), ...balances } };
}

function withRules(
  section: ValueMap,
  input: DefaultsInput,
  unnamedRules: UnwrittenLedgerKeys['unnamedRules'],
): ValueMap {
  const isWritten = (path: readonly string[]): boolean => input.isWritten(['ledger', ...path]);
  const ofModules = moduleOptions.map((part) => part.withDefaults?.(section, { isWritten, unnamedRules }));
  return Object.assign({ rules: unnamedRules === 'newest' ? unseatingRules : 1 }, section, ...ofModules) as ValueMap;
}

function genesisCounts(section: ValueMap, counts: PrepareInput['counts']): PrepareInput['counts'] {
  return moduleOptions.reduce((current, part) => part.genesisCounts?.(section, current) ?? current, counts);
}

function prepare(written: ValueMap, input: PrepareInput): ValueMap {
  const counts = genesisCounts(written, input.counts);
  const section = withNodeAccounts(written, castOf(counts));
  const options = section as unknown as LedgerOptions;
  for (const part of moduleOptions) part.check?.(options);
  for (const key of ['balances', 'keys'] as const) {
    const name = Object.keys(options[key]).find((one) => !namePattern.test(one));
    if (name !== undefined) throw new SectionRefused(`is no name of an account: write ${nameForm}`, [key, name]);
  }
  checkTurns(options);
  checkGenesis(options, castOf(counts));
  return section;
}

function undeployable(section: ValueMap, counts: PrepareInput['counts']): string | undefined {
  const options = withNodeAccounts(section, castOf(counts)) as unknown as LedgerOptions;
  const [objection] = moduleOptions.flatMap((part) => part.undeployable?.(options) ?? []);
  if (objection !== undefined) return objection;
  let plan;
  try {
    plan = planOf(options, castOf(counts));
  } catch (error) {
    if (error instanceof SectionRefused) return `${error.path.join('.')} ${error.message}`;
    throw error;
  }
  const { keys, validators } = plan;
  const lacking = namesIn(plan).filter(
    (name) =>
      !Object.hasOwn(keys, name) || (keys[name]!.vote === undefined && validators.some(({ node }) => node === name)),
  );
  if (lacking.length === 0) return undefined;
  const names = lacking.length === 1 ? lacking[0]! : `${lacking[0]!} and ${lacking.length - 1} more`;
  return `\`keys\` lacks the public keys of ${names}, and keys derived from names are not secret: run \`orrery chain init\``;
}

function whyNotInvited(
  section: ValueMap,
  counts: PrepareInput['counts'],
  nodes: readonly string[],
): string | undefined {
  const options = withNodeAccounts(section, castOf(counts)) as unknown as LedgerOptions;
  let names: readonly string[];
  try {
    names = namesIn(planOf(options, castOf(counts)));
  } catch (error) {
    if (error instanceof SectionRefused) return undefined; // `prepare` reports it.
    throw error;
  }

  const node = nodes.find((one) => names.includes(one));
  const remedy = 'list it in the roster, or give it no balance and no stake, and pay it after it has joined';
  return node && `the genesis needs the key of ${node}, but an invited node makes its key when it joins: ${remedy}`;
}

export const ledgerSection: SectionDefinition = {
  key: 'ledger',
  about: 'The genesis of the chain: validators, accounts, council and parameters.',
  schema: LedgerSchema as unknown as SectionDefinition['schema'],
  withDefaults: (section, input) => withRules(section, input, isFounded(section) ? 'first' : 'newest'),
  migration: { withDefaults: (section, input) => withRules(section, input, 'first') },
  prepare,
  advise: (section, counts) => [
    ...moduleOptions.flatMap((part) => part.advise?.(section, counts) ?? []),
    ...turnAdvice(ledgerOptionsOf({ ledger: section })),
  ],
  undeployable,
  whyNotInvited,
  opening: openingOfLedger,
};

export function ledgerOptionsOf(config: ValueMap): LedgerOptions {
  return config[ledgerSection.key] as unknown as LedgerOptions;
}
