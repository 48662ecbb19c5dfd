/**
 * `orrery chain init`: makes the identities and wallets of a new network, and writes its scenario with their public
 * keys.
 *
 * The scenario lists each validator and balance of the genesis, so nodes that are added later do not change the chain.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { SectionRefused } from '../../../authoring/protocols/define.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { toHex } from '../../../kernel/encoding/bytes.ts';
import { parseNodeId } from '../../../kernel/ids.ts';
import type { Unsigned } from '../../../kernel/numbers/integers.ts';
import { counted } from '../../../kernel/text/plain-words.ts';
import { makeKeyFiles } from '../../../live/service/network/key-files.ts';
import { nodeIdsOf } from '../../../live/service/network/roster.ts';
import { keepEarlierContent } from '../../../platform/own-files.ts';
import { primitivesNode } from '../../../platform/primitives.ts';
import { orRefuse } from '../../../platform/refused.ts';
import { shellWord } from '../../../platform/user-shell.ts';
import { replaceFile } from '../../../platform/whole-file.ts';
import type { KeyUse } from '../../../protocols/chain/acts.ts';
import { genesisOf } from '../../../protocols/chain/ledger/genesis.ts';
import { ledgerOptionsOf, withNodeAccounts } from '../../../protocols/chain/ledger/options.ts';
import {
  checkGenesis,
  namesIn,
  planOf,
  type GenesisPlan,
  type NamedKeys,
} from '../../../protocols/chain/ledger/plan.ts';
import { simplexOptionsOf } from '../../../protocols/chain/simplex/options.ts';
import { schemeOf, type SchemeName } from '../../../protocols/chain/simplex/signatures.ts';
import { validatorsMax } from '../../../protocols/chain/simplex/votes.ts';
import { ledgerModules } from '../../../protocols/ledger-modules/modules.ts';
import { withRolesSeenFrom } from '../../../scenario/load-roles.ts';
import { loadScenario, type Loaded } from '../../../scenario/load.ts';
import { problemText } from '../../../scenario/problems.ts';
import { nodeAt } from '../../../scenario/text/source.ts';
import { yamlText } from '../../../scenario/text/yaml-text.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';
import { keepSecretsOutOfGit, refuseForeignFolder } from '../../../terminal/deployment-folder.ts';
import { scenarioFile } from '../../../terminal/scenario-names.ts';
import { readFile, replaceFile as replaceChainFile, type Files } from './files.ts';
import { amountOf, countOf, decimal, folderOf, isName, walletFileOf, type Call } from './flags.ts';
import { openNetworkOf } from './open-genesis.ts';
import type { Shown } from './outcomes.ts';
import { timeNow } from './trusting.ts';
import { usualChain, usualMarket } from './usual-scenarios.ts';
import { derivedSecret, identityIn, makeWallet, nodeSecretOf, readWallet } from './wallets.ts';

type LoadedScenario = Extract<Loaded, { kind: 'loaded' }>;

const usualBalance = 1_000_000;

function balanceOverride(account: string): string {
  const [name = '', ...amount] = account.split('=');
  if (!isName(name)) {
    throw new CommandRefused(`--account ${account}: a name has lower-case letters, digits and dashes, such as alice`);
  }
  return `ledger.balances.${name}="${decimal(amount.length === 0 ? usualBalance : amountOf(amount.join('='), `the balance of ${name}`))}"`;
}

/** `--set` may remove all requesters. Their section is then refused, and is left out. */
async function loadUsualMarket(request: Parameters<typeof loadScenario>[0]): Promise<Loaded> {
  const loaded = await loadScenario({ ...request, text: yamlText(usualMarket) });
  if (loaded.kind !== 'refused' || loaded.problems.every(({ path }) => path !== 'requesters')) return loaded;

  const { requesters: _, ...others } = usualMarket;
  return loadScenario({ ...request, text: yamlText(others) });
}

/** A scenario as the command gives it, which may be invalid. */
type Asked = { readonly loaded: Loaded; readonly file: string };

async function load(
  { flags, engine }: Call,
  given: string | undefined,
  changes: readonly string[] = [],
): Promise<Asked> {
  if (given !== undefined && flags.market === true) {
    throw new CommandRefused(`--market stands for a scenario: leave out ${given}, or give that \`ledger.market\``);
  }
  const count =
    flags.validators === undefined ? undefined : countOf(flags.validators, '--validators', 1, validatorsMax);
  const file = given === undefined ? 'the new scenario' : await scenarioFile(given);
  const overrides = [
    ...(count === undefined ? [] : [`nodes.validator=${count}`]),
    ...(flags.account ?? []).map(balanceOverride),
    ...(flags.set ?? []),
    ...changes,
  ];
  const text = given === undefined ? { text: yamlText(usualChain) } : {};
  const request = { file, overrides, orExpects: 'a transfer was finalized', systems: (await engine()).systems };
  const loaded = await (flags.market === true ? loadUsualMarket(request) : loadScenario({ ...request, ...text }));
  return { loaded, file };
}

/** Shows the notes on a scenario. Throws `CommandRefused` unless a chain can be founded from it. */
function accept({ terminal }: Call, { loaded, file }: Asked): LoadedScenario {
  if (loaded.kind === 'refused') {
    for (const problem of loaded.problems) terminal.words(problemText(problem));
    throw new CommandRefused(`${file} is invalid, and nothing was written`);
  }
  for (const note of loaded.notes) terminal.words(note);
  if (loaded.scenario.sections['ledger'] !== undefined) return loaded;
  throw new CommandRefused(`${file} has no validators: add \`validator: 4\` to its nodes`);
}

/** Builds the plan of a chain's genesis from a scenario. Throws `CommandRefused` if the genesis does not add up. */
export function planIn({ scenario, place }: LoadedScenario, keys?: NamedKeys): GenesisPlan {
  const cast = Object.fromEntries(
    Object.entries(scenario.nodes).map(([role, indices]) => [role, nodeIdsOf({ [role]: indices })]),
  );
  const ledger = withNodeAccounts(scenario.sections['ledger']!, cast);
  const options = { ...ledgerOptionsOf({ ledger }), ...(keys === undefined ? {} : { keys }) };
  try {
    for (const module of ledgerModules) module.options?.check?.(options);
    checkGenesis(options, cast);
  } catch (error) {
    if (!(error instanceof SectionRefused)) throw error;
    throw new CommandRefused(problemText({ ...place(['ledger', ...error.path]), message: error.message }));
  }
  return planOf(options, cast);
}

/** The public key that a deployed node derives from its identity. */
function derivedKey(keysFolder: string, node: string, use: KeyUse, scheme: SchemeName): string {
  const secret = derivedSecret(node, identityIn(keysFolder, node), use);
  return toHex(schemeOf(primitivesNode, scheme).publicKey(secret));
}

/**
 * Other nodes sign their own transactions, but a validator's stake belongs to a wallet, which need not be on its
 * machine. A wallet is made only for a name whose account the scenario does not give.
 */
function keysOf(plan: GenesisPlan, call: Call, { isFounded }: { readonly isFounded: boolean }): NamedKeys {
  const keysFolder = join(folderOf(call), 'keys');
  return Object.fromEntries(
    namesIn(plan).map((name) => {
      const role = parseNodeId(name)?.role;
      const wallet = walletFileOf(name, call);
      if (role !== undefined && role !== 'validator') {
        return [name, { account: derivedKey(keysFolder, name, 'account', 'ed25519') }];
      }
      const given = Object.hasOwn(plan.keys, name) ? plan.keys[name]!.account : undefined;
      const account = given ?? (existsSync(wallet) ? readWallet(wallet).account : makeWallet(wallet));
      if (role === undefined) return [name, { account }];
      // A founded chain keeps the vote key of its genesis, even if the validator has replaced that key since. With the
      // node's present key, the genesis would be that of another chain.
      const first = isFounded && given !== undefined ? plan.keys[name]!.vote : undefined;
      return [name, { account, vote: first ?? derivedKey(keysFolder, name, 'vote', plan.signatures) }];
    }),
  );
}

function makeWalletsOfNodes(plan: GenesisPlan, call: Call): void {
  for (const name of namesIn(plan)) {
    const secret = nodeSecretOf(name, call);
    if (secret !== undefined) makeWallet(walletFileOf(name, call), secret);
  }
}

const writeAmount = (amount: Unsigned): number | string => (typeof amount === 'number' ? amount : decimal(amount));

/** A chain whose module has deadlines in blocks gets steady blocks, unless its scenario decides. */
function steadinessOf({ scenario: { sections } }: LoadedScenario): { isAdded: boolean; note: string } | undefined {
  const { steadyBlocks } = simplexOptionsOf(sections);
  const module = ledgerModules.find(({ options }) => options?.needsSteadyBlocks?.(ledgerOptionsOf(sections)));
  if (module === undefined || steadyBlocks === true) return undefined;
  const isAdded = steadyBlocks === undefined;
  const setting = isAdded
    ? 'now has `simplex.steadyBlocks: true`, so that no sender'
    : 'has `simplex.steadyBlocks: false`, so any sender';
  return { isAdded, note: `The scenario ${setting} can shorten the deadlines of ${module.title}.` };
}

const earlierRulesNotes: Readonly<Record<number, string>> = {
  1: 'This market has rules 1, under which checking does not pay. `ledger.market.rules: 5` founds one where it does.',
  2: 'This market has rules 2, under which one requester can hold up all others. With `ledger.market.rules: 5` they take turns.',
  3: 'This market has rules 3, under which an owner of data is paid for a round that it withholds. With `ledger.market.rules: 5` it loses stake.',
  4: 'This market has rules 4, under which a model has at most about 120,000 weights. With `ledger.market.rules: 5` it may have 500,000.',
};

const fixedKeysNote =
  'This chain has rules 1, under which a lost or stolen vote key cannot be replaced. With `ledger.rules: 3` it can.';

const heading = '# Written by orrery chain init. `ledger` is the genesis: any change of it makes another chain.\n';

/** The section `ledger` with every default written out, so that the chain depends on no release's defaults. */
function ledgerWords({ scenario }: LoadedScenario, plan: GenesisPlan): ValueMap {
  return {
    ...scenario.sections['ledger'],
    validators: plan.validators.map(({ node }) => node),
    balance: 0,
    balances: Object.fromEntries(plan.accounts.map(({ name, balance }) => [name, writeAmount(balance)])),
    keys: plan.keys,
  };
}

function scenarioText(loaded: LoadedScenario, file: string, folder: string, plan: GenesisPlan): string {
  const { scenario, words } = loaded;
  const steady =
    steadinessOf(loaded)?.isAdded === true
      ? { simplex: { ...(words['simplex'] as ValueMap | undefined), steadyBlocks: true } }
      : {};
  const ledger = ledgerWords(loaded, plan);
  const { roles } = withRolesSeenFrom(scenario, file, folder, new Map());
  const own = words['roles'] === undefined ? {} : { roles };
  return heading + yamlText({ ...words, ...own, ...steady, ledger });
}

/** The checkpoint of the genesis block. */
export function firstCheckpointOf(plan: GenesisPlan): Omit<Files['checkpoint'], 'written'> {
  const { keys, signatures, parameters } = plan;
  const { digest, set } = genesisOf(plan, {
    account: (name) => keys[name]!.account,
    vote: (name) => keys[name]!.vote!,
  });
  return { chain: digest, height: 0, digest, signatures, unbondingBlocks: parameters.unbondingBlocks, set };
}

/** The digest of the chain that a scenario gives with the keys of the folder; undefined if it gives none. */
function findChain({ loaded }: Asked, call: Call): string | undefined {
  if (loaded.kind === 'refused' || loaded.scenario.sections['ledger'] === undefined) return undefined;
  try {
    return firstCheckpointOf(planIn(loaded, keysOf(planIn(loaded), call, { isFounded: true }))).chain;
  } catch (error) {
    if (error instanceof CommandRefused) return undefined;
    throw error;
  }
}

/** No override, and then those that select each earlier version of the rules at a path that the scenario leaves out. */
function listRulesChanges({ loaded }: Asked, path: string): string[][] {
  const keys = path.split('.');
  if (loaded.kind === 'refused' || nodeAt(loaded.root, keys) !== undefined) return [[]];
  const newest = keys.reduce<unknown>((value, key) => Object(value)[key], loaded.scenario.sections) ?? 1;
  return [[], ...Array.from({ length: Number(newest) - 1 }, (_, index) => [`${path}=${index + 1}`])];
}

/**
 * The scenario under the rules of the folder's chain, which may have been founded when other rules were the default.
 * Undefined if no version of the rules gives that chain.
 */
async function loadFounded(
  call: Call,
  given: string | undefined,
  asked: Asked,
  chain: string,
): Promise<Asked | undefined> {
  for (const ofLedger of listRulesChanges(asked, 'ledger.rules')) {
    for (const ofMarket of listRulesChanges(asked, 'ledger.market.rules')) {
      const changes = [...ofLedger, ...ofMarket];
      const candidate = changes.length === 0 ? asked : await load(call, given, changes);
      if (findChain(candidate, call) === chain) return candidate;
    }
  }
  return undefined;
}

export async function init(call: Call, given: string | undefined): Promise<Shown> {
  const folder = folderOf(call);
  const scenarioPath = join(folder, 'chain.yaml');
  const genesisPath = join(folder, 'genesis.json');
  if (!existsSync(join(folder, 'wallets'))) orRefuse('read', folder, () => refuseForeignFolder(folder));
  const asked = await load(call, given);
  const before = existsSync(genesisPath) ? await readFile('checkpoint', genesisPath) : undefined;
  const founded = before && (await loadFounded(call, given, asked, before.chain));
  const loaded = accept(call, founded ?? asked);
  const unkeyed = planIn(loaded);
  orRefuse('write', folder, () => keepSecretsOutOfGit(folder));
  const identities = makeKeyFiles(join(folder, 'keys'), nodeIdsOf(loaded.scenario.nodes));
  if (identities.kind === 'refused') throw new CommandRefused(problemText(identities.problems[0]!));
  const plan = planIn(loaded, keysOf(unkeyed, call, { isFounded: before !== undefined }));
  const first = firstCheckpointOf(plan);
  const { chain } = first;
  if (before !== undefined && before.chain !== chain) {
    throw new CommandRefused(`${folder} holds another chain, which stays as it is: name a new folder with --net`);
  }
  // The owner may have edited the scenario of a chain that exists.
  if (before === undefined || !existsSync(scenarioPath)) {
    const text = scenarioText(loaded, asked.file, folder, plan);
    keepEarlierContent(scenarioPath, text, call.terminal.words);
    replaceFile(scenarioPath, text, { flush: true });
    const steadiness = steadinessOf(loaded);
    if (steadiness !== undefined) call.terminal.words(steadiness.note);
    const market = loaded.scenario.sections['ledger']?.['market'] as ValueMap | undefined;
    const rulesNote = market && earlierRulesNotes[Number(market['rules'])];
    if (rulesNote !== undefined) call.terminal.words(rulesNote);
    if (plan.rules === undefined) call.terminal.words(fixedKeysNote);
  }
  const ledger = ledgerWords(loaded, plan);
  const { sections } = loaded.scenario;
  const open = ledger['open'] === true && { network: openNetworkOf(ledger, sections, identities.publicKeys) };
  const genesis = { ...first, written: before?.written ?? timeNow(), ...open };
  // A chain that exists may have been opened, or may have got more nodes.
  if (before === undefined || (open && given !== undefined)) await replaceChainFile('checkpoint', genesisPath, genesis);
  makeWalletsOfNodes(plan, call);
  return shownNetwork(call, plan, { chain, scenario: scenarioPath, checkpoint: genesisPath });
}

function shownNetwork(
  call: Call,
  plan: GenesisPlan,
  made: { chain: string; scenario: string; checkpoint: string },
): Shown {
  const folder = folderOf(call);
  const wallets = Object.keys(plan.keys).filter((name) => existsSync(walletFileOf(name, call)));
  const funded = plan.accounts
    .filter(({ name, balance }) => balance !== 0 && wallets.includes(name))
    .map(({ name }) => name);
  const [from] = [...funded.filter((name) => parseNodeId(name) === undefined), ...funded];
  const to = [...funded, ...wallets].find((name) => name !== from);
  const net = call.flags.net === undefined ? '' : ` --net ${shellWord(folder)}`;
  const next = [
    `npx orrery chain start${net}`,
    ...(from === undefined || to === undefined ? [] : [`npx orrery chain transfer ${to} 100 --from ${from}${net}`]),
  ];
  const accounts = Object.fromEntries(Object.entries(plan.keys).map(([name, { account }]) => [name, account]));
  return {
    json: { ...made, accounts, wallets, next },
    lines: [
      `The chain ${made.chain} begins with ${counted(plan.validators.length, 'validator')}.`,
      `${made.scenario} is its scenario, and ${made.checkpoint} its first checkpoint. Both are public.`,
      `${join(folder, 'keys')} and ${join(folder, 'wallets')} are secret. Back them up.`,
      'Next, with a second terminal after `start`:',
      ...next.map((line) => `  ${line}`),
    ],
  };
}
