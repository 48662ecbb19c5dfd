/** The chart of every client: it opens the chain, its checkpoint and its wallet, and then routes each event. */
import type { AnyStateMachine } from 'xstate';
import { timerId } from '../../../authoring/actors/alarms.ts';
import {
  act,
  defineRole,
  roleSetup,
  type IssuedCommand,
  type OperationDefinition,
  type RoleDefinition,
} from '../../../authoring/actors/define.ts';
import type { ProtocolDefinition } from '../../../authoring/protocols/define.ts';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { Stamp, StartInput } from '../../../kernel/contract.ts';
import { uniform } from '../../../kernel/draws.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { checkHead, openChain, type Opened } from '../../../protocols/chain/acts.ts';
import { pausesOf } from '../../../protocols/chain/ledger/clock.ts';
import { genesisPlanOf } from '../../../protocols/chain/ledger/genesis.ts';
import type { GenesisPlan } from '../../../protocols/chain/ledger/plan.ts';
import { ledgerProtocol } from '../../../protocols/chain/ledger/protocol.ts';
import { lightClientOptionsOf } from '../../../protocols/chain/light-client/options.ts';
import { lightClientProtocol } from '../../../protocols/chain/light-client/protocol.ts';
import { adoptSet, restoreSet } from '../../../protocols/chain/light-client/trust-acts.ts';
import { accountsOf, openPurse, walletActs, type Purse } from '../../../protocols/chain/light-client/wallet-acts.ts';
import type { ProofGiven } from '../../../protocols/chain/messages.ts';
import { chainOptionsOf } from '../../../protocols/chain/options.ts';
import { chainProtocol } from '../../../protocols/chain/protocol.ts';
import type { ValidatorSet } from '../../../protocols/chain/simplex/votes.ts';
import {
  beginSurvey,
  checkpointRecords,
  checkpointSaved,
  headChecked,
  headRefused,
  setAdopted,
  takeCheckpoint,
  takeHead,
  tickFollower,
} from './follower.ts';
import { ownOf, type Happened, type Part } from './part.ts';
import { askForProofs, restartReads, takeProof, tickReader } from './reader.ts';
import { ChainStep, type ClientContext, type Trusted } from './step.ts';
import { addAccount, pollWallet, takePurse, takeRefusal, takeWalletProof, tickWallet } from './wallet.ts';

/** `opening` is what the start needs, and null after it. */
type Context = ClientContext & { readonly opening: { readonly plan: GenesisPlan; readonly records: ValueMap } | null };
type ClientEvent = Stamp & { readonly type: string };
type Arrived = { readonly from: NodeId; readonly message: never };
type Handler = (step: ChainStep, event: never) => void;
type SavedCheckpoint = Trusted & { readonly chain: string; readonly stored: BlobRef | null };

function firstContext(parts: readonly Part[], start: StartInput): Context {
  const { self, config } = start;
  const { statusEvery, checkpointFrom } = chainOptionsOf(config);
  const { witnesses } = lightClientOptionsOf(config);
  const plan = genesisPlanOf(config);
  const validators = (config['known'] as { readonly validator: readonly NodeId[] }).validator;
  return {
    opening: { plan, records: {} },
    profile: {
      self,
      validators,
      witnesses,
      statusEvery,
      checkpointFrom,
      chain: '',
      unbondingBlocks: 0,
      keys: plan.keys,
    },
    follower: {
      trusted: { height: 0, digest: '' },
      set: { epoch: 0, members: [], leaders: [] },
      stored: null,
      expired: false,
      source: null,
      former: null,
      witness: null,
      survey: null,
      checking: null,
      saving: null,
      turn: 0,
      advancedAt: 0,
      renewAt: 0,
    },
    ticks: 0,
    reads: [],
    held: null,
    accounts: [],
    fee: plan.parameters.minimumFee,
    parts: Object.fromEntries(
      parts.map((part) => [part.name, part.initial(start)]).filter(([, state]) => state !== null),
    ),
  };
}

const openingOf = (step: ChainStep) => (step.context as Context).opening!;
const activeOf = (step: ChainStep, parts: readonly Part[]): Part[] =>
  parts.filter(({ name }) => name in step.context.parts);
const accountsIn = (step: ChainStep, part: Part) => part.accounts!(step.context.parts[part.name]!, step.profile.self);
const hasAccounts = ({ accounts }: Part): boolean => accounts !== undefined;

function beginOpening(step: ChainStep, parts: readonly Part[], { records }: Happened<'restored'>): void {
  const { plan } = openingOf(step);
  Object.assign(step.context, { opening: { plan, records } });
  const named = activeOf(step, parts)
    .filter(hasAccounts)
    .map((part) => accountsIn(step, part));
  step.vault(
    'open',
    openChain.call({ self: step.profile.self, plan, withState: false }),
    ...named.map(({ others }) => accountsOf.call({ names: others, keys: plan.keys })),
    ...named.flatMap(({ own }) => own.map((name) => openPurse.call({ name }))),
  );
}

function finishOpening(step: ChainStep, parts: readonly Part[], { results }: Happened<'vaultDone'>): void {
  const { chain, set, unbondingBlocks } = results[0] as Opened;
  const active = activeOf(step, parts);
  const { records } = openingOf(step);
  Object.assign(step.context, { opening: null, profile: { ...step.profile, chain, unbondingBlocks } });
  step.follow({ trusted: { height: 0, digest: chain }, set });
  const naming = active.filter(hasAccounts);
  for (const [index, name] of naming.flatMap((part) => accountsIn(step, part).own).entries()) {
    const { key, purse } = results[1 + naming.length + index] as { key: string; purse: Purse };
    addAccount(step, name, key, purse);
  }
  for (const part of active) {
    const keys = hasAccounts(part) ? (results[1 + naming.indexOf(part)] as string[]) : [];
    part.start(step, ownOf(step, part), keys, records);
  }
  for (const [turn, key] of checkpointRecords.entries()) {
    const saved = records[key] as SavedCheckpoint | undefined;
    if (saved?.chain !== chain || saved.height <= step.blockHeight) continue;
    step.follow({
      trusted: { height: saved.height, digest: saved.digest, ...pausesOf(saved) },
      stored: saved.stored,
      turn: 1 - turn,
    });
  }
  const { stored } = step.follower;
  if (stored === null) begin(step);
  else step.vault('restore', restoreSet.call({ stored }));
}

function begin(step: ChainStep): void {
  step.observe('checkpoint-restored', step.follower.trusted);
  beginSurvey(step);
}

function vaultDone(step: ChainStep, { ticket, results: [result] }: Happened<'vaultDone'>): void {
  if (ticket === 'set') return setAdopted(step, result as BlobRef);
  if (ticket === 'restore') {
    step.follow({ set: result as ValidatorSet });
    return begin(step);
  }
  if (ticket !== 'head') return takePurse(step, (ticket as string[])[1]!, result as Purse);
  const { held } = step.context;
  const { from } = step.follower.checking!;
  step.context.held = null;
  headChecked(step, result as ValidatorSet | null);
  if (held !== null && held.header.height === step.blockHeight) takeProof(step, from, held);
}

function vaultRefused(step: ChainStep, { ticket, reason }: Happened<'vaultRefused'>): void {
  step.context.held = null;
  if (ticket === 'head') return headRefused(step, reason);
  step.reject(reason);
  if (Array.isArray(ticket)) return takePurse(step, ticket[1] as string, null);
  // The stored set is damaged. The vault still trusts that of the genesis.
  step.follow({ trusted: { height: 0, digest: step.profile.chain }, stored: null });
  begin(step);
}

/** Passes an answer of the vault to the active parts. Returns false if no part has asked for it. */
function answerParts(step: ChainStep, parts: readonly Part[], ticket: Value, result: Value, refusal?: string): boolean {
  if (!Array.isArray(ticket) || ticket[0] !== 'part') return false;
  for (const part of activeOf(step, parts)) {
    part.answered?.(step, ownOf(step, part), ticket[1] as string, result, refusal);
  }
  return true;
}

function handlersOf(parts: readonly Part[]): Record<string, Handler> {
  const toParts =
    (hook: 'computed' | 'saved') =>
    (step: ChainStep, event: never): void => {
      for (const part of activeOf(step, parts)) part[hook]?.(step, ownOf(step, part), event);
    };
  const saved = (step: ChainStep, event: Happened<'saved' | 'saveFailed'>): void =>
    checkpointRecords.includes(event.key)
      ? checkpointSaved(step, event.type === 'saved')
      : toParts('saved')(step, event as never);
  const handlers: Record<string, Handler> = {
    HeadGiven: (step, { from, message }: Arrived) => takeHead(step, from, message),
    CheckpointGiven: (step, { from, message }: Arrived) => takeCheckpoint(step, from, message),
    TransactionRefused: (step, { from, message }: Arrived) => takeRefusal(step, from, message),
    ProofGiven(step, { from, message }: { from: NodeId; message: ProofGiven }) {
      if (takeProof(step, from, message)) step.context.held = message;
    },
    vaultDone(step, event: Happened<'vaultDone'>) {
      if (!answerParts(step, parts, event.ticket, event.results[0]!)) vaultDone(step, event);
    },
    vaultRefused(step, event: Happened<'vaultRefused'>) {
      if (answerParts(step, parts, event.ticket, null, event.reason)) step.reject(event.reason);
      else vaultRefused(step, event);
    },
    saved,
    saveFailed: saved,
    computed: toParts('computed'),
    computeFailed: toParts('computed'),
  };
  for (const part of parts) {
    for (const [kind, handle] of Object.entries(part.on ?? {})) {
      handlers[kind] = (step, { from, message }: Arrived) => {
        if (part.name in step.context.parts) handle(step, ownOf(step, part), from, message);
      };
    }
  }
  return handlers;
}

function operate(step: ChainStep, parts: readonly Part[], { id, name, input }: Happened<'operation'>): void {
  const part = activeOf(step, parts).find(({ operations = {} }) => name in operations);
  if (part === undefined) return step.decline(id, 'notOnThisChain');
  part.operations![name]!.serve(step, ownOf(step, part), id, input as never);
}

const definitionsOf = (parts: readonly Part[]): [string, OperationDefinition][] =>
  parts.flatMap(({ operations = {} }) => Object.entries(operations)).map(([name, one]) => [name, one.definition]);

/** Tells the wallet and the parts what the step has brought. */
function conclude(step: ChainStep, parts: readonly Part[], sourceBefore: NodeId | null): void {
  const active = activeOf(step, parts).map((part) => [part, ownOf(step, part)] as const);
  if (active.length === 0) return;
  if (step.follower.source !== sourceBefore) restartReads(step);
  if (step.isPollDue) pollWallet(step);
  // The list grows while it is read.
  for (const notice of step.notices) {
    if (notice.type === 'proved') takeWalletProof(step, notice.key, notice.value);
    for (const [part, own] of active) {
      if (notice.type === 'proved') part.proved?.(step, own, notice.key, notice.value, notice.answer);
      else part.ended?.(step, own, notice.name, notice.order, notice.reason);
    }
  }
  for (const [part, own] of active) {
    if (step.isPollDue) part.poll?.(step, own);
    part.advance?.(step, own);
  }
  askForProofs(step);
}

function stepOf(parts: readonly Part[], context: Context, event: ClientEvent, handle: Handler): ChainStep {
  const step = new ChainStep(context, event);
  handle(step, event as never);
  // A part that went on after a failed write would ask for the same write at once, and without end.
  const hasFailed = event.type === 'vaultRefused' || (step.context as Context).opening !== null;
  if (!hasFailed) conclude(step, parts, context.follower.source);
  return step;
}

function tick(step: ChainStep): void {
  step.context.ticks += 1;
  step.isPollDue = true;
  tickReader(step);
  tickFollower(step);
  tickWallet(step);
}

export type EmbeddedContext = Context;

/**
 * A client inside a role that has a chart of its own. That role passes on the events of `types`, but for vault answers
 * to its own tickets, and an event of the type `tick` in each status period.
 */
export function embeddedClient(parts: readonly Part[]) {
  const running: Record<string, Handler> = { ...handlersOf(parts), tick };
  const starting: Record<string, Handler> = {
    restored: (step, event) => beginOpening(step, parts, event),
    vaultDone: (step, event) => finishOpening(step, parts, event),
    vaultRefused: (step, { reason }: Happened<'vaultRefused'>) => step.reject(reason),
  };
  return {
    types: ['restored', ...Object.keys(handlersOf(parts))],
    first: (start: StartInput): Context => firstContext(parts, start),
    step(context: Context, event: ClientEvent): ChainStep {
      const handle = (context.opening === null ? running : starting)[event.type];
      return stepOf(parts, context, event, handle ?? (() => undefined));
    },
  };
}

function chartOf(name: string, parts: readonly Part[]): AnyStateMachine {
  const action = (handle: Handler) =>
    act<Context, ClientEvent>(({ context, event }) => {
      const step = stepOf(parts, context, event, handle);
      return { wholeContext: step.context as Context, commands: step.commands as IssuedCommand[] };
    });
  const tickTimer = timerId(name, 'tick');
  const hasOperations = definitionsOf(parts).length > 0;
  const declineOperations = (reason: string) => ({
    operation: { actions: action((step, { id }: Happened<'operation'>) => step.decline(id, reason)) },
  });
  const running = Object.entries<Handler>({
    ...handlersOf(parts),
    ...(hasOperations && {
      operation: (step: ChainStep, event: Happened<'operation'>) => operate(step, parts, event),
    }),
    [tickTimer](step) {
      step.arm(tickTimer, step.profile.statusEvery);
      tick(step);
    },
  });
  const start = action((step, event: Happened<'vaultDone'>) => {
    // Clients that start together do not all renew their requests together.
    step.arm(tickTimer, Math.ceil(step.profile.statusEvery * (0.5 + uniform(step.dice, 'phase'))));
    finishOpening(step, parts, event);
  });
  return roleSetup<Context, ClientEvent>().createMachine({
    id: name,
    context: ({ input }) => firstContext(parts, input),
    initial: 'starting',
    states: {
      starting: {
        on: {
          ...(hasOperations && declineOperations('starting')),
          restored: { actions: action((step, event) => beginOpening(step, parts, event)) },
          vaultDone: { target: 'running', actions: start },
          vaultRefused: {
            target: 'withoutGenesis',
            actions: action((step, { reason }: Happened<'vaultRefused'>) => step.reject(reason)),
          },
        },
      },
      withoutGenesis: hasOperations ? { on: declineOperations('withoutGenesis') } : {},
      running: { on: Object.fromEntries(running.map(([type, handle]) => [type, { actions: action(handle) }])) },
    },
  });
}

export type ClientParts = Pick<RoleDefinition, 'name' | 'about' | 'tasks'> & {
  readonly protocols: readonly ProtocolDefinition[];
  readonly parts: readonly Part[];
  /** Further roles to which it sends. */
  readonly knows?: readonly string[];
};

/** What every role with a client in it needs. */
export const clientNeeds = {
  protocols: [chainProtocol, ledgerProtocol, lightClientProtocol],
  knows: ['validator', 'light-client', 'sponsor', 'contributor'],
  acts: [openChain, checkHead, adoptSet, restoreSet, ...walletActs],
} as const;

export function clientRole({ name, about, protocols, tasks, parts, knows = [] }: ClientParts): RoleDefinition {
  const operations = definitionsOf(parts);
  return defineRole({
    name,
    about,
    tasks,
    machine: chartOf(name, parts),
    ticks: true,
    kindsOfStrangers: parts.flatMap(({ on = {} }) => Object.keys(on)),
    protocols: [...clientNeeds.protocols, ...protocols],
    knows: [...clientNeeds.knows, ...knows],
    acts: [...clientNeeds.acts, ...parts.flatMap(({ acts = [] }) => acts)],
    ...(operations.length > 0 && { operations: Object.fromEntries(operations) }),
  });
}
