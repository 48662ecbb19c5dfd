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

/** `example` has the words after the verb's name. */
export type Verb = readonly [
  usage: string,
  about: string,
  example: string,
  flags: () => Option[],
  load: () => Promise<Implementation>,
];

export const repeated = (usage: string, about: string): Option =>
  new Option(usage, `${about}; may be repeated`).argParser((value: string, values: readonly string[] = []) => [
    ...values,
    value,
  ]);
const from = (): Option =>
  new Option('--from <wallet>', 'the wallet that signs: a name or a file').makeOptionMandatory();

export const local = (): Option[] => [
  new Option('--net <dir>', 'the folder of the network (default: $ORRERY_CHAIN or chain)'),
];
const asking = (): Option[] => [
  ...local(),
  new Option('--node <node>', 'ask only this validator: its id, or the address of its control server'),
  new Option('--token-file <file>', "the token of the control server (default: that of the network's folder)"),
];
export const reading = (): Option[] => [
  ...asking(),
  new Option(
    '--checkpoint <file>',
    "verify against this checkpoint (default: the asked validator's own word for the set)",
  ),
];
export const sending = (): Option[] => [
  from(),
  new Option('--fee <amount>', 'the fee (default: minimumFee)'),
  new Option('--nonce <n>', "the nonce; with it the command is safe to repeat (default: the account's next)"),
  new Option('--timeout <seconds>', 'how long to try').default('60'),
  new Option('--no-wait', 'end when a validator has taken the transaction, before it is final'),
  ...reading(),
];
const founding = (): Option[] => [
  new Option('--market', 'found an open market for training, with auditors, a requester and a provider'),
  new Option('--validators <n>', 'the number of validator nodes (default: that of the scenario, or 4)'),
  repeated('--account <name[=balance]>', 'a wallet with tokens (default balance: 1000000)'),
  repeated('--set <path=value>', 'replace one value of the scenario'),
  ...local(),
];
const running = (): Option[] => [
  new Option('--log-level <level>', 'what the nodes log; info shows each vote')
    .choices(['debug', 'info', 'warn', 'error'])
    .default('warn'),
  new Option('--host <name>', 'at the first start: the name by which others reach this machine (default: 127.0.0.1)'),
  new Option('--port <n>', 'at the first start: the lowest port of the nodes (default: 4001)'),
  ...local(),
];
const withRound = (): Option[] => [
  new Option('--round <n>', 'the round to show (default: the last closed one)'),
  ...reading(),
];
const signing = (): Option[] => [from(), ...local()];
const offline = (): Option[] => [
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
  [
    'init [scenario]',
    'make the keys and the genesis of a network',
    '--account alice',
    founding,
    loadCommand(() => import('./init.ts'), 'init'),
  ],
  [
    'start [nodes...]',
    'run the nodes of this machine until interrupted; deploy them if necessary',
    '',
    running,
    loadCommand(() => import('./start.ts'), 'start'),
  ],
];

const readingVerbs = (): readonly Verb[] => [
  ['status', 'show where each validator stands', '', asking, loadCommand(reads, 'status')],
  ['block [height]', 'show a final block, by default the newest', '7', reading, loadCommand(reads, 'block')],
  ['account <account>', 'show the balance and stake of an account', 'alice', reading, loadCommand(reads, 'account')],
  ['validators', 'show the validator set and the candidates', '', reading, loadCommand(reads, 'validators')],
  ['parameters', 'show the parameters of the ledger', '', reading, loadCommand(reads, 'parameters')],
  [
    'model <job>',
    'show the current model of a training job, and who earned it',
    'JOB',
    withRound,
    loadCommand(reads, 'model'),
  ],
];

const actionVerbs = (): readonly Verb[] => [
  [
    'transfer <to> <amount>',
    'send tokens to an account',
    'bob 100 --from alice',
    sending,
    loadCommand(actions, 'transfer'),
  ],
  ['stake <amount>', 'bond tokens as stake', '5000 --from alice', sending, loadCommand(actions, 'stake')],
  ['unstake <amount>', 'begin to unbond stake', '5000 --from alice', sending, loadCommand(actions, 'unstake')],
  [
    'register <node>',
    "let a node vote with the sender's stake",
    'validator-04 --from alice',
    sending,
    loadCommand(actions, 'register'),
  ],
  [
    'unjail',
    'let a jailed validator stand for election again',
    '--from validator-02',
    sending,
    loadCommand(actions, 'unjail'),
  ],
  [
    'propose <title> <changes...>',
    'propose new parameters',
    'Fees minimumFee=2 --from validator-00',
    sending,
    loadCommand(actions, 'propose'),
  ],
  [
    'vote <proposal> <choice>',
    'vote for, against or abstain',
    'PROPOSAL for --from validator-01',
    sending,
    loadCommand(actions, 'vote'),
  ],
  ['proposal [proposal]', 'show a proposal, by default all open ones', '', reading, loadCommand(reads, 'proposal')],
];

const proofVerbs = (): readonly Verb[] => [
  [
    'checkpoint <file>',
    'write the newest final block as a checkpoint',
    'today.json',
    reading,
    loadCommand(trusting, 'checkpoint'),
  ],
  [
    'trust <file>',
    'have validators sync from a checkpoint',
    'today.json --node validator-03',
    asking,
    loadCommand(trusting, 'trust'),
  ],
  [
    'prove <key> <file>',
    'write an entry of the state with its proof',
    'account/alice proof.json',
    reading,
    loadCommand(trusting, 'prove'),
  ],
  [
    'verify <file>',
    'verify a proof without a network',
    'proof.json --checkpoint chain/genesis.json',
    offline,
    loadCommand(trusting, 'verify'),
  ],
];

const keyVerbs = (): readonly Verb[] => [
  ['new <wallet>', 'make a wallet, and print its account', 'carol', local, loadCommand(wallets, 'newKey')],
  ['show <wallet>', 'print the account of a wallet', 'carol', local, loadCommand(wallets, 'showKey')],
  [
    'replace <node>',
    "replace the sender's lost or stolen vote key by the key that this node has now",
    'validator-01 --from validator-01',
    sending,
    loadCommand(actions, 'replaceKey'),
  ],
];

const councilVerbs = (): readonly Verb[] => [
  ['show [file]', 'show the council, or the order in a file', '', reading, loadCommand(council, 'show')],
  [
    'schedule <file> <title> <changes...>',
    'write an order that queues new parameters without a vote',
    'order.json Fees minimumFee=2',
    reading,
    loadCommand(council, 'schedule'),
  ],
  [
    'cancel <file> <proposal>',
    'write an order that cancels a queued proposal',
    'order.json PROPOSAL',
    reading,
    loadCommand(council, 'cancel'),
  ],
  [
    'members <file> <threshold> <accounts...>',
    'write an order that replaces the council',
    'order.json 2 alice bob',
    reading,
    loadCommand(council, 'members'),
  ],
  ['pause <file>', 'write an order that pauses the chain', 'order.json', reading, loadCommand(council, 'pause')],
  ['resume <file>', 'write an order that ends the pause', 'order.json', reading, loadCommand(council, 'resume')],
  [
    'sign <file>',
    'add a signature to an order, without a network',
    'order.json --from council-a',
    signing,
    loadCommand(council, 'sign'),
  ],
  [
    'send <files...>',
    'send an order with the signatures of all its copies',
    'order.json --from alice',
    sending,
    loadCommand(council, 'sendOrder'),
  ],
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
  return listed.map(([usage, about, words, flagsOf, load]) => {
    const command = parent.command(usage).description(about);
    for (const option of flagsOf()) command.addOption(option);
    const line = `orrery ${`${path} ${command.name()} ${words}`.trim()}` as const;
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
