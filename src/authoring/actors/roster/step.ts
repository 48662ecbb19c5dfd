/**
 * The step of a steward, and the shape of its parts.
 *
 * In a network with invitations, a *steward* is a second actor beside each node. It follows the signed roster, and
 * gives *orders*, such as to start its node, to the supervisor of its process. Each *part* handles one of its concerns.
 *
 * A steward makes four kinds of requests: a question to a peer's steward, an order, an act of the vault, and a save.
 * Each request names a `Callback`, which the steward calls with the result. After every input, each part looks at the
 * state and begins what is due.
 */
import { assert, present } from '../../../kernel/assert.ts';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { Message, Stamp } from '../../../kernel/contract.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { Step } from '../../../kernel/step.ts';
import { backOff, type Micros } from '../../../kernel/time.ts';
import type { VaultCall } from '../../../kernel/vault.ts';
import type { DeclinedProposal } from '../../protocols/roster/acts.ts';
import { answerKindOf, questionKindOf, stewardOf, type QuestionFailure } from '../../protocols/roster/messages.ts';
import type { RosterData } from '../../protocols/roster/observations.ts';
import { findRosterEntry, isMember, type SignedRoster } from '../../protocols/roster/signed-roster.ts';
import type { RosterOrderInput, RosterOrders, StewardConfig } from '../../protocols/roster/supervision.ts';
import { timerId } from '../alarms.ts';
import type { RosterChange } from './changes.ts';
import type { GossipContact } from './gossip.ts';
import type { Joining } from './joining.ts';

/** The name of one of the parts' `callbacks`, and its last argument. */
export type Callback = readonly [name: string, argument?: Value];

export type StewardRequest = {
  readonly serial: number;
  readonly callback: Callback;
  /** Set for a question. */
  readonly asked?: { readonly peer: NodeId; readonly deadline: Micros };
};

/** A question that this steward has yet to answer. `from` is a steward, and `peer` the node that has the `key`. */
export type Asker = {
  readonly topic: string;
  readonly serial: number;
  readonly from: NodeId;
  readonly key: string;
  readonly peer: NodeId;
};

/** What the callback of a question gets. */
export type StewardReply = { readonly peer: NodeId; readonly body: Value; readonly failure: QuestionFailure | null };

export interface Steward {
  readonly config: StewardConfig;
  /** The public key of its node; empty until the supervisor has opened the steward. */
  key: string;
  /** The registrar's key that the steward trusts until it has a roster (`OpenInput`). It need not be the first key. */
  networkKey: string;
  /** Whether its node had never run before this incarnation. */
  isNew: boolean;
  isRemoved: boolean;
  roster: SignedRoster | null;
  /** When it tries again to save a roster that it has only in memory; null if the roster is on its disk. */
  saveRosterAt: Micros | null;
  /** The queue of changes to the roster. Only the first one is under way. */
  rosterChanges: readonly RosterChange[];
  contacts: readonly GossipContact[];
  joining: Joining | null;
  requests: readonly StewardRequest[];
  lastSerial: number;
  alarmAt: Micros | null;
  /** The latest lines of `warnOnce`. */
  warnings: readonly string[];
}

/** One concern of a steward. The types of inputs and results are those of the operation, order or act. */
export interface StewardPart<PartStep = StewardStep> {
  readonly restore?: (step: PartStep, records: ValueMap) => void;
  /** By the names of operations. */
  readonly operations?: Readonly<Record<string, (step: PartStep, input: never, call: string) => void>>;
  /** By topic. Nodes that are not members may ask only about the topic `roster`. */
  readonly questions?: Readonly<Record<string, (step: PartStep, body: Value, asker: Asker) => void>>;
  readonly callbacks?: Readonly<Record<string, (step: PartStep, result: never, argument: never) => void>>;
  readonly linkChanged?: (step: PartStep, peer: NodeId, isUp: boolean) => void;
  /** Runs after every input, once the steward is open. */
  readonly advance?: (step: PartStep) => void;
}

export const alarmTimer = timerId('steward', 'alarm');

/** How long a steward waits for an answer. A live transport has the same time-out for a question. */
const answerUsMax = 60_000_000;
const firstRetryUs = 250_000;
const warningsMax = 1_000;

export class StewardStep<State extends Steward = Steward, Orders extends RosterOrders = RosterOrders> extends Step<
  State,
  Message
> {
  readonly parts: readonly StewardPart[];

  constructor(state: State, stamp: Stamp, parts: readonly StewardPart[]) {
    super(state, stamp);
    this.parts = parts;
  }

  get isRegistrar(): boolean {
    return this.state.config.node === this.state.config.registrar;
  }

  /** Whether the roster has this steward's node, with its key. */
  get hasJoined(): boolean {
    const { roster, config, key } = this.state;
    return this.isMember(config.node) && findRosterEntry(roster!, config.node)!.publicKey === key;
  }

  isMember(node: NodeId): boolean {
    const entry = this.state.roster === null ? undefined : findRosterEntry(this.state.roster, node);
    return entry !== undefined && isMember(entry);
  }

  #request(request: Omit<StewardRequest, 'serial'>): number {
    const { state } = this;
    state.lastSerial += 1;
    state.requests = [...state.requests, { ...request, serial: state.lastSerial }];
    return state.lastSerial;
  }

  callBack([name, argument]: Callback, result: unknown): void {
    const part = present(
      this.parts.find(({ callbacks }) => callbacks?.[name]),
      `a part with the callback ${name}`,
    );
    part.callbacks![name]!(this as StewardStep, result as never, argument as never);
  }

  /** Whether a request with a callback of this name is under way. */
  awaits(name: string): boolean {
    assert(
      this.parts.some(({ callbacks }) => callbacks?.[name]),
      () => `no part has the callback ${name}`,
    );
    return this.state.requests.some(({ callback }) => callback[0] === name);
  }

  /** Asks the steward of a peer. The callback gets a `StewardReply`, also if the peer is silent. */
  ask(peer: NodeId, topic: string, body: Value, callback: Callback, key: string = this.state.key): void {
    const serial = this.#request({ callback, asked: { peer, deadline: this.mono + answerUsMax } });
    this.send(stewardOf(peer, this.state.config.registrar), { kind: questionKindOf(topic), serial, key, body });
  }

  reply({ from, topic, serial }: Asker, body: Value): void {
    this.send(from, { kind: answerKindOf(topic), serial, body });
  }

  /** Replies unless the asker has been removed since it asked. */
  replyToMember(asker: Asker, body: Value): void {
    if (this.isMember(asker.peer)) this.reply(asker, body);
    else this.refuse(asker);
  }

  refuse({ from, topic, serial }: Omit<Asker, 'peer'>): void {
    this.send(from, { kind: answerKindOf(topic), serial, body: null, failure: 'refused' });
  }

  /** Gives the supervisor an order, which travels as a `compute` command. The callback gets the order's result. */
  order<Name extends keyof Orders & string>(
    name: Name,
    input: RosterOrderInput<Orders[Name]>,
    callback: Callback = ['ignore'],
  ): void {
    this.compute(name, String(this.#request({ callback })), input as Value);
  }

  /** Runs an act. The callback gets its result, before any message or operation arrives. */
  act(call: VaultCall, callback: Callback): void {
    this.vault(this.#request({ callback }), call);
  }

  /** Saves a record. The callback gets why that has failed, or null. */
  store(record: string, value: Value, callback: Callback): void {
    this.save(record, value, String(this.#request({ callback })));
  }

  declineWith(call: string, { reason, message }: DeclinedProposal): void {
    this.issue({ type: 'decline', id: call, reason, message });
  }

  /** Whether a time has come. If it has not, the steward takes a step then. */
  isDueElseWake(deadline: Micros): boolean {
    if (deadline <= this.mono) return true;
    if (deadline >= (this.state.alarmAt ?? Infinity)) return false;

    this.state.alarmAt = deadline;
    this.arm(alarmTimer, deadline - this.mono);
    return false;
  }

  /** When to try again after so many earlier failures: in 250 ms at first, and by default in 2 s at most. */
  retryAt(failures: number, doublingsMax: number = 3): Micros {
    return this.mono + backOff(firstRetryUs, failures, doublingsMax);
  }

  log(level: RosterData['steward-logged']['level'], line: string): void {
    this.observe('steward-logged', { level, line });
  }

  /** Logs a warning that peers can cause again and again. */
  warnOnce(line: string): void {
    const { state } = this;
    if (state.warnings.includes(line)) return;
    state.warnings = [...state.warnings, line].slice(-warningsMax);
    this.log('warn', line);
  }
}
