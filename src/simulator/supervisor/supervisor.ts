/**
 * Starts and stops the nodes of a simulated network with invitations, as the supervisor of a live process does.
 *
 * Beside each node runs a second actor, its *steward*, which follows the signed roster and gives orders to the
 * supervisor (authoring/protocols/roster/supervision.ts). Faults start and stop a steward like any node. The node
 * beside it runs only while the steward has ordered that, and talks only to the members of the steward's roster.
 *
 * The *registrar* is the node that signs the roster. A node's *mates* share its machine, and join and leave with it.
 * `work` is a system's extension of the supervisor, such as the queue of trainings. It starts the nodes that it
 * controls, each time with an *assignment*: the job that the node is to run.
 */
import { stewardOf } from '../../authoring/protocols/roster/messages.ts';
import {
  keyNumberOf,
  memberIdsOf,
  rosterStateOf,
  type SignedRoster,
} from '../../authoring/protocols/roster/signed-roster.ts';
import type { Fault, Selection } from '../../faults/faults.ts';
import type { Frame } from '../../host/frames.ts';
import { beginOperation, type OwnerOperation, type OperationOutcome } from '../../host/operations.ts';
import { rosterEventFor } from '../../host/roster-event.ts';
import { assert, present } from '../../kernel/assert.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import type { ComputeCommand, InputEvent } from '../../kernel/contract.ts';
import { drawUniform, purposes, type DrawKey } from '../../kernel/draws.ts';
import { inIdOrder, type NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import type { WorldExtension } from '../extension.ts';
import { Lifecycle } from '../node/lifecycle.ts';
import type { SimNode } from '../node/sim-node.ts';
import type { SimEvent } from '../timeline.ts';
import type { InvitedNetwork, SupervisedWork, SupervisorParts } from './invited-network.ts';
import { Owners } from './owners.ts';
import { RecoveryWatch } from './recovery-watch.ts';

type Mail = { readonly order: ComputeCommand } | { readonly event: InputEvent };

/** What the supervisor knows of one node. Fields are replaced, never changed in place. */
type Supervised = {
  /** The roster that its steward last admitted, in any incarnation. */
  roster: SignedRoster | null;
  /** The nodes that it may talk to; none until the present steward has admitted a roster. */
  members: readonly NodeId[];
  shouldRun: boolean;
  /** Why it never runs again. */
  end: 'finished' | 'removed' | null;
  /** By incarnation, the id of its assignment. */
  assignmentIds: readonly Value[];
  /** By node, when a frame of that node's steward last arrived. */
  heardAt: Readonly<Record<NodeId, Micros>>;
  /** Orders of the steward and inputs for it. They wait for the end of the step that caused them. */
  mail: readonly Mail[];
};

const stewardStoppedState = { members: [], shouldRun: false, heardAt: {}, mail: [] } as const;

const slowOrderUsMax = 200_000;
/** How often owners repeat what has failed, and the network is checked. */
const checkEveryUs = 500_000;
/** A peer whose steward is silent for longer is unreachable. Stewards poll the registrar more often than this. */
const silenceUsMax = 20_000_000;

/**
 * Adds the stewards of the named nodes to a `link`, `join` or `leave` fault. Unlike most faults, these three kinds do
 * not strike a whole machine, so they would miss the stewards.
 */
function withStewards(fault: Fault, { registrar }: InvitedNetwork, { ways }: SupervisorParts): Fault {
  const extend = (who: Selection): Selection => {
    if (who.kind !== 'nodes') return who;
    const supervised = who.nodes.filter((id) => ways!.areTogether(id, stewardOf(id, registrar)));
    return { kind: 'nodes', nodes: [...who.nodes, ...supervised.map((id) => stewardOf(id, registrar))] };
  };

  const { effect } = fault;
  if (effect.kind === 'link') {
    return { ...fault, effect: { ...effect, from: extend(effect.from), to: extend(effect.to) } };
  }
  if (effect.kind !== 'join' && effect.kind !== 'leave') return fault;
  return { ...fault, effect: { ...effect, who: extend(effect.who) } };
}

export class SimSupervisor extends Lifecycle implements WorldExtension {
  /** The supervisor replaces the world's lifecycle, so checkpoints hold its state under that name. */
  readonly name = 'lifecycle';
  readonly network: InvitedNetwork;
  readonly parts: SupervisorParts;
  /** The faults of the scenario, extended to the stewards. */
  readonly faults: readonly Fault[];
  readonly owners: Owners;
  readonly work: SupervisedWork | undefined;
  /** The nodes that have stewards, in id order. */
  readonly ids: readonly NodeId[];
  readonly #watch: RecoveryWatch;
  readonly #nodeOfSteward: ReadonlyMap<NodeId, NodeId>;
  readonly #supervised = new Map<NodeId, Supervised>();
  #checks = 0;

  constructor(parts: SupervisorParts, network: InvitedNetwork) {
    const faults = (parts.faults ?? []).map((fault) => withStewards(fault, network, parts));
    super({ ...parts, faults });
    this.faults = faults;
    this.network = network;
    this.parts = parts;
    this.ids = inIdOrder([...network.founders, ...network.sites.flatMap(({ node, mates }) => [node, ...mates])]);
    this.#nodeOfSteward = new Map(this.ids.map((id) => [stewardOf(id, network.registrar), id]));
    for (const id of this.ids) {
      this.#supervised.set(id, { ...stewardStoppedState, roster: null, end: null, assignmentIds: [] });
    }
    this.owners = new Owners(this);
    this.#watch = new RecoveryWatch(this);
    this.work = network.superviseWork?.(this);
  }

  nodeOf(id: NodeId): SimNode {
    return present(this.parts.nodes.get(id), `the node ${id}`);
  }

  stewardOf(id: NodeId): SimNode {
    return this.nodeOf(stewardOf(id, this.network.registrar));
  }

  isSteward(id: NodeId): boolean {
    return this.#nodeOfSteward.has(id);
  }

  stateOf(id: NodeId): Supervised {
    return present(this.#supervised.get(id), `the steward of ${id}`);
  }

  // Starts and stops.

  override scheduleStarts(staggerUs: Micros): void {
    super.scheduleStarts(staggerUs);
    this.owners.deploy();
    this.#scheduleCheck();
  }

  override start(event: Extract<SimEvent, { kind: 'start' }>): void {
    const node = this.nodeOf(event.node);
    const beside = this.#nodeOfSteward.get(node.id);
    if (node.up || node.hosted.incarnation + 1 !== event.incarnation || this.isAbsent(node.id)) return;
    if (this.#supervised.has(node.id)) return this.#startNode(node, event);
    if (beside !== undefined && this.stateOf(beside).end === 'removed') return;

    if (beside !== undefined) this.work?.stewardStarts(beside);
    super.start(event);
    if (beside === undefined || !node.up) return;
    this.#watch.noteChange();
    this.owners.open(beside);
  }

  #startNode(node: SimNode, event: Extract<SimEvent, { kind: 'start' }>): void {
    const { id, assignment } = node;
    const state = this.stateOf(id);
    if (!state.shouldRun) return;

    state.assignmentIds = [...state.assignmentIds, assignment?.['id'] ?? null];
    if (assignment !== undefined) this.parts.recorder.observe(id, 'world-assigned', { assignment });
    super.start(event);
    if (node.up) node.pausedBy = this.stewardOf(id).pausedBy;
    this.tellOwnRoster(id);
  }

  /** Starts a node, unless it runs already or has ended for good. */
  run(id: NodeId, assignment?: ValueMap): void {
    const state = this.stateOf(id);
    if (state.shouldRun || state.end !== null) return;

    state.shouldRun = true;
    this.nodeOf(id).assignment = assignment;
    this.restartAfter(this.nodeOf(id), 1);
  }

  /** Stops a node gracefully. */
  halt(id: NodeId): void {
    this.stateOf(id).shouldRun = false;
    if (this.nodeOf(id).up) super.leave(this.nodeOf(id));
  }

  override leave(node: SimNode): void {
    const state = node.hosted.finished ? this.#supervised.get(node.id) : undefined;
    super.leave(node);
    if (state === undefined) return;

    state.shouldRun = false;
    if (this.work?.controls(node.id) === true) this.work.finished(node.id);
    else state.end = 'finished';
  }

  /** An incarnation of any node has ended. A fault that stops a steward also stops the rest of its machine. */
  nodeStopped(id: NodeId): void {
    const beside = this.#nodeOfSteward.get(id);
    if (beside === undefined) return;

    Object.assign(this.stateOf(beside), stewardStoppedState);
    this.#watch.noteChange();
    this.owners.stewardStopped(beside);
  }

  /** The process of a removed site exits, with its mates. */
  #dismiss(id: NodeId): void {
    for (const member of this.parts.ways!.machineOf(id).filter((one) => !this.isSteward(one))) {
      this.stateOf(member).end = 'removed';
      this.halt(member);
      if (this.stewardOf(member).up) super.leave(this.stewardOf(member));
    }
  }

  override faultPorts(): ReturnType<Lifecycle['faultPorts']> {
    const ports = super.faultPorts();
    return {
      ...ports,
      backUpNode: (id, fault, restore) => {
        ports.backUpNode!(id, fault, restore);
        if (this.work?.controls(id) === true) this.work.backUp(id, fault);
      },
      restoreNode: (id, fault, restore) => {
        const node = this.nodeOf(id);
        const hasDisk = this.#supervised.get(id)?.end === null && this.stewardOf(id).status !== 'waiting';
        // A restore skips nodes that are `waiting` or have `left`. An idle node's disk is restored with the rest of its
        // machine, so the node is marked as `closed`.
        if (hasDisk && !node.up && !this.isAbsent(this.stewardOf(id).id)) node.status = 'closed';

        const before = node.disk.fromBackup;
        ports.restoreNode!(id, fault, restore);
        if (node.disk.fromBackup !== before && this.work?.controls(id) === true) this.work.restore(id, fault);
      },
    };
  }

  // The end of a run.

  /** The world asks `isExpected` again only when this count changes, so each periodic check counts too. */
  override get changes(): number {
    return super.changes + this.#checks;
  }

  /** Whether the run must go on, because news may still be spreading. */
  get isBusy(): boolean {
    return !this.#watch.isAtRest;
  }

  override isExpected(node: SimNode): boolean {
    const state = this.#supervised.get(node.id);
    if (state === undefined) return super.isExpected(node);
    if (state.end !== null || !super.isExpected(this.stewardOf(node.id))) return false;
    if (this.work?.controls(node.id) !== true) return state.roster !== null || this.network.founders.includes(node.id);

    const registrar = this.nodeOf(this.network.registrar);
    if (node === registrar) return this.work.isPending || this.isBusy;
    // A run awaits only roles that conclude. If the registrar's does not, the others keep the run going between jobs.
    return node.up || (registrar.hosted.role.concludes !== true && this.isExpected(registrar));
  }

  /** Whether a node has yet to join, or was removed. */
  isOutside(id: NodeId): boolean {
    const state = this.#supervised.get(id);
    return state !== undefined && (state.roster === null || state.end === 'removed');
  }

  // Orders and answers.

  override compute(node: SimNode, order: ComputeCommand): void {
    const id = this.#nodeOfSteward.get(node.id);
    if (id === undefined) return super.compute(node, order);

    if (order.task === 'roster/admit') this.#admit(id, (order.input as { roster: SignedRoster }).roster);
    if (this.work?.isSlow(order.task) !== true) return this.#post(id, { order });

    const key = this.#keyOf(id, order.task);
    const delayUs = 1 + Math.floor(drawUniform(key, purposes.latency) * slowOrderUsMax);
    const event = { kind: 'supervisor', node: id, incarnation: node.hosted.incarnation, order } as const;
    this.parts.timeline.push(this.parts.timeline.now + delayUs, key, event);
  }

  #admit(id: NodeId, roster: SignedRoster): void {
    Object.assign(this.stateOf(id), { roster, members: memberIdsOf(roster) });
    this.owners.keepRoster(id, roster);
    this.#watch.noteChange();
  }

  #carryOut(id: NodeId, order: ComputeCommand): void {
    if (order.task === 'roster/leave') return this.#dismiss(id);

    if (order.task === 'roster/admit') {
      for (const peer of this.#removedAt(id)) {
        if (!this.mayLink(id, peer)) this.parts.later().network.disconnect(id, peer);
      }
      if (this.work?.controls(id) !== true) this.run(id);
      this.answer(id, order, null);
      return this.tellOwnRoster(id);
    }

    assert(this.work !== undefined, `the supervisor of ${id} knows no order ${order.task}`);
    const result = this.work.carryOut(id, order);
    if (result !== undefined) this.answer(id, order, result);
  }

  /** Gives a node's actor the roster that its steward has admitted. */
  tellOwnRoster(id: NodeId): void {
    const node = this.nodeOf(id);
    const { roster, members } = this.stateOf(id);
    if (members.length === 0) return;

    const decliners = this.work?.declinersFor(id);
    const state = { ...rosterStateOf(roster!), ...(decliners && { decliners }) };
    const event = rosterEventFor(node.hosted.role, state, node.hosted.publicKeyOf!);
    if (event !== undefined) this.parts.intake.inform(node, event, this.#keyOf(id, 'roster'));
  }

  /** Gives a steward the result of its order. */
  answer(id: NodeId, { task, key }: Pick<ComputeCommand, 'task' | 'key'>, result: Value): void {
    this.#post(id, { event: { type: 'computed', task, key, result } });
  }

  /** Calls an operation of a node's steward. */
  operate(id: NodeId, operation: OwnerOperation): void {
    this.#post(id, { event: beginOperation(this.stewardOf(id).secrets?.vault, operation) });
  }

  answered(steward: NodeId, call: string, outcome: OperationOutcome, shown?: Value): void {
    const id = this.#nodeOfSteward.get(steward);
    if (id !== undefined) this.owners.answered(id, call, outcome, shown);
  }

  /** An honest node or steward has observed something. */
  observed(kind: string, data: ValueMap, observer: NodeId): void {
    const id = this.#nodeOfSteward.get(observer) ?? observer;
    if (id !== observer && kind !== 'steward-logged') this.#watch.noteChange();
    if (this.work?.controls(id) === true) this.work.observed(id, kind, data);
  }

  #post(id: NodeId, mail: Mail): void {
    const state = this.stateOf(id);
    const steward = this.stewardOf(id);
    const { timeline } = this.parts;
    if (!steward.up) return;

    state.mail = [...state.mail, mail];
    const event = { kind: 'supervisor', node: id, incarnation: steward.hosted.incarnation } as const;
    timeline.push(timeline.now + 1, this.#keyOf(id, 'mail'), event);
  }

  #keyOf(id: NodeId, what: string): DrawKey {
    const steward = this.stewardOf(id);
    return this.parts.chance.ofNode(steward.id, steward.hosted.incarnation, what, steward.uses.next('task', what));
  }

  /**
   * Handles an event of the kind `supervisor`: a slow order, the oldest mail of a node, or, without a node, the
   * periodic check.
   */
  handleEvent({ node: id, incarnation, order }: Extract<SimEvent, { kind: 'supervisor' }>, key: DrawKey): void {
    if (id === '') return this.#check();

    const state = this.stateOf(id);
    const steward = this.stewardOf(id);
    if (!steward.up || steward.isLeaving || steward.hosted.incarnation !== incarnation) return;
    if (order !== undefined) return this.#carryOut(id, order);

    const mail = present(state.mail[0], `the mail of ${id}`);
    state.mail = state.mail.slice(1);
    if ('order' in mail) this.#carryOut(id, mail.order);
    else this.parts.intake.inform(steward, mail.event, key);
  }

  #check(): void {
    this.#checks += 1;
    this.owners.advance();
    for (const id of this.owners.replaceKeyIfAsked()) this.#restartMachineOf(id);
    this.#watch.check();
    this.#scheduleCheck();
  }

  /** A machine that a fault keeps down finds its new key or roster at its next start. */
  #restartMachineOf(node: NodeId): void {
    const { killNode } = this.faultPorts();
    this.#watch.noteChange();
    for (const id of this.parts.ways!.machineOf(node)) if (this.nodeOf(id).up) killNode(id, 'kill', 1);
  }

  #scheduleCheck(): void {
    const { timeline, chance } = this.parts;
    const event = { kind: 'supervisor', node: '', incarnation: 0 } as const;
    timeline.push(timeline.now + checkEveryUs, chance.fixedKey('supervisor'), event);
  }

  // Who talks to whom. Stewards check the keys of their askers themselves.

  #isGuarded(id: NodeId): boolean {
    return this.#supervised.has(id) && !this.network.relays.has(id);
  }

  /** After a replacement, a node needs the registrar's new key in its roster. A steward also admits it as a spare key. */
  #knowsKeyOf(id: NodeId, peer: NodeId): boolean {
    const { keyNumber } = this.owners;
    if (keyNumber === 0 || (this.#nodeOfSteward.get(peer) ?? peer) !== this.network.registrar) return true;

    const roster = this.#supervised.get(this.#nodeOfSteward.get(id) ?? id)?.roster ?? null;
    if (roster === null || this.network.relays.has(id)) return true;
    return this.isSteward(id) ? roster.registrarKeys !== undefined : keyNumberOf(roster) === keyNumber;
  }

  #admits(id: NodeId, peer: NodeId): boolean {
    if (!this.#knowsKeyOf(id, peer)) return false;
    return !this.#isGuarded(id) || !this.#isGuarded(peer) || this.stateOf(id).members.includes(peer);
  }

  #removedAt(id: NodeId): NodeId[] {
    const entries = this.stateOf(id).roster?.nodes ?? [];
    return entries.filter(({ removed }) => removed !== undefined).map((entry) => entry.id);
  }

  /** Whether two nodes run the same assignment. A node without an assignment may talk to any node. */
  #sharesAssignment(id: NodeId, peer: NodeId, incarnationOfPeer: number = -1): boolean {
    const own = this.#supervised.get(id)?.assignmentIds.at(-1) ?? null;
    const theirs = this.#supervised.get(peer)?.assignmentIds.at(incarnationOfPeer) ?? null;
    return own === null || theirs === null || own === theirs;
  }

  /** Whether the handshake of two nodes succeeds. */
  mayLink(a: NodeId, b: NodeId): boolean {
    return this.#admits(a, b) && this.#admits(b, a) && this.#sharesAssignment(a, b);
  }

  /** Whether a frame may leave its sender. One for a node that the registrar has removed is observed. */
  letOut({ from, to, kind }: Frame): boolean {
    if (!this.#admits(from, to)) return false;

    const isRemoved = this.#isGuarded(from) && this.#removedAt(this.network.registrar).includes(to);
    if (isRemoved && from !== to) this.parts.recorder.observe(from, 'world-sent-to-removed', { to, kind });
    return true;
  }

  /** Whether a frame may reach its receiver. If not, its link ends. */
  letIn(frame: Frame): boolean {
    const { from, to, incarnation } = frame;
    const sender = this.#nodeOfSteward.get(from);
    const receiver = this.#nodeOfSteward.get(to);
    if (sender !== undefined && receiver !== undefined) {
      const state = this.stateOf(receiver);
      state.heardAt = { ...state.heardAt, [sender]: this.parts.timeline.now };
    }
    if (this.#admits(to, from) && this.#sharesAssignment(to, from, incarnation)) return true;

    this.parts.recorder.fate(frame, 'lost');
    this.parts.later().network.disconnect(to, from);
    return false;
  }

  /**
   * Whether a node could download from a peer now. A frame of the peer's steward must have arrived recently, which
   * shows that any carrier between the two, such as a mixnet, works too.
   */
  reaches(id: NodeId, peer: NodeId): boolean {
    const { timeline, later } = this.parts;
    const silenceUs = timeline.now - (this.stateOf(id).heardAt[peer] ?? -Infinity);
    if (silenceUs > silenceUsMax || this.stewardOf(peer).paused) return false;
    return this.stateOf(peer).members.includes(id) && later().faults.cutBy(id, peer) === '';
  }

  /** The configurations of assignments name blobs that the scenario does not. */
  *roots(): Generator<Value> {
    for (const id of this.ids) {
      const { assignment, specification } = this.nodeOf(id);
      if (assignment !== undefined) yield specification.assign!(assignment).config;
    }
  }

  override save(): Value {
    const supervised = this.ids.map((id) => ({ ...this.stateOf(id) }));
    const parts = { owners: this.owners.save(), watch: this.#watch.save(), work: this.work?.save() ?? null };
    return { ...parts, lifecycle: super.save(), supervised, checks: this.#checks } satisfies Saved as object as Value;
  }

  override load(saved: Value): void {
    const { lifecycle, supervised, checks, owners, watch, work } = saved as object as Saved;
    super.load(lifecycle);
    for (const [index, id] of this.ids.entries()) this.#supervised.set(id, { ...supervised[index]! });
    this.#checks = checks;
    this.owners.load(owners);
    this.#watch.load(watch);
    this.work?.load(work);
  }
}

interface Saved extends Readonly<Record<'lifecycle' | 'owners' | 'watch' | 'work', Value>> {
  readonly supervised: readonly Supervised[];
  readonly checks: number;
}
