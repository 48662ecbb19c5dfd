/**
 * Builds the role of a party of the market (a requester, provider or auditor) as a *reconciler*.
 *
 * A party keeps no history of its transactions, and does not store which step of a job comes next. Like a controller in
 * Kubernetes, it derives its work from the present state, again and again:
 *
 * 1. `poll` asks the chain for proofs of the ledger's entries. Each job's entry goes into the job's *folder*, which
 *    holds all that the party knows about that job (state.ts).
 * 2. After every event, `reconcile` derives all transactions that are due from those entries and folders.
 * 3. The most urgent transaction is signed and sent. The others are discarded, and derived anew after the next event.
 *
 * So a restart needs no code of its own, but the functions of step 2 must be safe to repeat. An `ensure…` or `fetch…`
 * function returns a value from the folder; if the value is missing, it starts the task, save or request once, and
 * returns undefined or false until that has ended. A `prepare…` function calls those, and returns its transaction when
 * nothing is missing. Whatever a restart could not derive again must be saved before a transaction depends on it.
 *
 * Timeouts are counted in *status periods* (`step.context.ticks`): the ticks of the light client's periodic timer.
 */
import { defineRole, type RoleDefinition } from '../../../authoring/actors/define.ts';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import { omitKey } from '../../../kernel/collections/maps.ts';
import type { StartInput } from '../../../kernel/contract.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { genesisPlanOf } from '../../../protocols/chain/ledger/genesis.ts';
import type { Digest } from '../../../protocols/chain/simplex/votes.ts';
import type { Call } from '../../../protocols/market/calls.ts';
import { isDataCall, type DataCall } from '../../../protocols/market/data-leases/calls.ts';
import { economyProtocol } from '../../../protocols/market/economy/economy.ts';
import { roleOfSide } from '../../../protocols/market/economy/sides.ts';
import type { Side, Strategy } from '../../../protocols/market/economy/strategies.ts';
import { populationOf, workloadOf } from '../../../protocols/market/economy/workload.ts';
import { marketJobKey, memberKey, uploadsKey, type MarketJob, type Member } from '../../../protocols/market/entries.ts';
import { drawCheckSeed, signCommitting, signPart } from '../../../protocols/market/exchange/acts.ts';
import type { Given, Wanted } from '../../../protocols/market/exchange/messages.ts';
import { exchangeProtocol } from '../../../protocols/market/exchange/protocol.ts';
import { isAwaited } from '../../../protocols/market/exchange/rules.ts';
import { exchangeTasks } from '../../../protocols/market/exchange/tasks.ts';
import { trialActs } from '../../../protocols/market/exchange/trial-acts.ts';
import { dutyOf, type Duty } from '../../../protocols/market/jobs/duties.ts';
import { marketRoles } from '../../../protocols/market/options.ts';
import { marketProtocol } from '../../../protocols/market/protocol.ts';
import { clientRole, type ClientParts } from '../../chain/client/chart.ts';
import { nodesOf } from '../../chain/client/job.ts';
import { definePart, type Happened, type Own, type Part, type ServedOperations } from '../../chain/client/part.ts';
import { read } from '../../chain/client/reader.ts';
import type { ChainStep } from '../../chain/client/step.ts';
import {
  accountOf,
  mayOrder,
  outcomeUnknown,
  pendingOf,
  placeOrderWith,
  withdrawLate,
} from '../../chain/client/wallet.ts';
import { prepareDisputeMove } from './disputing.ts';
import { queueBlobRequest, receiveBlob, serveBlobRequests, type Opener } from './exchange.ts';
import { changeJobFolder, finishItem, finishItemSave, finishItemTask, restoreFolders, takeJob } from './folders.ts';
import { payments } from './payments.ts';
import { partyRecovery } from './recovery.ts';
import { jobFolderOf, jobTransaction, type JobScope, type PartyState, type PendingTransaction } from './state.ts';

/**
 * A party uses only half of the proofs that a validator allows it per status period, because its wallet needs proofs
 * too.
 */
const proofsPerPeriod = 256;
const jobPrefix = marketJobKey('');
/** The reason that a party gives when it withdraws an obsolete transaction, which the ledger no longer awaits. */
const overtaken = 'overtaken';

/** A `JobScope` with the whole state of one role. */
export type JobScopeOf<State> = JobScope & { readonly own: Own<State> };

/** What one role adds to the reconciler that all parties share. */
export interface PartyBehaviour<State extends PartyState> {
  readonly side: Side;
  readonly initial: (start: StartInput, party: PartyState) => State;
  /** The names of further accounts, whose keys `start` receives. */
  readonly others?: (state: State) => readonly string[];
  readonly start?: (own: Own<State>, keys: readonly string[], records: ValueMap) => void;
  /** The participant to which the account belongs; by default the node. */
  readonly owner?: (state: State) => NodeId;
  /** Asks for proofs of the role's own entries. The reconciler asks for those of the jobs. */
  readonly poll: (step: ChainStep, own: Own<State>) => void;
  /** Whether a job is read with each new block. Other jobs are read once in a status period. */
  readonly moves: (state: State, job: MarketJob) => boolean;
  /** Is called for every proved entry of the ledger. A job's entry is already in its folder by then. */
  readonly proved: (step: ChainStep, own: Own<State>, key: string, value: Value) => void;
  /** Prepares the transactions that are due apart from the role's duties in jobs. */
  readonly wishes: (step: ChainStep, own: Own<State>) => readonly (PendingTransaction | undefined)[];
  /** Prepares the transaction for a duty in a job. The reconciler handles disputes and claims itself. */
  readonly wishFor: (scope: JobScopeOf<State>, duty: Duty) => PendingTransaction | undefined;
  /**
   * Returns the height of a proof which shows that a sent call is obsolete, if there is one. The reconciler checks the
   * job's entry itself, so a role checks only its other entries.
   */
  readonly overtakenAt: (state: State, call: Call) => number | undefined;
  /** Is called when a node has sent a blob, whether or not the party still wants that blob. */
  readonly heardFrom?: (own: Own<State>, from: NodeId) => void;
  /** Gives the blob that answers `OpeningWanted`: the role's opening of a sampled segment of its work. */
  readonly opener?: Opener;
  /**
   * Further parts of the client that sign for the party's account. Their transactions are sent before the party's own.
   */
  readonly beside?: Pick<ClientParts, 'parts' | 'protocols' | 'tasks'>;
  readonly operations?: ServedOperations<State>;
  /** Is called when a transaction was executed (`reason` is null) or refused. After a restart, `name` may be empty. */
  readonly ended?: (step: ChainStep, own: Own<State>, name: string, reason: string | null) => void;
  /** Is called when any save has ended, including the save of a folder's item. */
  readonly saved?: (step: ChainStep, own: Own<State>, event: Happened<'saved' | 'saveFailed'>) => void;
  /** Is called with each answer of the vault that does not belong in a folder. */
  readonly answered?: Part<State>['answered'];
  /** Is called when a task has ended whose result does not belong in a folder. */
  readonly computed?: (step: ChainStep, own: Own<State>, event: Happened<'computed' | 'computeFailed'>) => void;
}

/** The nodes of a side that follow a strategy. */
export function playersOf(config: ValueMap, side: Side, strategy: Strategy): NodeId[] {
  const nodes = nodesOf(config, roleOfSide[side]);
  const population = populationOf(workloadOf(config), side, nodes.length);
  return nodes.filter((_, index) => population[index] === strategy);
}

/**
 * The party's initial state. It is null on a chain without a market, where the node is a light client with nothing to
 * do.
 */
function createInitialState<State extends PartyState>(
  { side, initial }: PartyBehaviour<State>,
  start: StartInput,
): State | null {
  const { market: parameters } = genesisPlanOf(start.config);
  const workload = workloadOf(start.config);
  if (parameters === undefined) return null;
  const nodes = nodesOf(start.config, roleOfSide[side]);
  const player = {
    strategy: populationOf(workload, side, nodes.length)[nodes.indexOf(start.self)] ?? 'honest',
    tactics: workload.tactics,
  };
  return initial(start, {
    parameters,
    workload,
    player,
    account: '',
    folders: {},
    making: {},
    requests: [],
    ordered: '',
    endedAt: 0,
    refused: {},
    pollAt: 0,
    polledIn: -1,
    failedIn: -1,
    uploads: 0,
    uploadsAt: 0,
  });
}

/**
 * Asks for new proofs. A leaky bucket limits the rate, so that fast blocks do not make the party ask for more proofs
 * than validators give. The bucket holds half a status period.
 */
function poll<State extends PartyState>(behaviour: PartyBehaviour<State>, step: ChainStep, own: Own<State>): void {
  const { folders, requests, pollAt, polledIn } = own.state;
  const { ticks, reads } = step.context;
  if (step.now < pollAt) return;
  behaviour.poll(step, own);
  for (const id of Object.keys(folders).sort()) {
    const { job, isCrowded } = folders[id]!;
    const isAsked = isCrowded || requests.some(({ wanted, isServed }) => wanted.job === id && !isServed);
    const isMoving = job !== null && behaviour.moves(own.state, job);
    if (polledIn !== ticks || isAsked || isMoving) read(step, marketJobKey(id));
  }
  const pause = Math.ceil(((step.context.reads.length - reads.length) * step.profile.statusEvery) / proofsPerPeriod);
  (own as Own<PartyState>).set({
    pollAt: Math.max(pollAt, step.now - Math.ceil(step.profile.statusEvery / 2)) + pause,
    polledIn: ticks,
  });
}

/**
 * Stores the proved entries that every party follows: its jobs, the workers to which they are offered, and the uploads.
 */
function storeProof(step: ChainStep, own: Own<PartyState>, key: string, value: Value): void {
  const { folders } = own.state;
  if (key === uploadsKey) return own.set({ uploads: Array.isArray(value) ? value.length : 0, uploadsAt: step.height });
  if (value === null) return;
  if (key.startsWith(jobPrefix)) {
    if (key.slice(jobPrefix.length) in folders) takeJob(step, own, value as MarketJob);
    return;
  }
  for (const id of Object.keys(folders)) {
    const worker = folders[id]!.job?.offer?.worker;
    if (worker !== undefined && key === memberKey(worker)) {
      changeJobFolder(own, id, { offered: { worker, node: (value as Member).node } });
    }
  }
}

/** Opens a folder for each job that has none, and asks for the entries that no proof has shown yet. */
export function followJobs(step: ChainStep, own: Own<PartyState>, ids: readonly Digest[]): void {
  for (const id of ids) {
    if (!(id in own.state.folders)) changeJobFolder(own, id, {});
    if (own.state.folders[id]!.job === null) read(step, marketJobKey(id));
  }
}

/** The id of the job whose entry has this key, if the party has its folder. */
export function folderAt({ folders }: PartyState, key: string): Digest | undefined {
  const id = key.slice(jobPrefix.length);
  return key.startsWith(jobPrefix) && id in folders ? id : undefined;
}

/** Prepares the transaction that the party owes in a job, or its claim that another party has missed a deadline. */
function prepareDuty<State extends PartyState>(
  behaviour: PartyBehaviour<State>,
  scope: JobScopeOf<State>,
): PendingTransaction | undefined {
  const { job } = scope;
  const { account, player } = scope.own.state;
  const duty = dutyOf(job, account, jobFolderOf(scope).shownAt + 1);
  if (duty === undefined) return undefined;
  if (duty === 'split' || duty === 'choose' || duty === 'witness') return prepareDisputeMove(scope, duty);
  if (duty !== 'claim') return behaviour.wishFor(scope, duty);
  // The job is overdue. A party that owed a move at the deadline makes no claim, because it has missed that deadline.
  const hasMissedItself = dutyOf(job, account, job.deadline) !== undefined;
  if (player.strategy === 'silent' || hasMissedItself) return undefined;
  return { ...jobTransaction(scope, { type: 'claim', job: job.id }), deadline: Infinity };
}

/** The height of a proof which shows that the ledger no longer awaits a call, if there is such a proof. */
function overtakenAt<State extends PartyState>(
  behaviour: PartyBehaviour<State>,
  step: ChainStep,
  state: State,
  call: Call | DataCall,
): number | undefined {
  if (isDataCall(call)) return undefined;
  const height = behaviour.overtakenAt(state, call);
  if (height !== undefined || !('job' in call)) return height;
  const folder = state.folders[call.job];
  if (folder === undefined) return step.height;
  if (folder.job === null || isAwaited(folder.job, state.account, call, folder.shownAt + 1)) return undefined;
  return folder.shownAt;
}

/** Derives the transactions that are due, and sends the most urgent one unless another is under way. */
function reconcile<State extends PartyState>(behaviour: PartyBehaviour<State>, step: ChainStep, own: Own<State>): void {
  const party: Own<PartyState> = own;
  const due = [...behaviour.wishes(step, own)];
  for (const id of Object.keys(own.state.folders).sort()) {
    const { job } = own.state.folders[id]!;
    if (job !== null) due.push(prepareDuty(behaviour, { step, own, job }));
  }
  serveBlobRequests(step, own, behaviour.opener);
  const account = accountOf(step, step.profile.self);
  const { endedAt, refused, ordered } = own.state;

  const action = pendingOf(account)[0]?.transaction.action;
  const obsoleteAt = action?.type === 'market' ? overtakenAt(behaviour, step, own.state, action.call) : undefined;
  if (obsoleteAt !== undefined) withdrawLate(step, account, obsoleteAt, overtaken);
  if (!mayOrder(account)) return;

  let mostUrgent: PendingTransaction | undefined;
  for (const transaction of due) {
    if (transaction === undefined) continue;
    // A proof from before the end of the last transaction may show a duty which that transaction has fulfilled.
    if (transaction.shownAt < endedAt) continue;
    const isBackingOff = (refused[transaction.name]?.until ?? 0) > step.context.ticks;
    if (isBackingOff) continue;
    // The wallet keeps a slot for each signed transaction whose nonce is still unused. No transaction is pending here,
    // so a remaining slot belongs to a withdrawn one. Replacing that raises the fee, so the party does not sign the
    // same call again in the same block.
    if (transaction.name === ordered && account.purse.slots.length > 0 && step.height === endedAt) continue;
    if (mostUrgent === undefined || transaction.deadline < mostUrgent.deadline) mostUrgent = transaction;
  }
  if (mostUrgent === undefined) return;
  party.set({ ordered: mostUrgent.name });
  placeOrderWith(step, account.name, { number: account.purse.taken, label: null }, mostUrgent.sign);
}

/**
 * Records that a transaction has ended. Each retry of a refused transaction raises its fee, so retries back off
 * exponentially.
 */
function finishTransaction(step: ChainStep, own: Own<PartyState>, reason: string | null): void {
  const { ordered, refused } = own.state;
  const { ticks } = step.context;
  // A refused transaction pauses for 2^times status periods. Its count is forgotten after two more such pauses.
  const recent = Object.entries(omitKey(refused, ordered)).filter(
    ([, { times, until }]) => ticks < until + (2 << times),
  );
  const times = Math.min(20, (refused[ordered]?.times ?? -1) + 1);
  const [type, job = ''] = ordered.split(' ');
  if (reason === null && type === 'claim') step.observe('deadline-claimed', { job });
  if (reason !== null && reason !== overtaken) recent.push([ordered, { times, until: ticks + (1 << times) }]);
  own.set({ endedAt: step.height, refused: Object.fromEntries(recent) });
}

function partOf<State extends PartyState>(behaviour: PartyBehaviour<State>): Part {
  const wanted = (step: ChainStep, own: Own<State>, from: NodeId, message: Wanted): void =>
    queueBlobRequest(step, own, from, message);
  const given = (step: ChainStep, own: Own<State>, from: NodeId, message: Given): void => {
    behaviour.heardFrom?.(own, from);
    receiveBlob(step, own, from, message);
  };
  return definePart<State>({
    name: 'party',
    acts: [signCommitting, signPart, drawCheckSeed, ...trialActs],
    initial: (start) => createInitialState(behaviour, start),
    accounts: (state, self) => ({ own: [self], others: behaviour.others?.(state) ?? [] }),
    start(step, own, keys, records) {
      const {
        player: { strategy },
        workload: { worth, interestPpm },
      } = own.state;
      const account = accountOf(step, step.profile.self).key;
      const name = behaviour.owner?.(own.state) ?? step.profile.self;
      (own as Own<PartyState>).set({ account });
      restoreFolders(own, records);
      behaviour.start?.(own, keys, records);
      step.observe('participant-declared', { name, account, side: behaviour.side, strategy, worth, interestPpm });
    },
    poll: (step, own) => poll(behaviour, step, own),
    proved(step, own, key, value) {
      storeProof(step, own, key, value);
      behaviour.proved(step, own, key, value);
    },
    advance: (step, own) => reconcile(behaviour, step, own),
    operations: { ...behaviour.operations },
    ended(step, own, _, { label }, reason) {
      // The reconciler's own orders have no label, so a labelled order belongs to another part.
      if (label !== null) return;
      // An unknown outcome is not counted as a refusal, because the next proofs show whether the transaction is still
      // due.
      if (reason === outcomeUnknown) return finishTransaction(step, own, overtaken);
      finishTransaction(step, own, reason);
      behaviour.ended?.(step, own, own.state.ordered, reason);
    },
    computed(step, own, event) {
      if (event.type === 'computeFailed') (own as Own<PartyState>).set({ failedIn: step.context.ticks });
      if (event.key in own.state.making) finishItemTask(step, own, event);
      else behaviour.computed?.(step, own, event);
    },
    answered(step, own, key, result) {
      if (key in own.state.making) finishItem(own, key, result);
      else behaviour.answered?.(step, own, key, result);
    },
    saved(step, own, event) {
      finishItemSave(step, own, event);
      behaviour.saved?.(step, own, event);
    },
    on: {
      BundleWanted: wanted,
      StateWanted: wanted,
      OpeningWanted: wanted,
      BundleGiven: given,
      StateGiven: given,
      OpeningGiven: given,
    },
  });
}

/** Makes a light client of the chain that runs the reconciler with this behaviour. */
export const partyRole = <State extends PartyState>(
  about: string,
  behaviour: PartyBehaviour<State>,
): RoleDefinition => {
  const { parts = [], protocols = [], tasks = [] } = behaviour.beside ?? {};
  const role = clientRole({
    name: roleOfSide[behaviour.side],
    about,
    protocols: [marketProtocol, economyProtocol, exchangeProtocol, ...protocols],
    knows: marketRoles,
    tasks: [...exchangeTasks, ...tasks],
    parts: [...parts, partOf(behaviour), payments],
  });
  return defineRole({ ...role, recovery: partyRecovery });
};
