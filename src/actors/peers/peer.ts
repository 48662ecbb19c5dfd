/**
 * The role `peer`: it loads its identity, and then routes each event to the sessions or to the part that it concerns.
 *
 * The chart is `starting → running`. A peer has many sessions at once, so their stages are data (session-state).
 */
import * as Schema from 'effect/Schema';
import type { AnyStateMachine } from 'xstate';
import { defineRole, roleSetup, type RoleDefinition } from '../../authoring/actors/define.ts';
import { stepActions, type EventOf } from '../../authoring/actors/step-actions.ts';
import { makeValidator } from '../../authoring/protocols/schemas/acceptance.ts';
import { ownKey } from '../../authoring/protocols/security.ts';
import { assert } from '../../kernel/assert.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import type { HostEvent, Stamp, StartInput } from '../../kernel/contract.ts';
import { toHex } from '../../kernel/encoding/bytes.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { RecoveryRule } from '../../kernel/storage/recovery.ts';
import { checkAddress, proveAddress } from '../../protocols/peers/discovery/acts.ts';
import { discoveryProtocol } from '../../protocols/peers/discovery/protocol.ts';
import { handshakeActs, sessionCiphers } from '../../protocols/peers/handshake/acts.ts';
import { loadIdentity, scenarioKeys } from '../../protocols/peers/handshake/identity.ts';
import type { HandshakeStep } from '../../protocols/peers/handshake/steps.ts';
import { closeCodes, handshakeKinds } from '../../protocols/peers/sessions/messages.ts';
import { sessionOptionsOf } from '../../protocols/peers/sessions/options.ts';
import { sessionsProtocol } from '../../protocols/peers/sessions/protocol.ts';
import {
  discoveryHandlers,
  discoveryName,
  finishProof,
  greetSeed,
  renewAddresses,
  type DiscoveryTicket,
} from './discovery-addresses.ts';
import { hostedOperationsOf } from './hosted-operations.ts';
import { PartView } from './part-node.ts';
import type { PeerOperation, Part } from './part.ts';
import { parts as builtinParts } from './parts.ts';
import { restoreContacts } from './session-contacts.ts';
import {
  dial,
  handshakeFailed,
  handshakeStepped,
  takeHello,
  takeLater,
  takeRefusal,
  type HandshakeTicket,
} from './session-handshake.ts';
import { releaseLink } from './session-life.ts';
import { saveEnded, sessionOperations } from './session-operations.ts';
import { ownName, ownTicket, SessionStep, timerEvent, type Notice, type PeerContext } from './session-state.ts';
import { controlHandlers, heardIn, linkLost, probe, wakeSessions } from './session-traffic.ts';

type Happened<Type extends HostEvent['type']> = Extract<HostEvent, { type: Type }>;
type Arrived = { readonly from: string; readonly session: string; readonly message: never };
type PeerEvent = Stamp & { readonly type: string };
type Handler = (step: SessionStep, event: never) => void;
type Handlers = Record<string, Handler>;
type RunOperation = (step: SessionStep, input: ValueMap, id: string) => void;

/** Parts that answer each other's notices without end are a bug. */
const noticesMax = 100_000;

function firstContext(parts: readonly Part[], start: StartInput): PeerContext {
  const { self, incarnation, config } = start;
  const options = sessionOptionsOf(config);
  const peers = (config['known'] as Readonly<Record<string, readonly NodeId[]>> | undefined)?.['peer'] ?? [];
  return {
    profile: {
      self,
      incarnation,
      options,
      known: options.identity === 'scenario' && peers.length > 1 ? peers : [],
      key: '',
      restored: null,
      encryption: { handshake: options.handshake, mode: options.mode },
      contacts: [],
      guests: [],
      refused: {},
      saving: [],
      tables: { addressRate: [], identityRate: [], offenceRate: [], bans: [], greetings: [], trusted: [] },
      dialled: 0,
      answered: 0,
      probes: 0,
    },
    sessions: [],
    outboxes: [],
    wakes: {},
    parts: parts.map((part) => part.initial(start)),
    operations: 0,
  };
}

const insidersOf = ({ profile: { known, options } }: SessionStep): readonly NodeId[] =>
  known.slice(0, known.length - options.outsiders);

function askForIdentity(step: SessionStep): void {
  const { self, known } = step.profile;
  const load = loadIdentity.call(known.length > 0 ? { scenarioNode: self } : {});
  step.vault(ownTicket(null), load, scenarioKeys.call({ nodes: insidersOf(step) }));
}

function begin(parts: readonly Part[], step: SessionStep, { results }: Happened<'vaultDone'>): void {
  const { self, options, restored } = step.profile;
  const { records, damaged } = restored as Happened<'restored'>;
  const key = toHex(results[0] as Uint8Array);
  const keys = results[1] as readonly Uint8Array[];
  step.set({ key, restored: null });
  restoreContacts(
    step,
    insidersOf(step).map((name, index) => ({ name, key: toHex(keys[index]!), address: name })),
    records,
  );
  for (const name of damaged) step.reject('damagedRecord', { key: name });
  step.issue(ownKey(key));
  step.observe('peer-started', { key, outsider: !insidersOf(step).includes(self) });
  for (const [index, part] of parts.entries()) {
    const prefix = `${part.name}/`;
    const own = (names: readonly string[]): string[] =>
      names.filter((name) => name.startsWith(prefix)).map((name) => name.slice(prefix.length));
    const ownRecords = Object.fromEntries(
      own(Object.keys(records).sort()).map((name) => [name, records[prefix + name]!]),
    );
    part.start?.(new PartView(step, part.name, index), ownRecords, [
      ...own(damaged),
      ...damaged.filter((name) => name === '$vault'),
    ]);
  }
  for (const { from, to } of options.dials) if (from === self) dial(step, to);
  if (options.probeEvery !== null) step.wakeAt(step.now + options.probeEvery, 'probe');
  renewAddresses(step);
}

function timerHandler(name: string, wake: (step: SessionStep) => void): Handlers {
  return {
    [timerEvent(name)](step) {
      const { context } = step;
      // A drifting clock may fire a timer a microsecond early.
      step.now = Math.max(step.now, context.wakes[name] ?? 0);
      context.wakes = { ...context.wakes, [name]: null };
      wake(step);
    },
  };
}

function messageHandlers(parts: readonly Part[]): Handlers {
  const handlers: Handlers = {
    HandshakeRefused: (step, { from, message }: Arrived) => takeRefusal(step, from, message),
  };
  for (const [hello, ...later] of Object.values(handshakeKinds)) {
    handlers[hello] = (step, { from, message }: Arrived) => takeHello(step, from, message);
    for (const kind of later) handlers[kind] = (step, { from, message }: Arrived) => takeLater(step, from, message);
  }
  for (const [kind, handle] of Object.entries(discoveryHandlers)) {
    handlers[kind] = (step, { from, message }: Arrived) => handle(step, from, message);
  }
  for (const [kind, handle] of Object.entries(controlHandlers)) {
    handlers[kind] = (step, { from, session: id, message }: Arrived) => {
      const session = heardIn(step, from, id);
      if (session !== undefined) handle(step, session, message);
    };
  }
  for (const [index, { name, on }] of parts.entries()) {
    for (const [kind, handle] of Object.entries(on)) {
      handlers[kind] = (step, { from: link, session: id, message }: Arrived) => {
        const session = heardIn(step, link, id);
        if (session === undefined) return;
        if (session.stage !== 'open' && session.stage !== 'closing') return step.reject('notAccepted', { link });
        handle(new PartView(step, name, index, { link, id }), message, session.peer);
      };
    }
  }
  return handlers;
}

const linkHandlers: Handlers = {
  linkUp: (step, { peer: link }: Happened<'linkUp'>) => greetSeed(step, link),
  linkDown: (step, { peer: link, reason }: Happened<'linkDown'>) => linkLost(step, link, reason),
  sendRefused(step, { to: link, kind, reason }: Happened<'sendRefused'>) {
    step.count(reason);
    // Any other message is merely lost; keep-alive finds a session that can send nothing more.
    if (Object.values(handshakeKinds).some(([hello]) => hello === kind) || reason === 'unknownPeer') {
      linkLost(step, link, reason);
    }
  },
  openFailed(step, { peer: link, reason }: Happened<'openFailed'>) {
    step.count(reason);
    releaseLink(step, link, closeCodes.protocol, 'unknownSession');
  },
};

/** The answers of vault, disk and tasks go to the part whose name they bear. */
function answerHandlers(parts: readonly Part[]): Handlers {
  const names = parts.map(({ name }) => name);
  const handlers: Handlers = {
    vaultDone(step, { ticket, results }: Happened<'vaultDone'>) {
      const [name, inner] = ticket as [string, Value];
      const index = names.indexOf(name);
      if (index >= 0) parts[index]!.vaultDone?.(new PartView(step, name, index), inner as never, results);
      else if (name === discoveryName) finishProof(step, inner as DiscoveryTicket, results[0]!);
      else if (inner !== null) handshakeStepped(step, inner as HandshakeTicket, results[0] as HandshakeStep);
    },
    vaultRefused(step, { ticket, reason, call }: Happened<'vaultRefused'>) {
      const [name, inner] = ticket as [string, Value];
      const index = names.indexOf(name);
      if (index >= 0) parts[index]!.vaultRefused?.(new PartView(step, name, index), inner as never, reason, call);
      else if (name === discoveryName) step.reject(reason, { link: (inner as DiscoveryTicket).link });
      else if (inner !== null) handshakeFailed(step, inner as HandshakeTicket, reason);
    },
  };
  for (const type of ['saved', 'saveFailed', 'computed', 'computeFailed'] as const) {
    handlers[type] = (step, event: Happened<typeof type>) => {
      const name = event.key.slice(0, event.key.indexOf('/'));
      const index = names.indexOf(name);
      if (index >= 0) {
        parts[index]![type]?.(new PartView(step, name, index), {
          ...event,
          key: event.key.slice(name.length + 1),
        } as never);
      } else if ('ticket' in event) saveEnded(step, event.ticket, type === 'saved');
    };
  }
  return handlers;
}

function withInputCheck(
  { name, input: { fields }, privateFields = [] }: PeerOperation,
  run: RunOperation,
): [string, RunOperation] {
  const unchecked = Object.fromEntries(privateFields.map((field) => [field, Schema.optionalKey(Schema.Unknown)]));
  const accepts = makeValidator(Schema.Struct({ ...fields, ...unchecked }));
  const required = privateFields.filter((field) => fields[field]!.ast.context?.isOptional !== true);
  const isValid = (input: ValueMap): boolean =>
    accepts(input) &&
    required.every((field) => field in input) &&
    Object.keys(input).every((field) => Object.hasOwn(fields, field));
  return [name, (step, input, id) => (isValid(input) ? run(step, input, id) : step.finish(id, { reason: 'badInput' }))];
}

function noticeHandler(parts: readonly Part[]): (step: SessionStep, notice: Notice) => void {
  const runs = new Map([
    ...sessionOperations.map((one) => withInputCheck(one, one.run as RunOperation)),
    ...parts.flatMap(({ name, operations: own = [] }, index) =>
      own.map((one) =>
        withInputCheck(one, (step, input, id) => one.run(new PartView(step, name, index), input as never, id)),
      ),
    ),
  ]);
  return (step, notice) => {
    if (notice.type === 'operation') {
      const run = runs.get(notice.name);
      return run === undefined
        ? step.finish(notice.id, { reason: 'unknownOperation' })
        : run(step, notice.input, notice.id);
    }
    if (notice.type === 'operated') {
      const [, name, , ...ticket] = notice.id.split('/');
      const index = parts.findIndex((part) => part.name === name);
      return parts[index]?.operated?.(new PartView(step, name!, index), ticket.join('/'), notice.outcome);
    }
    for (const [index, part] of parts.entries()) {
      const view = new PartView(step, part.name, index);
      if (notice.type === 'sessionDown') part.sessionDown?.(view, notice.peer, notice.reason);
      else if (notice.type === 'contactRemoved') part.contactRemoved?.(view, notice.key);
      else if (view.isConnected(notice.peer)) part.sessionUp?.(view, notice.peer);
    }
  };
}

function chartOf(parts: readonly Part[]): AnyStateMachine {
  const tell = noticeHandler(parts);
  const tellNotices = (step: SessionStep): void => {
    for (let index = 0; index < step.notices.length; index += 1) {
      assert(index < noticesMax, 'the parts of a peer keep one step going without end');
      tell(step, step.notices[index]!);
    }
  };
  const { action } = stepActions(
    (context: PeerContext, event: PeerEvent) => new SessionStep(context, event),
    tellNotices,
  );
  const running: Handlers = Object.assign(
    { operation: tell },
    messageHandlers(parts),
    linkHandlers,
    answerHandlers(parts),
    timerHandler(ownName, wakeSessions),
    timerHandler('probe', probe),
    timerHandler(discoveryName, renewAddresses),
    ...parts.map((part, index) => timerHandler(part.name, (step) => part.wake?.(new PartView(step, part.name, index)))),
  );
  const restore = action((step, { type, records, damaged }: EventOf<'restored'>) => {
    step.set({ restored: { type, records, damaged } });
    askForIdentity(step);
  });
  return roleSetup<PeerContext, PeerEvent>().createMachine({
    id: 'peer',
    context: ({ input }) => firstContext(parts, input),
    initial: 'starting',
    states: {
      starting: {
        on: {
          restored: { actions: restore },
          vaultDone: {
            target: 'running',
            actions: action((step, event: EventOf<'vaultDone'>) => begin(parts, step, event)),
          },
          vaultRefused: {
            target: 'withoutIdentity',
            actions: action((step, { reason }: EventOf<'vaultRefused'>) => step.reject(reason)),
          },
        },
      },
      withoutIdentity: {
        after: { 1000: { target: 'starting', actions: action(askForIdentity) } },
        on: {
          operation: {
            actions: action((step, { id }: EventOf<'operation'>) => step.finish(id, { reason: 'noIdentity' })),
          },
        },
      },
      running: {
        on: Object.fromEntries(Object.entries(running).map(([type, handle]) => [type, { actions: action(handle) }])),
      },
    },
  });
}

const operationsWith = (parts: readonly Part[]): readonly PeerOperation[] => [
  ...sessionOperations,
  ...parts.flatMap((part) => part.operations ?? []),
];

/**
 * An old copy of a chat would use its keys again, and old permissions and installations may have been withdrawn since.
 * Without the record `work/finished`, the simulated owner of a scenario installs its bundle again.
 */
const recovery: RecoveryRule = {
  about:
    'has its key and the contacts of the backup, but no chats or installed bundles, and has authorized no peer to give it work',
  omits: ['chats/', 'chat/', 'chat-farewells/', 'private/', 'work/authorized/', 'work/installed/', 'work/finished'],
};

/** The role with other parts than the built-in ones. */
export function peerWith(parts: readonly Part[]): RoleDefinition {
  const names = [ownName, discoveryName, 'probe', ...parts.map(({ name }) => name)];
  assert(new Set(names).size === names.length, `the names of a peer's parts must differ: ${names.join(', ')}`);
  const clear = parts.flatMap(({ protocol }) => protocol.messages).find(({ sealed }) => sealed !== true);
  assert(clear === undefined, `the message ${clear?.kind} of a peer's part must be declared with { sealed: true }`);
  return defineRole({
    name: 'peer',
    about: 'Proves its key to other peers, and talks with them in encrypted sessions.',
    machine: chartOf(parts),
    protocols: [...new Set([sessionsProtocol, ...parts.map(({ protocol }) => protocol), discoveryProtocol])],
    knows: ['peer'],
    ticks: true,
    tasks: [...new Set(parts.flatMap(({ tasks = [] }) => tasks))],
    acts: [...new Set([...handshakeActs, proveAddress, checkAddress, ...parts.flatMap(({ acts = [] }) => acts)])],
    ciphers: sessionCiphers,
    recovery,
    hostedOperations: hostedOperationsOf(operationsWith(parts)),
  });
}

export const peer: RoleDefinition = peerWith(builtinParts);

/** All that the owner of a peer can ask for. */
export const operations: readonly PeerOperation[] = operationsWith(builtinParts);
