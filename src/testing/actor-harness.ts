/**
 * Runs one actor inside a test, without a network: the test gives inputs and reads commands.
 *
 * The actor is hosted as in every world (host/node): messages are checked, timers have their generations, signed kinds
 * are signed, and each input is stepped twice to find state outside of the snapshot. Time stands still until the test
 * moves it; saves and tasks wait until the test answers them. The inputs can be printed as lines to paste
 * (input-script.ts). The vault answers at once, and its answers count as part of the input that asked.
 */
import type { RoleDefinition } from '../authoring/actors/define.ts';
import { frameBytesToSign } from '../authoring/protocols/signed-frames.ts';
import { scenarioSignatures } from '../crypto/scenario-keys.ts';
import { SimulatedIdentities } from '../crypto/simulated-identities.ts';
import { usesVault, Vault, type VaultEntry } from '../crypto/vault.ts';
import { decodeMessage, messageEvent } from '../host/frames.ts';
import { HostedNode } from '../host/node.ts';
import { KeyCounts } from '../host/occurrences.ts';
import { beginOperation, type OperationOutcome } from '../host/operations.ts';
import { persistSnapshot } from '../host/step.ts';
import type { ChartSnapshot, HostedCommand } from '../host/stepper/stepper.ts';
import type { Timer } from '../host/timers.ts';
import { blobsForActs, seededBytes } from '../host/vault-ports.ts';
import { assert } from '../kernel/assert.ts';
import { decode, encode, type Value, type ValueMap } from '../kernel/codec.ts';
import type { ComputeCommand, HostEvent, InputEvent, Message, RecordCommand, SaveCommand } from '../kernel/contract.ts';
import { childKey, drawDice, numberedKey, seedKey } from '../kernel/draws.ts';
import { toHex } from '../kernel/encoding/bytes.ts';
import { makeNodeId, type NodeId } from '../kernel/ids.ts';
import { chartLabelsOf } from '../kernel/node/labels.ts';
import { firingOf } from '../kernel/node/timer-names.ts';
import { BlobStore } from '../kernel/storage/blobs.ts';
import { applySave, listRecordChanges } from '../kernel/storage/saves.ts';
import { richAs, toPlain } from '../kernel/values/rich-values.ts';
import { ed25519Node } from '../platform/ed25519.ts';
import { primitivesNode } from '../platform/primitives.ts';
import { sha256Node } from '../platform/sha256.ts';
import { installNodeTripwires } from '../platform/tripwires.ts';
import { AskedPorts } from './asked-ports.ts';
import { makeTestConfiguration, type Surroundings } from './configuration.ts';
import { InputScript } from './input-script.ts';

/** These fields may hold Maps, Sets, BigInts and typed arrays. */
type Fields = Readonly<Record<string, Value | bigint | object>>;

/** The identity, configuration and disk with which `actorHarness` starts an actor. */
export interface HarnessOptions extends Surroundings {
  /** The actor's own id; the first of its role where it is left out. */
  readonly self?: NodeId;
  /** Determines all random draws, 0 or more; 1 where it is left out. */
  readonly seed?: number;
  /** The records on its disk before its first life. */
  readonly records?: Fields;
}

const microsPerMs = 1_000;

/**
 * Starts an actor and gives it its restored records.
 *
 * @example
 * ```ts
 * import { actorHarness } from 'orrery/testing';
 * import { ponger } from './ping.ts';
 *
 * const actor = actorHarness(ponger).hear('pinger-00', { kind: 'Ping', n: 1 });
 * actor.sent; // => [{ to: 'pinger-00', message: { kind: 'Pong', n: 1 } }]
 * ```
 */
export function actorHarness(role: RoleDefinition, options: HarnessOptions = {}): ActorHarness {
  return new ActorHarness(role, options);
}

/**
 * One actor without a network. A test gives it inputs one by one, and reads what it did.
 *
 * @example
 * ```ts
 * import { ActorHarness } from 'orrery/testing';
 * import { pinger } from './ping.ts';
 *
 * const actor = new ActorHarness(pinger, { nodes: { ponger: 1 } });
 * actor.pass(100).sent; // => [{ to: 'ponger-00', message: { kind: 'Ping', n: 1 } }]
 * ```
 */
export class ActorHarness {
  readonly role: RoleDefinition;
  readonly self: NodeId;
  /** Values above 1 KiB, by reference: `blobs.put(bytes)` returns the reference that a message may carry. */
  readonly blobs = new BlobStore(sha256Node);
  readonly #identities: SimulatedIdentities;
  readonly #node: HostedNode;
  readonly #seed: number;
  readonly #occurrences = new KeyCounts();
  readonly #script: InputScript;
  #nowUs = 0;
  #startedUs = 0;
  readonly #asked: AskedPorts;
  #stored: Map<string, Value>;
  /** What `stored` has given out since the last save. A test may change it, to damage the disk before a restart. */
  #shown: ValueMap | undefined;
  readonly #vault: Vault | undefined;
  #vaultFailure: string | undefined;
  #operations = 0;

  constructor(role: RoleDefinition, options: HarnessOptions) {
    installNodeTripwires();
    this.role = role;
    this.self = options.self ?? makeNodeId(role.name, 0);
    this.#seed = options.seed ?? 1;
    this.#stored = new Map(Object.entries(toPlain(options.records ?? {})));
    this.#identities = new SimulatedIdentities({ seed: this.#seed, sha256: sha256Node, scheme: ed25519Node });
    const publicKeyOf = (node: NodeId): Uint8Array => this.#identities.publicKeyOf(node);
    const config = makeTestConfiguration(role, options, { blobs: this.blobs, publicKeyOf });
    this.#vault = usesVault({ role, config }) ? this.#makeVault() : undefined;
    this.#asked = new AskedPorts(this.blobs, this.#identities, this.#vault);
    this.#node = new HostedNode(
      { id: this.self, role, config, isOwn: true },
      this.#asked.ports,
      seedKey(this.#seed, 0),
      true,
    );
    this.#script = new InputScript(role.name, options);
    this.#begin();
  }

  #makeVault(): Vault {
    const entropy = childKey(seedKey(this.#seed, 0), `${this.self} vault`);
    let draws = 0;
    return new Vault(this.role, {
      primitives: primitivesNode,
      blobs: blobsForActs(this.blobs),
      pure: true,
      signatures: scenarioSignatures(primitivesNode, this.self),
      random: (bytes) => seededBytes(numberedKey(entropy, (draws += 1)), bytes),
      write: () => this.#vaultFailure,
    });
  }

  #begin(): void {
    this.#startedUs = this.#nowUs;
    this.#asked.commands = [];
    this.#node.start(this.#stamp('start'));
    // `restored` follows the start at once; the test sees both as one step.
    this.#give(
      { type: 'restored', records: Object.fromEntries(this.#stored), damaged: [] },
      'restored',
      this.#asked.commands,
    );
  }

  /** Draws are keyed by the identity of an input, as in a run, so that one more input changes no other's draws. */
  #stamp(identity: string) {
    const name = `${this.self}#${this.#node.incarnation} ${identity}`;
    const key = numberedKey(childKey(seedKey(this.#seed, 0), name), this.#occurrences.next(name));
    return { at: this.#nowUs, mono: this.#nowUs - this.#startedUs, dice: drawDice(key) };
  }

  #give(event: InputEvent, identity: string, commands: HostedCommand[] = []): void {
    assert(this.#node.running, `${this.self} is down: call restart() first`);
    this.#asked.commands = commands;
    this.#node.handle({ ...this.#stamp(identity), event });
    for (let answer = this.#node.nextAnswer(); answer !== undefined; answer = this.#node.nextAnswer()) {
      this.#node.handle({ ...this.#stamp('vault'), event: answer });
    }
  }

  /**
   * Delivers a message of a peer's first life, as it arrives from the network. A message that the host
   * refuses never reaches the actor; `refusals` says why.
   */
  hear(from: NodeId, message: Message | (Fields & { readonly kind: string })): this {
    this.#script.add('hear', from, message);
    const bytes = encode(toPlain(message));
    const received = decodeMessage(bytes);
    assert(received !== undefined, 'a message must be an object with a kind');
    const frame = { from, incarnation: 0, to: this.self, message: received, bytes };
    const definition = this.role.protocols
      .flatMap(({ messages }) => messages)
      .find(({ kind }) => kind === message.kind);
    const proof =
      definition?.signed === true
        ? { signature: toHex(this.#identities.signerOf(from).sign(frameBytesToSign(frame, bytes))) }
        : {};
    const isData = this.#node.vocabulary.mayBeData(message.kind);
    const refusal = this.#node.refusalOf({ ...frame, ...proof, isData });
    if (refusal !== undefined) {
      this.#asked.commands = [];
      this.#asked.refusals.push(`${message.kind} from ${from}: ${refusal}`);
      return this;
    }
    const opened = this.#node.isSealed(received) ? this.#node.open(from, received) : undefined;
    if (opened?.refusal !== undefined) this.#asked.refusals.push(`${message.kind} from ${from}: ${opened.refusal}`);
    this.#give(opened?.event ?? messageEvent({ ...frame, ...proof }), `${from} ${message.kind}`);
    return this;
  }

  /** Begins an operation of the node's owner. Its id is its number, from '1'. */
  operate(name: string, input: Fields = {}, privateFields: readonly string[] = []): this {
    this.#script.add('operate', name, input, privateFields);
    this.#operations += 1;
    this.#give(
      beginOperation(this.#vault, { id: String(this.#operations), name, input: toPlain(input), privateFields }),
      `operation ${name}`,
    );
    return this;
  }

  /** From now on the vault's writes to the disk fail for this reason; with null they succeed again. */
  failVaultWrites(reason: string | null = 'diskFull'): this {
    this.#script.add('failVaultWrites', reason);
    this.#vaultFailure = reason ?? undefined;
    return this;
  }

  /** Delivers a host event for which there is no method of its own. */
  tell(event: HostEvent): this {
    this.#script.add('tell', event);
    this.#give(event as unknown as InputEvent, event.type);
    return this;
  }

  /**
   * Fires the armed timer of this name, or whose id contains it: the clock moves to its due time, and other timers stay
   * armed.
   */
  fire(name: string): this {
    this.#script.add('fire', name);
    const named = this.timers.filter(({ id }) => id.startsWith(`xstate.after.${name}.`));
    const found = named.length > 0 ? named : this.timers.filter(({ id }) => id.includes(name));
    assert(
      found.length === 1,
      () => `${found.length} armed timers are called "${name}"; armed are ${this.#timerNames()}`,
    );
    this.#fire(found[0]!);
    return this;
  }

  #timerNames(): string {
    return this.timers.map(({ id }) => id).join(', ') || 'none';
  }

  #fire({ id, generation, dueMono }: Timer): void {
    this.#nowUs = Math.max(this.#nowUs, this.#startedUs + dueMono);
    const timer = this.#node.timers.fire(id, generation);
    assert(timer !== undefined, 'an armed timer can fire');
    this.#give(firingOf(timer), `${id} ${generation}`);
  }

  /** Lets time pass, in milliseconds; timers that fall due meanwhile fire, the earliest first. */
  pass(ms: number): this {
    this.#script.add('pass', ms);
    const untilUs = this.#nowUs + ms * microsPerMs;
    const passed: HostedCommand[] = [];
    for (;;) {
      const due = this.timers.filter(({ dueMono }) => this.#startedUs + dueMono <= untilUs);
      const [next] = due.sort((a, b) => a.dueMono - b.dueMono);
      if (next === undefined) break;
      this.#fire(next);
      passed.push(...this.#asked.commands);
    }
    this.#nowUs = untilUs;
    this.#asked.commands = passed;
    return this;
  }

  /** The disk has stored the oldest waiting save, or the oldest that changes a key. One past a limit fails. */
  saved(key?: string): this {
    this.#script.add('saved', ...(key === undefined ? [] : [key]));
    const save = this.#takeSave(key);
    if (save.refused !== undefined) return this.#fail(save, save.refused);
    this.#keep([save]);
    this.#give({ type: 'saved', key: save.key, ticket: save.ticket }, `saved ${save.key} ${save.ticket}`);
    return this;
  }

  #keep(saves: readonly SaveCommand[]): void {
    if (this.#shown !== undefined) this.#stored = new Map(Object.entries(this.#shown));
    this.#shown = undefined;
    for (const save of saves) applySave(this.#stored, save);
  }

  #takeSave(key: string | undefined): SaveCommand {
    const hasKey = (save: SaveCommand): boolean =>
      save.key === key || listRecordChanges(save).some(([name]) => name === key);
    return takeMatching(this.#asked.saves, (save) => key === undefined || hasKey(save), 'save');
  }

  /** The oldest waiting save, or the oldest of a key, has failed. */
  saveFailed(reason = 'diskFull', key?: string): this {
    this.#script.add('saveFailed', reason, ...(key === undefined ? [] : [key]));
    return this.#fail(this.#takeSave(key), reason);
  }

  #fail(save: SaveCommand, reason: string): this {
    this.#give({ type: 'saveFailed', key: save.key, ticket: save.ticket, reason }, `saveFailed ${save.key}`);
    return this;
  }

  /** The oldest waiting task of a name has returned a result. */
  computed(task: string, result: Value | bigint | object): this {
    this.#script.add('computed', task, result);
    const { key } = takeMatching(this.#asked.tasks, (one) => one.task === task, `task ${task}`);
    this.#give({ type: 'computed', task, key, result: toPlain(result) }, `computed ${task} ${key}`);
    return this;
  }

  /** The oldest waiting task of a name has failed. */
  computeFailed(task: string, reason: string): this {
    this.#script.add('computeFailed', task, reason);
    const { key } = takeMatching(this.#asked.tasks, (one) => one.task === task, `task ${task}`);
    this.#give({ type: 'computeFailed', task, key, reason }, `computeFailed ${task} ${key}`);
    return this;
  }

  /** Ends the life of the actor and starts the next one; the disk has stored the `kept` oldest of the waiting saves. */
  restart(kept = 0): this {
    this.#script.add('restart', kept);
    this.#keep(this.#asked.saves.slice(0, kept));
    this.#asked.forget();
    this.#node.stop();
    this.#vault?.crash();
    this.#begin();
    return this;
  }

  /** Commands of the latest input, in their order; of `pass`, those of every timer that fired. */
  get commands(): readonly HostedCommand[] {
    return this.#asked.commands;
  }

  /** Messages of the latest input, with their receivers. */
  get sent(): readonly { readonly to: NodeId; readonly message: Message }[] {
    return this.#asked.commands.flatMap((command) =>
      command.type === 'send' ? [{ to: command.to, message: richAs(command.message) }] : [],
    );
  }

  /**
   * The same as they travel, for another harness to `hear`: a `Sealed` in place of each that was sent under a session.
   */
  get wire(): readonly { readonly to: NodeId; readonly message: Message }[] {
    const { commands, onWire } = this.#asked;
    return commands.flatMap((one) =>
      one.type === 'send' && onWire.has(one) ? [{ to: one.to, message: richAs(onWire.get(one)!) }] : [],
    );
  }

  /** How each operation has ended, in the order of `operate`; undefined while it has not. */
  get outcomes(): readonly (OperationOutcome | undefined)[] {
    return Array.from({ length: this.#operations }, (_, index) => richAs(this.#asked.outcomes.get(String(index + 1))));
  }

  /** The entries of its vault. */
  get secrets(): readonly VaultEntry[] {
    return this.#vault?.entries() ?? [];
  }

  /** Observations of the latest input. */
  get observed(): readonly Pick<RecordCommand, 'kind' | 'data'>[] {
    return this.#asked.commands.flatMap((command) =>
      command.type === 'record' ? [{ kind: command.kind, data: richAs(command.data) }] : [],
    );
  }

  /** Reasons that the actor itself gave for rejections at the latest input. */
  get rejected(): readonly string[] {
    return this.#asked.commands.flatMap((command) => (command.type === 'reject' ? [command.reason] : []));
  }

  /** Everything that the host has refused so far, incoming and outgoing: `Called from echo-01: schema`. */
  get refusals(): readonly string[] {
    return this.#asked.refusals;
  }

  /** Timers that are armed, in the order of arming. */
  get timers(): readonly Timer[] {
    return this.#node.timers.armed();
  }

  /** Saves and tasks that wait for an answer, oldest first. */
  get waiting(): { readonly saves: readonly SaveCommand[]; readonly tasks: readonly ComputeCommand[] } {
    const { saves, tasks } = this.#asked;
    return richAs({ saves, tasks });
  }

  /** The records on the disk. */
  get stored(): ValueMap {
    return richAs((this.#shown ??= Object.fromEntries(this.#stored)));
  }

  /** The snapshot as a plain value; equal values are equal snapshots. */
  get snapshot(): Value {
    return decode(encode(persistSnapshot(this.role, this.#chart))) as Value;
  }

  /** The chart's context. A role of handlers has its state in `context.state`. */
  get context(): Readonly<Record<string, unknown>> {
    return richAs(this.#chart.context) as Readonly<Record<string, unknown>>;
  }

  /** Whether the chart is in a state, or has a tag or label, of that name. */
  isIn(name: string): boolean {
    return (
      this.#chart._nodes.some((node) => node.key === name) ||
      this.#chart.hasTag(name as never) ||
      chartLabelsOf(this.#chart).includes(name)
    );
  }

  get finished(): boolean {
    return this.#node.finished;
  }

  /** All inputs of the actor, as lines of TypeScript to paste. */
  get script(): string {
    return this.#script.text;
  }

  get #chart(): ChartSnapshot {
    const [chart] = this.#node.charts;
    assert(chart !== undefined, 'the actor is down');
    return chart;
  }
}

/** Removes the first matching item from a list and returns it. */
function takeMatching<T>(list: T[], fits: (item: T) => boolean, what: string): T {
  const index = list.findIndex(fits);
  assert(index >= 0, () => `no ${what} waits for an answer`);
  return list.splice(index, 1)[0]!;
}
