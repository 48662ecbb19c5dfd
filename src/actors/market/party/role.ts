/** Makes a role from its conduct: it polls its jobs, serves requests, and sends the most urgent of its wishes. */
import { defineRole, type RoleDefinition } from '../../../authoring/actors/define.ts';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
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
import type { Step } from '../../chain/client/step.ts';
import { accountOf, mayOrder, orderBy, outcomeUnknown, pendingOf, withdrawLate } from '../../chain/client/wallet.ts';
import { moveOf } from './disputing.ts';
import { serve, takeGiven, takeWanted, type Opener } from './exchange.ts';
import { changeFolder, endMaking, itemSaved, restoreFolders, takeJob, taskEnded } from './folders.ts';
import { payments } from './payments.ts';
import { partyRecovery } from './recovery.ts';
import { folderOf, wishOf, without, type Case, type Party, type Wish } from './state.ts';

/** Half of what a validator gives one client in a status period. The wallet needs proofs too. */
const proofsPerPeriod = 256;
const jobPrefix = marketJobKey('');
const overtaken = 'overtaken';

/** A case with the whole state of the role. */
export type CaseOf<State> = Case & { readonly own: Own<State> };

export interface Conduct<State extends Party> {
  readonly side: Side;
  readonly initial: (start: StartInput, party: Party) => State;
  /** The names whose account keys `start` gets. */
  readonly others?: (state: State) => readonly string[];
  readonly start?: (own: Own<State>, keys: readonly string[], records: ValueMap) => void;
  /** The participant to which the account belongs; by default the node. */
  readonly owner?: (state: State) => NodeId;
  /**
   * Reads its own entries. The jobs of its folders are read for it: with each head if they `move`, and else in each
   * status period.
   */
  readonly poll: (step: Step, own: Own<State>) => void;
  readonly moves: (state: State, job: MarketJob) => boolean;
  /** It also gets the proofs of its jobs, after their folders. */
  readonly proved: (step: Step, own: Own<State>, key: string, value: Value) => void;
  /** What is due beside its duties in jobs. */
  readonly wishes: (step: Step, own: Own<State>) => readonly (Wish | undefined)[];
  /** All duties but the moves of a dispute. */
  readonly wishFor: (at: CaseOf<State>, duty: Duty) => Wish | undefined;
  /** The height of a proof, other than its job's, which shows that the call has become pointless. */
  readonly overtakenAt: (state: State, call: Call) => number | undefined;
  /** A node has given a blob, whether or not the party still wants it. */
  readonly heardFrom?: (own: Own<State>, from: NodeId) => void;
  readonly opener?: Opener;
  /** Further parts that sign for its account. Their orders come before its wishes. */
  readonly beside?: Pick<ClientParts, 'parts' | 'protocols' | 'tasks'>;
  readonly operations?: ServedOperations<State>;
  /** The wish of this name was executed, or refused for a reason. After a restart the name may be empty. */
  readonly ended?: (step: Step, own: Own<State>, wish: string, reason: string | null) => void;
  /** It gets the end of every save, also of an item's. */
  readonly saved?: (step: Step, own: Own<State>, event: Happened<'saved' | 'saveFailed'>) => void;
  /** For a question to the vault that makes no item. */
  readonly answered?: Part<State>['answered'];
  /** For a task that makes no item. */
  readonly computed?: (step: Step, own: Own<State>, event: Happened<'computed' | 'computeFailed'>) => void;
}

/** The nodes of a side that follow a strategy. */
export function playersOf(config: ValueMap, side: Side, strategy: Strategy): NodeId[] {
  const nodes = nodesOf(config, roleOfSide[side]);
  const population = populationOf(workloadOf(config), side, nodes.length);
  return nodes.filter((_, index) => population[index] === strategy);
}

/** Without a market the node is a light client with nothing to do. */
function firstState<State extends Party>({ side, initial }: Conduct<State>, start: StartInput): State | null {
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

/** A leaky bucket of half a period, so that fast blocks do not make it ask for more proofs than validators give. */
function poll<State extends Party>(conduct: Conduct<State>, step: Step, own: Own<State>): void {
  const { folders, requests, pollAt, polledIn } = own.state;
  const { ticks, reads } = step.context;
  if (step.now < pollAt) return;
  conduct.poll(step, own);
  for (const id of Object.keys(folders).sort()) {
    const { job, isCrowded } = folders[id]!;
    const isAsked = isCrowded || requests.some(({ wanted, isServed }) => wanted.job === id && !isServed);
    if (polledIn !== ticks || isAsked || (job !== null && conduct.moves(own.state, job))) read(step, marketJobKey(id));
  }
  const pause = Math.ceil(((step.context.reads.length - reads.length) * step.profile.statusEvery) / proofsPerPeriod);
  (own as Own<Party>).set({
    pollAt: Math.max(pollAt, step.now - Math.ceil(step.profile.statusEvery / 2)) + pause,
    polledIn: ticks,
  });
}

function proved(step: Step, own: Own<Party>, key: string, value: Value): void {
  const { folders } = own.state;
  if (key === uploadsKey) return own.set({ uploads: Array.isArray(value) ? value.length : 0, uploadsAt: step.height });
  if (value === null) return;
  if (key.startsWith(jobPrefix)) {
    return key.slice(jobPrefix.length) in folders ? takeJob(step, own, value as MarketJob) : undefined;
  }
  for (const id of Object.keys(folders)) {
    const worker = folders[id]!.job?.offer?.worker;
    if (worker !== undefined && key === memberKey(worker)) {
      changeFolder(own, id, { offered: { worker, node: (value as Member).node } });
    }
  }
}

/** Opens a folder for each job that has none. */
export function followJobs(step: Step, own: Own<Party>, ids: readonly Digest[]): void {
  for (const id of ids) {
    if (!(id in own.state.folders)) changeFolder(own, id, {});
    if (own.state.folders[id]!.job === null) read(step, marketJobKey(id));
  }
}

/** The id of the job whose entry has this key, if the party has its folder. */
export function folderAt({ folders }: Party, key: string): Digest | undefined {
  const id = key.slice(jobPrefix.length);
  return key.startsWith(jobPrefix) && id in folders ? id : undefined;
}

/** A party does not claim its own lapse. */
function wishInJob<State extends Party>(conduct: Conduct<State>, at: CaseOf<State>): Wish | undefined {
  const {
    job,
    own: {
      state: { account, player },
    },
  } = at;
  const duty = dutyOf(job, account, folderOf(at).shownAt + 1);
  if (duty === undefined) return undefined;
  if (duty === 'split' || duty === 'choose' || duty === 'witness') return moveOf(at, duty);
  if (duty !== 'claim') return conduct.wishFor(at, duty);
  if (player.strategy === 'silent' || dutyOf(job, account, job.deadline) !== undefined) return undefined;
  return { ...wishOf(at, { type: 'claim', job: job.id }), deadline: Infinity };
}

function overtakenAt<State extends Party>(
  conduct: Conduct<State>,
  step: Step,
  state: State,
  call: Call | DataCall,
): number | undefined {
  if (isDataCall(call)) return undefined;
  const height = conduct.overtakenAt(state, call);
  if (height !== undefined || !('job' in call)) return height;
  const folder = state.folders[call.job];
  if (folder === undefined) return step.height;
  return folder.job === null || isAwaited(folder.job, state.account, call, folder.shownAt + 1)
    ? undefined
    : folder.shownAt;
}

/** One call is under way at a time. A proof older than the end of the last one may still show that call's duty. */
function advance<State extends Party>(conduct: Conduct<State>, step: Step, own: Own<State>): void {
  const party: Own<Party> = own;
  const wishes = [...conduct.wishes(step, own)];
  for (const id of Object.keys(own.state.folders).sort()) {
    const { job } = own.state.folders[id]!;
    if (job !== null) wishes.push(wishInJob(conduct, { step, own, job }));
  }
  serve(step, own, conduct.opener);
  const account = accountOf(step, step.profile.self);
  const { endedAt, refused, ordered } = own.state;
  const action = pendingOf(account)[0]?.transaction.action;
  const lateAt = action?.type === 'market' ? overtakenAt(conduct, step, own.state, action.call) : undefined;
  if (lateAt !== undefined) withdrawLate(step, account, lateAt, overtaken);
  if (!mayOrder(account)) return;
  let first: Wish | undefined;
  for (const wish of wishes) {
    if (wish === undefined || wish.shownAt < endedAt || (refused[wish.name]?.until ?? 0) > step.context.ticks) continue;
    // Each try raises the fee, so a call that was given up is not signed again in the same block.
    if (wish.name === ordered && account.purse.slots.length > 0 && step.height === endedAt) continue;
    if (first === undefined || wish.deadline < first.deadline) first = wish;
  }
  if (first === undefined) return;
  party.set({ ordered: first.name });
  orderBy(step, account.name, { number: account.purse.taken, label: null }, first.sign);
}

/** Each repetition of a refused call raises its fee, so the pauses between them double. */
function ended(step: Step, own: Own<Party>, reason: string | null): void {
  const { ordered, refused } = own.state;
  const { ticks } = step.context;
  const recent = Object.entries(without(refused, ordered)).filter(
    ([, { times, until }]) => ticks < until + (2 << times),
  );
  const times = Math.min(20, (refused[ordered]?.times ?? -1) + 1);
  const [type, job = ''] = ordered.split(' ');
  if (reason === null && type === 'claim') step.observe('deadline-claimed', { job });
  if (reason !== null && reason !== overtaken) recent.push([ordered, { times, until: ticks + (1 << times) }]);
  own.set({ endedAt: step.height, refused: Object.fromEntries(recent) });
}

function partOf<State extends Party>(conduct: Conduct<State>): Part {
  const wanted = (step: Step, own: Own<State>, from: NodeId, message: Wanted): void =>
    takeWanted(step, own, from, message);
  const given = (step: Step, own: Own<State>, from: NodeId, message: Given): void => {
    conduct.heardFrom?.(own, from);
    takeGiven(step, own, from, message);
  };
  return definePart<State>({
    name: 'party',
    acts: [signCommitting, signPart, drawCheckSeed, ...trialActs],
    initial: (start) => firstState(conduct, start),
    accounts: (state, self) => ({ own: [self], others: conduct.others?.(state) ?? [] }),
    start(step, own, keys, records) {
      const {
        player: { strategy },
        workload: { worth, interestPpm },
      } = own.state;
      const account = accountOf(step, step.profile.self).key;
      const name = conduct.owner?.(own.state) ?? step.profile.self;
      (own as Own<Party>).set({ account });
      restoreFolders(own, records);
      conduct.start?.(own, keys, records);
      step.observe('participant-declared', { name, account, side: conduct.side, strategy, worth, interestPpm });
    },
    poll: (step, own) => poll(conduct, step, own),
    proved(step, own, key, value) {
      proved(step, own, key, value);
      conduct.proved(step, own, key, value);
    },
    advance: (step, own) => advance(conduct, step, own),
    operations: { ...conduct.operations },
    ended(step, own, _, { label }, reason) {
      // Only other parts label their orders.
      if (label !== null) return;
      // The next proofs show whether the wish is still due.
      if (reason === outcomeUnknown) return ended(step, own, overtaken);
      ended(step, own, reason);
      conduct.ended?.(step, own, own.state.ordered, reason);
    },
    computed(step, own, event) {
      if (event.type === 'computeFailed') (own as Own<Party>).set({ failedIn: step.context.ticks });
      if (event.key in own.state.making) taskEnded(step, own, event);
      else conduct.computed?.(step, own, event);
    },
    answered(step, own, key, result) {
      if (key in own.state.making) endMaking(own, key, result);
      else conduct.answered?.(step, own, key, result);
    },
    saved(step, own, event) {
      itemSaved(step, own, event);
      conduct.saved?.(step, own, event);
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

export const partyRole = <State extends Party>(about: string, conduct: Conduct<State>): RoleDefinition => {
  const { parts = [], protocols = [], tasks = [] } = conduct.beside ?? {};
  const role = clientRole({
    name: roleOfSide[conduct.side],
    about,
    protocols: [marketProtocol, economyProtocol, exchangeProtocol, ...protocols],
    knows: marketRoles,
    tasks: [...exchangeTasks, ...tasks],
    parts: [...parts, partOf(conduct), payments],
  });
  return defineRole({ ...role, recovery: partyRecovery });
};
