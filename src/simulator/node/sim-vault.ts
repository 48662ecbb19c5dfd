/**
 * The seeded vault of a simulated node. INSECURE: its entropy follows from the run's seed.
 *
 * A live vault replaces one file atomically. Here that file is one record of the node's disk, which holds only the
 * number of the write, so that every disk fault applies to it. After a crash the vault undoes the writes that the disk
 * did not keep.
 */
import type { Primitives } from '../../crypto/primitives.ts';
import { scenarioSignatures } from '../../crypto/scenario-keys.ts';
import { Vault, type Undo, type VaultCode, type VaultEntry } from '../../crypto/vault.ts';
import type { MarkedSecret } from '../../faults/attacker.ts';
import type { Frame } from '../../host/frames.ts';
import type { LocalPeer, TransportPort } from '../../host/ports.ts';
import { seededBytes } from '../../host/vault-ports.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import type { SaveCommand } from '../../kernel/contract.ts';
import { numberedKey, type DrawKey } from '../../kernel/draws.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { TaskContext } from '../../kernel/node/tasks.ts';
import { vaultRecord } from '../../kernel/vault.ts';
import type { Disk } from './storage.ts';

/** What all vaults of a world share. */
export interface VaultDependencies {
  readonly primitives: Primitives;
  readonly blobs: TaskContext;
  readonly pure: boolean;
  readonly transport: TransportPort;
  /** Whether an attacker may ask for marked secrets. */
  readonly keepsMarkedSecrets: boolean;
  /** Begins a save; returns why it will fail, or ''. */
  store(node: NodeId, command: SaveCommand): string;
}

type Write = { readonly number: number; readonly undo: readonly Undo[] };

interface State {
  draws: number;
  writes: number;
  /** Writes that the disk has yet to acknowledge. */
  underWay: number;
  /** Writes that a crash may still undo, oldest first. */
  undoable: Write[];
  /** Frames that were sent after a write under way, and may depend on it. */
  held: Frame[];
  marked: MarkedSecret[];
}

const copyOf = (state: State): State => ({
  ...state,
  undoable: [...state.undoable],
  held: [...state.held],
  marked: [...state.marked],
});

/**
 * A node's vault. It is also the node's transport port, so that it can hold frames back until its writes are durable.
 */
export class SimVault implements TransportPort {
  readonly vault: Vault;
  readonly #node: NodeId;
  readonly #disk: Disk;
  readonly #dependencies: VaultDependencies;
  #state: State = { draws: 0, writes: 0, underWay: 0, undoable: [], held: [], marked: [] };

  constructor(node: NodeId, code: VaultCode, disk: Disk, entropy: DrawKey, dependencies: VaultDependencies) {
    const { primitives, blobs, pure, keepsMarkedSecrets } = dependencies;
    this.#node = node;
    this.#disk = disk;
    this.#dependencies = dependencies;
    this.vault = new Vault(code, {
      primitives,
      blobs,
      pure,
      signatures: scenarioSignatures(primitives, node),
      random: (bytes) => seededBytes(numberedKey(entropy, (this.#state.draws += 1)), bytes),
      markSecret: (name, bytes) => {
        if (keepsMarkedSecrets) this.#state.marked.push({ name, bytes });
      },
      write: (_, undo) => this.#write(undo),
    });
  }

  get marked(): readonly MarkedSecret[] {
    return this.#state.marked;
  }

  /** While this holds, the node handles no input. */
  get isWriting(): boolean {
    return this.#state.underWay > 0;
  }

  #write(undo: readonly Undo[]): string | undefined {
    const state = this.#state;
    const number = (state.writes += 1);
    const failed = this.#dependencies.store(this.#node, { type: 'save', key: vaultRecord, value: number, ticket: '' });
    if (failed !== '') return failed;
    state.underWay += 1;
    state.undoable.push({ number, undo });
    return undefined;
  }

  /** The disk has acknowledged the oldest write. */
  acknowledgeWrite(): void {
    this.#state.underWay -= 1;
    this.#settle();
  }

  get holdsFrames(): boolean {
    return this.#state.held.length > 0;
  }

  /** Sends the held frames, if all writes are durable. */
  release(): void {
    if (!this.isWriting) for (const frame of this.#state.held.splice(0)) this.#dependencies.transport.send(frame);
  }

  #settle(): void {
    const durable = (this.#disk.settled(vaultRecord) ?? 0) as number;
    const { undoable } = this.#state;
    while (undoable.length > 0 && undoable[0]!.number <= durable) undoable.shift();
  }

  /** The entries that no crash can undo. */
  settledEntries(): ValueMap {
    const entries = new Map(this.vault.entries('disk').map(({ handle, value }) => [handle, value]));
    for (const { handle, before } of this.#state.undoable.flatMap(({ undo }) => undo).toReversed()) {
      if (before?.keep === 'disk') entries.set(handle, before.value);
      else entries.delete(handle);
    }
    return Object.fromEntries(entries);
  }

  /** Call it after the disk has crashed. */
  crash(): void {
    this.#settle();
    this.vault.crash(this.#state.undoable.flatMap(({ undo }) => undo));
    this.#state = { ...this.#state, underWay: 0, undoable: [], held: [] };
  }

  peerOf(node: NodeId): LocalPeer | undefined {
    return this.#dependencies.transport.peerOf?.(node);
  }

  send(frame: Frame): void {
    if (this.isWriting) this.#state.held.push(frame);
    else this.#dependencies.transport.send(frame);
  }

  refuse(frame: Frame, reason: string): void {
    this.#dependencies.transport.refuse(frame, reason);
  }

  *values(): Generator<Value> {
    for (const { message } of this.#state.held) yield message;
  }

  save(): Value {
    return { entries: this.vault.entries(), state: copyOf(this.#state) as unknown as Value };
  }

  load(saved: Value): void {
    const { entries, state } = saved as unknown as { entries: VaultEntry[]; state: State };
    this.vault.load(entries);
    this.#state = copyOf(state);
  }
}
