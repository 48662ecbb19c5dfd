/** Declares `orrery chain`. The implementations are imported when they are needed. */
import { Option, type Command } from 'commander';
import { examples, type Example } from '../../../terminal/examples.ts';
import type { Surroundings } from '../../../terminal/surroundings.ts';
import type { Verbs } from '../../../terminal/verbs.ts';
import type { Call, ChainFlags } from './flags.ts';
import type { ModuleView } from './module-view.ts';
import type { Shown } from './outcomes.ts';

type End = (exitCode: number) => void;
type Implementation = (call: Call<never>, ...parameters: never[]) => Shown | Promise<Shown>;

/** A subcommand whose result can be printed as text or as JSON. */
export interface Verb {
  /** The name and the arguments, as in `block [height]`. */
  readonly usage: string;
  readonly about: string;
  /** The arguments of the example in the help, without the verb's name. */
  readonly example?: string;
  readonly flags: () => Option[];
  readonly load: () => Promise<Implementation>;
}

/** An option that may be given several times, and collects its values in a list. */
export const repeated = (usage: string, about: string): Option =>
  new Option(usage, `${about}; may be repeated`).argParser((value: string, values: readonly string[] = []) => [
    ...values,
    value,
  ]);
const from = (): Option =>
  new Option('--from <wallet>', 'the wallet that signs: a name or a file').makeOptionMandatory();

/** The flags of a verb that needs only the network's folder. */
export const folderFlags = (): Option[] => [
  new Option('--net <dir>', 'the folder of the network (default: $ORRERY_CHAIN or chain)'),
];
const nodeFlags = (): Option[] => [
  ...folderFlags(),
  new Option('--node <node>', 'ask only this validator: its id, or the address of its control server'),
  new Option('--token-file <file>', "the token of the control server (default: that of the network's folder)"),
];
/** The flags of a verb that reads from a validator and verifies the answer. */
export const readingFlags = (): Option[] => [
  ...nodeFlags(),
  new Option(
    '--checkpoint <file>',
    "verify against this checkpoint (default: in a member's folder its genesis, and else your validator's word for the set)",
  ),
];
/** The flags of a verb that signs and sends a transaction. */
export const sendingFlags = (): Option[] => [
  from(),
  new Option('--fee <amount>', 'the fee (default: minimumFee)'),
  new Option(
    '--nonce <n>',
    "the nonce (default: that of an equal command that had no outcome, or else the account's next)",
  ),
  new Option('--timeout <seconds>', 'how long to try').default('60'),
  new Option('--no-wait', 'end when a validator has taken the transaction, before it is final'),
  ...readingFlags(),
];
const initFlags = (): Option[] => [
  new Option('--market', 'found an open market for training, with auditors, a requester and a provider'),
  new Option('--validators <n>', 'the number of validator nodes (default: that of the scenario, or 4)'),
  repeated('--account <name[=balance]>', 'a wallet with tokens (default balance: 1000000)'),
  repeated('--set <path=value>', 'replace one value of the scenario'),
  ...folderFlags(),
];
const startFlags = (): Option[] => [
  new Option('--log-level <level>', 'what the nodes log; info shows each vote')
    .choices(['debug', 'info', 'warn', 'error'])
    .default('warn'),
  new Option('--host <name>', 'at the first start: the name by which others reach this machine (default: 127.0.0.1)'),
  new Option('--port <n>', 'at the first start: the lowest port of the nodes (default: 4001)'),
  ...folderFlags(),
];
const roundFlags = (): Option[] => [
  new Option('--round <n>', 'the round to show (default: the last closed one)'),
  ...readingFlags(),
];
const signingFlags = (): Option[] => [from(), ...folderFlags()];
const offlineFlags = (): Option[] => [
  new Option('--checkpoint <file>', 'the checkpoint that you trust').makeOptionMandatory(),
];

const loadCommand =
  <Name extends string>(load: () => Promise<Record<NoInfer<Name>, Implementation>>, name: Name) =>
  async (): Promise<Implementation> =>
    (await load())[name];
const reads = () => import('./reading.ts');
const actions = () => import('./actions.ts');
const trusting = () => import('./trusting.ts');
const wallets = () => import('./wallets.ts');
const council = () => import('./council.ts');

const networkVerbs = (): readonly Verb[] => [
  {
    usage: 'init [scenario]',
    about: 'make the keys and the genesis of a network',
    example: '--account alice',
    flags: initFlags,
    load: loadCommand(() => import('./init.ts'), 'init'),
  },
  {
    usage: 'start [nodes...]',
    about: 'run the nodes of this machine until interrupted; deploy them if necessary',
    flags: startFlags,
    load: loadCommand(() => import('./start.ts'), 'start'),
  },
];

const readingVerbs = (): readonly Verb[] => [
  { usage: 'status', about: 'show where each validator stands', flags: nodeFlags, load: loadCommand(reads, 'status') },
  {
    usage: 'block [height]',
    about: 'show a final block, by default the newest',
    example: '7',
    flags: readingFlags,
    load: loadCommand(reads, 'block'),
  },
  {
    usage: 'account <account>',
    about: 'show the balance and stake of an account',
    example: 'alice',
    flags: readingFlags,
    load: loadCommand(reads, 'account'),
  },
  {
    usage: 'validators',
    about: 'show the validator set and the candidates',
    flags: readingFlags,
    load: loadCommand(reads, 'validators'),
  },
  {
    usage: 'parameters',
    about: 'show the parameters of the ledger',
    flags: readingFlags,
    load: loadCommand(reads, 'parameters'),
  },
  {
    usage: 'model <job>',
    about: 'show the current model of a training job, and who earned it',
    example: 'JOB',
    flags: roundFlags,
    load: loadCommand(reads, 'model'),
  },
];

const actionVerbs = (): readonly Verb[] => [
  {
    usage: 'transfer <to> <amount>',
    about: 'send tokens to an account',
    example: 'bob 100 --from alice',
    flags: sendingFlags,
    load: loadCommand(actions, 'transfer'),
  },
  {
    usage: 'stake <amount>',
    about: 'bond tokens as stake',
    example: '5000 --from alice',
    flags: sendingFlags,
    load: loadCommand(actions, 'stake'),
  },
  {
    usage: 'unstake <amount>',
    about: 'begin to unbond stake',
    example: '5000 --from alice',
    flags: sendingFlags,
    load: loadCommand(actions, 'unstake'),
  },
  {
    usage: 'register <node>',
    about: "let a node vote with the sender's stake",
    example: 'validator-04 --from alice',
    flags: sendingFlags,
    load: loadCommand(actions, 'register'),
  },
  {
    usage: 'unjail',
    about: 'let a jailed validator stand for election again',
    example: '--from validator-02',
    flags: sendingFlags,
    load: loadCommand(actions, 'unjail'),
  },
  {
    usage: 'propose <title> <changes...>',
    about: 'propose new parameters',
    example: 'Fees minimumFee=2 --from validator-00',
    flags: sendingFlags,
    load: loadCommand(actions, 'propose'),
  },
  {
    usage: 'vote <proposal> <choice>',
    about: 'vote for, against or abstain',
    example: 'PROPOSAL for --from validator-01',
    flags: sendingFlags,
    load: loadCommand(actions, 'vote'),
  },
  {
    usage: 'proposal [proposal]',
    about: 'show a proposal, by default all open ones',
    flags: readingFlags,
    load: loadCommand(reads, 'proposal'),
  },
];

const proofVerbs = (): readonly Verb[] => [
  {
    usage: 'checkpoint <file>',
    about: 'write the newest final block as a checkpoint',
    example: 'today.json',
    flags: readingFlags,
    load: loadCommand(trusting, 'checkpoint'),
  },
  {
    usage: 'trust <file>',
    about: 'have validators sync from a checkpoint',
    example: 'today.json --node validator-03',
    flags: nodeFlags,
    load: loadCommand(trusting, 'trust'),
  },
  {
    usage: 'prove <key> <file>',
    about: 'write an entry of the state with its proof',
    example: 'account/alice proof.json',
    flags: readingFlags,
    load: loadCommand(trusting, 'prove'),
  },
  {
    usage: 'verify <file>',
    about: 'verify a proof without a network',
    example: 'proof.json --checkpoint chain/genesis.json',
    flags: offlineFlags,
    load: loadCommand(trusting, 'verify'),
  },
];

const keyVerbs = (): readonly Verb[] => [
  {
    usage: 'new <wallet>',
    about: 'make a wallet, and print its account',
    example: 'carol',
    flags: folderFlags,
    load: loadCommand(wallets, 'newKey'),
  },
  {
    usage: 'show <wallet>',
    about: 'print the account of a wallet',
    example: 'carol',
    flags: folderFlags,
    load: loadCommand(wallets, 'showKey'),
  },
  {
    usage: 'replace <node>',
    about: "replace the sender's lost or stolen vote key by the key that this node has now",
    example: 'validator-01 --from validator-01',
    flags: sendingFlags,
    load: loadCommand(actions, 'replaceKey'),
  },
];

const councilVerbs = (): readonly Verb[] => [
  {
    usage: 'show [file]',
    about: 'show the council, or the order in a file',
    flags: readingFlags,
    load: loadCommand(council, 'show'),
  },
  {
    usage: 'schedule <file> <title> <changes...>',
    about: 'write an order that queues new parameters without a vote',
    example: 'order.json Fees minimumFee=2',
    flags: readingFlags,
    load: loadCommand(council, 'schedule'),
  },
  {
    usage: 'cancel <file> <proposal>',
    about: 'write an order that cancels a queued proposal',
    example: 'order.json PROPOSAL',
    flags: readingFlags,
    load: loadCommand(council, 'cancel'),
  },
  {
    usage: 'members <file> <threshold> <accounts...>',
    about: 'write an order that replaces the council',
    example: 'order.json 2 alice bob',
    flags: readingFlags,
    load: loadCommand(council, 'members'),
  },
  {
    usage: 'pause <file>',
    about: 'write an order that pauses the chain',
    example: 'order.json',
    flags: readingFlags,
    load: loadCommand(council, 'pause'),
  },
  {
    usage: 'resume <file>',
    about: 'write an order that ends the pause',
    example: 'order.json',
    flags: readingFlags,
    load: loadCommand(council, 'resume'),
  },
  {
    usage: 'sign <file>',
    about: 'add a signature to an order, without a network',
    example: 'order.json --from council-a',
    flags: signingFlags,
    load: loadCommand(council, 'sign'),
  },
  {
    usage: 'send <files...>',
    about: 'send an order with the signatures of all its copies',
    example: 'order.json --from alice',
    flags: sendingFlags,
    load: loadCommand(council, 'sendOrder'),
  },
];

type LoadView = () => Promise<ModuleView>;

/** For each command that is declared in full, the views that other systems have added. */
const viewsOf = new WeakMap<Command, LoadView[]>();

/** Returns the example of each verb. */
function addVerbs(
  parent: Command,
  path: string,
  listed: readonly Verb[],
  surroundings: Surroundings,
  end: End,
): Example[] {
  return listed.map(({ usage, about, example = '', flags: makeFlags, load }) => {
    const command = parent.command(usage).description(about);
    for (const option of makeFlags()) command.addOption(option);
    const line = `orrery ${`${path} ${command.name()} ${example}`.trim()}` as const;
    command
      .option('--json', 'print the result as JSON')
      .addHelpText('after', examples([about, line], ['the same, with the result as JSON', `${line} --json`]))
      .action(async () => {
        const flags = command.opts<ChainFlags>();
        const [{ show }, verb] = await Promise.all([import('./outcomes.ts'), load()]);
        const views = await Promise.all((viewsOf.get(parent) ?? []).map((loadView) => loadView()));
        const called = () =>
          verb({ ...surroundings, flags: flags as never, views }, ...(command.processedArgs as never[]));
        end(await show(called, flags.json === true, surroundings.terminal));
      });
    return [about, line];
  });
}

function addChain(program: Command, surroundings: Surroundings, end: End, inFull: boolean): void {
  const chain = program
    .command('chain')
    .description('start and operate a live ledger: accounts, stake, governance, proofs')
    .helpCommand(false)
    .addHelpText(
      'after',
      examples(
        ['make a network of four validators with two wallets', 'orrery chain init --account alice --account bob'],
        ['send tokens, and wait until that is final', 'orrery chain transfer bob 100 --from alice'],
      ),
    );
  if (!inFull) return;
  viewsOf.set(chain, []);
  addVerbs(
    chain,
    'chain',
    [...networkVerbs(), ...readingVerbs(), ...actionVerbs(), ...proofVerbs()],
    surroundings,
    end,
  );
  const groups = [
    ['key', 'make and show wallets, and replace a vote key', keyVerbs()],
    ['council', 'write, sign and send orders of the council', councilVerbs()],
  ] as const;
  for (const [name, about, listed] of groups) {
    const group = chain.command(name).description(about).helpCommand(false);
    const [first, second] = addVerbs(group, `chain ${name}`, listed, surroundings, end);
    group.addHelpText('after', examples(first!, second!));
  }
}

/** Adds the verbs and the view of a module of the ledger. Its system must come after the chain in the registry. */
export function extendChain(
  program: Command,
  surroundings: Surroundings,
  end: End,
  module: { readonly verbs: readonly Verb[]; readonly loadView: LoadView },
): void {
  const chain = program.commands.find((command) => command.name() === 'chain' && viewsOf.has(command));
  if (chain === undefined) return;
  viewsOf.get(chain)?.push(module.loadView);
  addVerbs(chain, 'chain', module.verbs, surroundings, end);
}

/** Adds verbs with the outcomes of `orrery chain` to a module's own command. */
export function addModuleVerbs(
  parent: Command,
  surroundings: Surroundings,
  end: End,
  module: { readonly verbs: readonly Verb[]; readonly loadView: LoadView },
): void {
  viewsOf.set(parent, [module.loadView]);
  addVerbs(parent, parent.name(), module.verbs, surroundings, end);
}

export const verbs: Verbs = { chain: addChain };
