/**
 * Runs the actor of one node, in the simulator and on a live node alike.
 *
 * A world gives the node one input at a time. The node steps its actor once, keeps the new state, and hands the step's
 * commands to its executor (command-executor.ts). It reads no clock and waits for nothing.
 *
 * Its state is the actor's snapshot, the armed timers, and the counts of sent frames. That state lasts for one
 * incarnation, from a start to the next stop. Saved records outlast it, because the world's store keeps them.
 */
import type { AdversaryWrapping } from '../authoring/actors/adversaries/define.ts';
import type { RoleDefinition } from '../authoring/actors/define.ts';
import { assert, InvariantViolation } from '../kernel/assert.ts';
import type { Value, ValueMap } from '../kernel/codec.ts';
import type { Input, InputEvent, Message, Stamp } from '../kernel/contract.ts';
import type { DrawKey } from '../kernel/draws.ts';
import type { NodeId } from '../kernel/ids.ts';
import { limits } from '../kernel/limits.ts';
import { hasExitedIn } from '../kernel/user-code/program-chart.ts';
import { copyOfUnfrozen, handlerCharts, withOwnData, withOwnParts } from '../kernel/values/plain-values.ts';
import { sealedKind, sessionHandle, type SealedMessage, type VaultEvent } from '../kernel/vault.ts';
import {
  actorOf,
  isActorFinished,
  memoryOfActor,
  snapshotsOfActor,
  versionField,
  type Actor,
  type ActorState,
  type ActorStep,
} from './actor.ts';
import { CommandExecutor, type CommandingNode } from './command-executor.ts';
import { Destinations } from './destinations.ts';
import { Vocabulary, type BlobBounds, type Frame, type ReceivedFrame } from './frames.ts';
import type { NodeSpecification } from './node-specification.ts';
import type { HostPorts } from './ports.ts';
import { stepTwice } from './purity.ts';
import { openSealed, refusalOfFrame, sealedBlobBounds, type OpenedFrame } from './reception.ts';
import { forgetReceived } from './sealing.ts';
import { RoleSteps, stampedEvent, type ChartPosition } from './step.ts';
import type { ChartSnapshot, StampedEvent } from './stepper/stepper.ts';
import { TimerTable } from './timers.ts';

export type { NodeSpecification };

type SavedNode = {
  incarnation: number;
  /** Null while the node is down. */
  actor: Value;
  timers: Value;
  /** The counts of sent frames (destinations.ts). */
  occurrences: Value;
  /** These three fields store `#vaultAnswers`, `#vaultAnswersInARow` and `#awaitsRestored`. */
  answers?: VaultEvent[];
  inARow?: number;
  early?: boolean;
};

/** One node of any world: its actor, with the state of the present incarnation. */
export class HostedNode implements ChartPosition, CommandingNode {
  /**
   * While the compiled stepper takes the steps, these two fields hold the state, and `#fullState` is undefined. That
   * spares each step the allocation of a snapshot.
   */
  configuration: ChartPosition['configuration'];
  context: ChartPosition['context'];
  readonly id: NodeId;
  readonly role: RoleDefinition;
  readonly config: ValueMap;
  readonly wrapping: AdversaryWrapping | undefined;
  readonly publicKeyOf: NodeSpecification['publicKeyOf'];
  readonly assignment: ValueMap | undefined;
  readonly timers = new TimerTable();
  readonly #actor: Actor;
  /** Set only for a `plain` node, whose steps bypass `#actor`. */
  readonly #steps: RoleSteps | undefined;
  readonly #ports: HostPorts;
  readonly vocabulary: Vocabulary;
  readonly #destinations: Destinations;
  /** Whether `restored` may have `isDiskUnused`. */
  readonly asksIfDiskIsUnused: boolean;
  readonly #pure: boolean;
  /** Whether the actor gets copies of its inputs, because a user's role might change shared data in place. */
  readonly isIsolated: boolean;
  /** Whether no adversary wraps the node and Orrery generated its chart from handlers, which needs fewer copies. */
  readonly runsOnlyHandlers: boolean;
  readonly #executor: CommandExecutor;
  #incarnation = -1;
  #fullState: ActorState | undefined;
  /** The answers of the vault that the actor has yet to get. Undefined until the first command to the vault. */
  #vaultAnswers: VaultEvent[] | undefined;
  /** Counts the answers since the queue was last empty, to detect an actor that never stops asking. */
  #vaultAnswersInARow = 0;
  /** Whether the first step has asked the vault. Its answers must wait, because `restored` always follows the start. */
  #awaitsRestored = false;

  /** With `pure` each input is stepped twice and the answers are compared. */
  constructor(specification: NodeSpecification, ports: HostPorts, root: DrawKey, pure = false) {
    this.id = specification.id;
    this.role = specification.role;
    this.config = specification.config;
    this.wrapping = specification.wrapping;
    this.publicKeyOf = specification.publicKeyOf;
    this.assignment = specification.assignment;
    this.#actor = actorOf(this.role, this.wrapping);
    this.#steps = this.honest && !pure && ports.vault === undefined ? RoleSteps.of(this.role) : undefined;
    this.#ports = ports;
    this.vocabulary = Vocabulary.of(specification.role);
    this.#destinations = new Destinations(specification.id, root);
    this.asksIfDiskIsUnused = this.role.recovery?.asksIfDiskIsUnused === true;
    this.#pure = pure;
    this.isIsolated = specification.isOwn === true && this.role.immutable !== true;
    this.runsOnlyHandlers = this.honest && handlerCharts.has(this.role.machine);
    this.#executor = new CommandExecutor(this, specification, ports, this.#destinations);
  }

  get #state(): ActorState | undefined {
    return this.configuration?.snapshotWith(this.context!) ?? this.#fullState;
  }

  set #state(state: ActorState | undefined) {
    this.#fullState = state;
    this.configuration = undefined;
    this.context = undefined;
  }

  /** Counts the node's incarnations from 0; −1 before the first. */
  get incarnation(): number {
    return this.#incarnation;
  }

  get running(): boolean {
    return this.configuration !== undefined || this.#fullState !== undefined;
  }

  /** Whether no adversary wraps the node, so that its observations can be believed. */
  get honest(): boolean {
    return this.wrapping === undefined;
  }

  /** Whether the chart has reached a final state. For an adversary, all copies of the chart must have done so. */
  get finished(): boolean {
    return this.configuration?.isActive !== true && this.running && isActorFinished(this.#state!);
  }

  /** Whether the actor is a program that has not exited. A node that leaves waits for that. */
  get runsProgram(): boolean {
    return this.role.isProgram === true && !hasExitedIn(memoryOfActor(this.#state!)[0] as ValueMap);
  }

  /** The snapshot of the chart, or those of an adversary's copies. The list is empty while the node is down. */
  get charts(): readonly ChartSnapshot[] {
    return this.#state === undefined ? [] : snapshotsOfActor(this.#state);
  }

  /** Says for whom the node is waiting, if its role can tell. */
  describeWait(): string | undefined {
    const [chart] = this.charts;
    return chart && this.role.describeWait?.(chart.context);
  }

  /** All values in the node's memory. The world keeps the blobs that they name. */
  get values(): readonly Value[] {
    const actorMemory = this.#state === undefined ? [] : memoryOfActor(this.#state);
    const { vault } = this.#ports;
    return vault === undefined ? actorMemory : [...actorMemory, vault.entries(), this.#vaultAnswers ?? []];
  }

  /** The actor's state as a plain value; undefined while the node is down. */
  get persisted(): Value | undefined {
    return this.#state === undefined ? undefined : this.#actor.persist(this.#state);
  }

  /** Sets the number of earlier incarnations in other processes, so that numbering continues. */
  setEarlierIncarnations(lives: number): void {
    assert(this.#incarnation === -1, `${this.id} has lived in this process already`);
    this.#incarnation = lives - 1;
  }

  reseed(root: DrawKey): void {
    this.#destinations.reseed(root);
  }

  /** Begins a new incarnation, and takes the actor's first step. */
  start(stamp: Stamp): void {
    this.#incarnation += 1;
    this.timers.clear();
    this.#destinations.begin(this.#incarnation);
    const { at, mono, dice } = stamp;
    const variant = { ...versionField(this.role), ...(this.assignment && { assignment: this.assignment }) };
    const event: InputEvent = { type: 'start', incarnation: this.#incarnation, ...variant };
    const sequence = this.#ports.observer.input(this.id, { at, mono, dice, event }, undefined);
    const input = { self: this.id, incarnation: this.#incarnation, config: this.config, at, mono, dice };
    const result = this.#pure
      ? this.#runTwice(event.type, undefined, () => this.#actor.start(input))
      : this.#actor.start(input);
    this.#state = result.state;
    this.#executor.execute(result.commands, mono, sequence);
    this.#awaitsRestored = this.#vaultAnswers !== undefined;
  }

  /** Ends the incarnation: everything in memory is gone. */
  stop(): void {
    this.#state = undefined;
    this.#vaultAnswers = undefined;
    this.#vaultAnswersInARow = 0;
    this.timers.clear();
  }

  /** Gives one input to the actor, and carries out its commands. `messageBytes` encode the input's message, if any. */
  handle(input: Input, messageBytes?: Uint8Array): void {
    if (!this.running) throw new InvariantViolation(`${this.id} was given ${input.event.type} while it was down`);
    const sequence = this.#ports.observer.input(this.id, input, messageBytes);
    if (this.plain) return this.step(stampedEvent(input), input.event.type, input.mono, sequence);

    const before = this.#state!;
    const result = this.#pure
      ? this.#stepTwice(before, input)
      : this.#actor.step(this.id, before, this.#isolateInput(input));
    this.#state = result.state;
    this.#executor.execute(result.commands, input.mono, sequence);

    if (this.#ports.vault === undefined) return;
    this.#awaitsRestored = false;
    forgetReceived(this.#ports.vault);
  }

  /** Whether the node can take the fast path, `step`: it has no adversary, no vault, and no check of purity. */
  get plain(): boolean {
    return this.#steps !== undefined;
  }

  /**
   * The fast path of `handle`, for a plain node that is running. The caller has already recorded the input, under the
   * number `sequence`.
   */
  step(stamped: StampedEvent, type: string, mono: number, sequence: number): void {
    let event = stamped;
    if (this.isIsolated) event = this.runsOnlyHandlers ? withOwnParts(stamped) : withOwnData(stamped);

    const steps = this.#steps!;
    const { compiled } = steps;
    if (compiled !== undefined && this.configuration === undefined) {
      const snapshot = this.#fullState as ChartSnapshot;
      this.configuration = compiled.configurationOf(snapshot);
      this.context = snapshot.context as object;
      this.#fullState = undefined;
    }

    if (compiled !== undefined && this.configuration!.isActive) {
      return this.#executor.execute(steps.advance(this.id, this, event, type), mono, sequence);
    }

    const { snapshot, commands } = steps.step(this.id, this.#state as ChartSnapshot, event);
    this.#state = snapshot;
    this.#executor.execute(commands, mono, sequence);
  }

  #stepTwice(before: ActorState, input: Input): ActorStep {
    return this.#runTwice(input.event.type, before, () => this.#actor.step(this.id, before, this.#isolateInput(input)));
  }

  #isolateInput(input: Input): Input {
    return this.isIsolated ? { ...input, event: withOwnData(input.event) } : input;
  }

  #runTwice(event: string, before: ActorState | undefined, take: () => ActorStep): ActorStep {
    return stepTwice({ actor: this.#actor, role: this.role, node: this.id, event }, before, take);
  }

  // The vault answers a command at once, but the actor gets the answer as an input of its own.

  queueVaultAnswer(answer: VaultEvent): void {
    (this.#vaultAnswers ??= []).push(answer);
  }

  /** Whether an answer of the vault is due. Answers precede every other input but `restored`. */
  get hasAnswers(): boolean {
    return this.#vaultAnswers !== undefined && this.#vaultAnswers.length > 0 && !this.#awaitsRestored && !this.finished;
  }

  /** Takes the vault's oldest answer, if one is due. */
  nextAnswer(): VaultEvent | undefined {
    const answer = this.hasAnswers ? this.#vaultAnswers!.shift() : undefined;
    this.#vaultAnswersInARow = answer === undefined ? 0 : this.#vaultAnswersInARow + 1;
    if (this.#vaultAnswersInARow <= limits.vaultAnswersInARowMax) return answer;
    const message = `${this.id} got ${limits.vaultAnswersInARowMax} answers of its vault in a row: does each answer cause another command?`;
    throw new InvariantViolation(message, { node: this.id });
  }

  // What a world asks before it gives a received frame to the actor (reception.ts).

  /** Whether a message has to go through `open`. */
  isSealed(message: Message): message is SealedMessage {
    return this.role.ciphers !== undefined && message.kind === sealedKind;
  }

  hasSession(peer: NodeId, session: string): boolean {
    return this.#ports.vault?.get(sessionHandle(peer, session)) !== undefined;
  }

  /**
   * Opens a frame that has passed `refusalOf`. Call it just before the step, because the input before may install its
   * session.
   */
  open(from: NodeId, sealed: SealedMessage, sent?: Frame['plain']): OpenedFrame {
    return openSealed(this, this.#ports, from, sealed, sent);
  }

  /** Why a received frame is refused; undefined if its message may be given to the actor. */
  refusalOf(frame: ReceivedFrame): string | undefined {
    return refusalOfFrame(this, this.#ports, frame);
  }

  /** Whether a received message may overtake earlier ones that wait for their blobs. */
  isUrgent(message: Message): boolean {
    return this.vocabulary.isUrgent(message);
  }

  /** The blob limits for an incoming message of this kind. Simulated links carry and charge for its blobs. */
  blobsOf(kind: string): BlobBounds {
    if (kind !== sealedKind || this.role.ciphers === undefined) return this.vocabulary.blobsOf(kind, this.config);
    return sealedBlobBounds(this.role, this.config);
  }

  // Checkpoints.

  /** Many runs may continue from one saved state, so a chart that can change its context needs a copy. */
  #copyIfMutable(actor: Value): Value {
    return this.isIsolated && !this.runsOnlyHandlers ? copyOfUnfrozen(actor) : actor;
  }

  /** Returns the node's complete state as a plain value. */
  save(): Value {
    return {
      incarnation: this.#incarnation,
      actor: this.#state === undefined ? null : this.#copyIfMutable(this.#actor.persist(this.#state)),
      timers: this.timers.save(),
      occurrences: this.#destinations.save(),
      ...(this.#vaultAnswers === undefined
        ? {}
        : { answers: [...this.#vaultAnswers], inARow: this.#vaultAnswersInARow, early: this.#awaitsRestored }),
    };
  }

  load(saved: Value): void {
    const state = saved as SavedNode;
    this.#vaultAnswers = state.answers?.slice();
    this.#vaultAnswersInARow = state.inARow ?? 0;
    this.#awaitsRestored = state.early ?? false;
    this.#incarnation = state.incarnation;
    this.#state = state.actor === null ? undefined : this.#actor.revive(this.#copyIfMutable(state.actor));
    this.timers.load(state.timers);
    this.#destinations.load(state.incarnation, state.occurrences);
  }
}
