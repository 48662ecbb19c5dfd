/**
 * The role `validator`: it votes by the rules of Simplex, executes and stores the final blocks, and serves other nodes.
 *
 * The chart is `opening → restoring → running`. If the vault refuses to open the chain, the validator waits 1 s in
 * `withoutVault` and tries again. If its folder belongs to another chain or format, it stays in `restoring` for good.
 *
 * Many views are open at once, so their stages are data (validator/context). A handler only notes what has arrived;
 * `advance` then does all that has become possible.
 */
import type { AnyStateMachine } from 'xstate';
import {
  act,
  decline,
  defineRole,
  reject,
  roleSetup,
  vault,
  type IssuedCommand,
  type RoleAction,
  type RoleDefinition,
} from '../../authoring/actors/define.ts';
import { stepActions } from '../../authoring/actors/step-actions.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import type { HostEvent, Stamp, StartInput } from '../../kernel/contract.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { vaultRecord } from '../../kernel/vault.ts';
import { openChain, trustSet, type Opened } from '../../protocols/chain/acts.ts';
import { genesisPlanOf } from '../../protocols/chain/ledger/genesis.ts';
import { ledgerProtocol } from '../../protocols/chain/ledger/protocol.ts';
import type { ChainMessage } from '../../protocols/chain/messages.ts';
import { chainOperations } from '../../protocols/chain/operations.ts';
import { chainOptionsOf } from '../../protocols/chain/options.ts';
import { chainProtocol } from '../../protocols/chain/protocol.ts';
import { validatorRecovery } from '../../protocols/chain/recovery.ts';
import type { SimplexMessage } from '../../protocols/chain/simplex/messages.ts';
import { simplexOptionsOf } from '../../protocols/chain/simplex/options.ts';
import { simplexProtocol } from '../../protocols/chain/simplex/protocol.ts';
import { validatorActs } from '../../protocols/chain/validator-acts.ts';
import { openLog, voteLogActs, type OpenedLog } from '../../protocols/chain/vote-log.ts';
import { announce, archiveContinuations, beginSaves, saveEnded } from './validator/archive.ts';
import type { ByNode, ValidatorContext } from './validator/context.ts';
import { advanceTip, halt } from './validator/finality.ts';
import { finishGreeting, greetingContinuations } from './validator/greeting.ts';
import { operate, operationContinuations } from './validator/operations.ts';
import { giveBlock, takeBlock } from './validator/pending-blocks.ts';
import {
  chainRecord,
  firstContext,
  foreignRecords,
  isRestored,
  restore,
  restoringContinuations,
  type Opening,
} from './validator/restoring.ts';
import {
  giveCheckpoint,
  giveHead,
  giveHistory,
  giveProof,
  servingContinuations,
  takeTransaction,
} from './validator/serving.ts';
import { ValidatorStep, timerEvent, type Continuation } from './validator/step.ts';
import {
  advanceSync,
  mayCommit,
  syncingContinuations,
  syncTicked,
  takeBlocks,
  takeCheckpoint,
  takeHead,
  takeSnapshot,
  takeStatus,
} from './validator/syncing.ts';
import { advanceView, proposalTimedOut, takeProposal, viewContinuations, viewTimedOut } from './validator/views.ts';
import {
  giveCertificates,
  signAndForward,
  takeAccusation,
  takeCertificate,
  takeVote,
  votingContinuations,
} from './validator/voting.ts';

type Context = Opening | ValidatorContext;
type AnyEvent = Stamp & { readonly type: string };
type Happened<Type extends HostEvent['type']> = Extract<HostEvent, { type: Type }>;
type Received = SimplexMessage | ChainMessage;
type Takers = {
  readonly [Message in Received as Message['kind']]?: (step: ValidatorStep, from: NodeId, message: Message) => void;
};

const fromAnyNode: Takers = {
  HeadWanted: giveHead,
  ProofWanted: giveProof,
  CheckpointWanted: giveCheckpoint,
  TransactionSubmitted: (step, from, { transaction }) => takeTransaction(step, { by: 'client', from }, transaction),
};

const fromValidators: Takers = {
  BlockProposed: takeProposal,
  VoteCast: takeVote,
  Certified: takeCertificate,
  CertificatesWanted: giveCertificates,
  BlockWanted: giveBlock,
  BlockFound: takeBlock,
  Accused: takeAccusation,
  ChainStatus: takeStatus,
  HistoryWanted: giveHistory,
  BlocksGiven: takeBlocks,
  SnapshotGiven: takeSnapshot,
  HeadGiven: takeHead,
  CheckpointGiven: takeCheckpoint,
  TransactionPassed: (step, from, { transaction }) => takeTransaction(step, { by: 'validator', from }, transaction),
};

/**
 * The messages after which `advance` runs, because their handlers may have made further work possible. Any other
 * message either enables nothing, or first goes to the vault, and `advance` runs after the vault's answer.
 */
const advancingKinds = new Set(['BlockFound', 'ChainStatus', 'CheckpointGiven']);

const continuations = new Map(
  [
    votingContinuations,
    viewContinuations,
    greetingContinuations,
    archiveContinuations,
    servingContinuations,
    syncingContinuations,
    restoringContinuations,
    operationContinuations,
  ]
    .flat()
    .map((continuation) => [continuation.name, continuation]),
);

function advance(step: ValidatorStep): void {
  if (!isRestored(step.context)) return;
  if (mayCommit(step)) advanceTip(step);
  advanceSync(step);
  finishGreeting(step);
  advanceView(step);
  signAndForward(step);
}

function handleTick(step: ValidatorStep): void {
  const { context } = step;
  const dropExpired = <Item>(table: ByNode<Item>, until: (item: Item) => number): ByNode<Item> =>
    Object.fromEntries(Object.entries(table).filter(([, item]) => until(item) > context.tick));
  context.tick += 1;
  context.spent = {};
  context.isSigningPaused = false;
  context.muted = dropExpired(context.muted, (tick) => tick);
  context.followers = dropExpired(context.followers, ({ untilTick }) => untilTick);
  beginSaves(step, 'failed');
  syncTicked(step);
  step.arm('tick', context.profile.options.statusEvery);
}

function vaultAnswered(step: ValidatorStep, event: Happened<'vaultDone' | 'vaultRefused'>): void {
  if (event.ticket === null) return;
  // `step.ask` made the ticket from a continuation's name and its own argument, so the two fit each other.
  const [name, about] = event.ticket as [string, Value];
  const { done, refused } = continuations.get(name) as Continuation<Value>;
  if (event.type === 'vaultDone') done(step, about, event.results);
  else refused?.(step, about, event.reason);
}

type Transition = { readonly actions: RoleAction<Context, AnyEvent> };

const { action } = stepActions(
  (context: Context, { dice }: AnyEvent) => new ValidatorStep(context as ValidatorContext, dice),
);

/** A transition that runs a handler and then, unless `advances` is false, `advance`. */
function transitionOf<Event>(
  handle: (step: ValidatorStep, event: Event) => void,
  { advances = true } = {},
): Transition {
  const actions = action((step, event) => {
    handle(step, event as Event);
    if (advances) advance(step);
  });
  return { actions };
}

const messageTransitions = Object.entries({ ...fromAnyNode, ...fromValidators }).map(([kind, take]) => {
  const isOpen = kind in fromAnyNode;
  return [
    kind,
    transitionOf(
      (step, { from, message }: { from: NodeId; message: never }) => {
        if (step.context.muted[from] !== undefined) step.reject('muted', from);
        else if (isOpen || from.startsWith('validator-')) take(step, from, message);
        else step.reject('notAValidator', from);
      },
      { advances: advancingKinds.has(kind) },
    ),
  ] as const;
});

const onVault = { vaultDone: transitionOf(vaultAnswered), vaultRefused: transitionOf(vaultAnswered) };

const running = {
  ...Object.fromEntries(messageTransitions),
  ...onVault,
  saved: transitionOf((step, { ticket }: Happened<'saved'>) => saveEnded(step, ticket, 'saved')),
  saveFailed: transitionOf((step, { ticket }: Happened<'saveFailed'>) => saveEnded(step, ticket, 'failed')),
  operation: transitionOf((step, { id, name, input }: Happened<'operation'>) => operate(step, id, name, input)),
  [timerEvent('proposal')]: transitionOf(proposalTimedOut),
  [timerEvent('view')]: transitionOf(viewTimedOut),
  [timerEvent('emptyBlock')]: transitionOf((step) => void (step.context.hasWaited = true)),
  [timerEvent('save')]: transitionOf((step) => beginSaves(step, 'waiting'), { advances: false }),
  [timerEvent('announce')]: transitionOf(announce, { advances: false }),
  [timerEvent('ask')]: transitionOf((step) => void (step.context.asked = [])),
  [timerEvent('tick')]: transitionOf(handleTick),
};

function openingContext({ self, config, incarnation }: StartInput): Opening {
  const peers = (config['known'] as ByNode<readonly NodeId[]>)['validator']!.filter((node) => node !== self);
  const plan = genesisPlanOf(config);
  const simplex = simplexOptionsOf(config);
  const options = chainOptionsOf(config);
  return { self, peers, plan, simplex, options, records: {}, hasRun: false, isRestart: incarnation > 0 };
}

const noteRecords = act<Context, AnyEvent>(({ event }) => {
  const { records, damaged } = event as AnyEvent & Happened<'restored'>;
  const hasRun = Object.keys(records).length > 0 || damaged.includes(chainRecord) || damaged.includes(vaultRecord);
  return { context: { records, hasRun } };
});

const open = act<Context, AnyEvent>(({ context }) => {
  const { self, plan, hasRun, isRestart } = context as Opening;
  const opening = openLog.call({ self, hasRun, ...(isRestart && !hasRun && { isRestart }) });
  return { commands: [vault(null, openChain.call({ self, plan, withState: true }), opening)] };
});

const beginRestoring = act<Context, AnyEvent>(({ context, event }) => {
  const [opened, log] = (event as AnyEvent & { results: readonly Value[] }).results as [Opened, OpenedLog];
  const step = new ValidatorStep(firstContext(context as Opening, opened, log), event.dice);
  const foreign = foreignRecords(context as Opening, opened.chain);
  if (!(context as Opening).hasRun) {
    for (const { kind, data } of opened.events) step.observe(kind, { ...data, height: 0 });
  }
  if (foreign === undefined) restore(step);
  else {
    step.context.refusedRecords = foreign;
    halt(step, foreign);
  }
  advance(step);
  return { wholeContext: step.context, commands: step.commands as IssuedCommand[] };
});

/** Declines an operation that arrives before the validator runs. */
const declineOperation: Transition = {
  actions: act<Context, AnyEvent>(({ context, event }) => {
    const reason = (context as ValidatorContext).refusedRecords ?? 'starting';
    return { commands: [decline((event as AnyEvent & { id: string }).id, reason)] };
  }),
};

const noteRefusal = act<Context, AnyEvent>(({ event }) => ({
  commands: [reject((event as AnyEvent & ValueMap)['reason'] as string)],
}));

function validatorChart(): AnyStateMachine {
  return roleSetup<Context, AnyEvent>().createMachine({
    id: 'validator',
    context: ({ input }) => openingContext(input),
    initial: 'opening',
    states: {
      opening: {
        on: {
          restored: { actions: [noteRecords, open] },
          vaultDone: { target: 'restoring', actions: beginRestoring },
          vaultRefused: { target: 'withoutVault', actions: noteRefusal },
        },
      },
      withoutVault: { after: { 1000: { target: 'opening', actions: open } }, on: { operation: declineOperation } },
      restoring: {
        on: { ...onVault, operation: declineOperation },
        always: { guard: ({ context }) => isRestored(context as ValidatorContext), target: 'running' },
      },
      running: { on: running },
    },
  });
}

export const validator: RoleDefinition = defineRole({
  name: 'validator',
  about: 'Proposes blocks and votes on them, keeps the ledger, and proves its entries.',
  machine: validatorChart(),
  protocols: [simplexProtocol, chainProtocol, ledgerProtocol],
  knows: ['validator', 'light-client', 'sponsor', 'contributor'],
  recovery: validatorRecovery,
  tasks: [],
  acts: [openChain, trustSet, ...voteLogActs, ...validatorActs],
  operations: chainOperations,
  publicOperations: Object.entries(chainOperations)
    .filter(([name, { changes }]) => !changes || name === 'chain.submit')
    .map(([name]) => name),
  kindsOfStrangers: Object.keys(fromAnyNode),
});
