/**
 * One node's view of a signed roster, for the life of its process: it checks the rosters that peers offer, keeps the
 * newest, and tells its listeners. On the registrar it also signs.
 */
import type { Signer } from '../../../crypto/identity.ts';
import { assert } from '../../../kernel/assert.ts';
import { fromHex } from '../../../kernel/bytes.ts';
import type { Value } from '../../../kernel/codec.ts';
import type { RosterState } from '../../../kernel/contract.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { ed25519Node } from '../../../platform/ed25519.ts';
import { FolderRefused } from '../../../platform/refused.ts';
import { openIdentity } from '../../node/storage/identity.ts';
import type { Peer } from '../../node/transport/transport.ts';
import type { NodeConfiguration } from '../node-configuration.ts';
import { NodeRefused } from '../node-refused.ts';
import { reconciled } from './roster-changes.ts';
import { readStoredRoster, refusalAt, storeRoster, type Refusal, type StoredRoster } from './roster-store.ts';
import {
  entryOf,
  forgottenBy,
  foundersOf,
  isMember,
  isSignatureOf,
  membersOf,
  networkKeyOf,
  parseSignedRoster,
  removalOf,
  roleOf,
  signDocument,
  type Entry,
  type SignedRoster,
} from './signed-roster.ts';

type Place = Pick<NodeConfiguration, 'id' | 'roster' | 'data'>;

const removalWords = (id: NodeId): string =>
  `${id} was removed from the network. To take part again, ask for a new invitation and run orrery node join ` +
  'in the same folder, which keeps its settings and its privacy account';

/** `membership` is undefined if the roster is not signed. Nothing is written yet. */
export async function openMembership(
  place: Place,
): Promise<Refusal | { readonly kind: 'read'; readonly membership: Membership | undefined }> {
  const read = await readStoredRoster(place);
  if (read.kind === 'refused') return read;
  if (read.stored === undefined) return { kind: 'read', membership: undefined };
  const { newest } = read.stored;
  const entry = entryOf(newest, place.id);
  if (entry?.removed !== undefined) return refusalAt(place.roster, removalWords(place.id));
  if (entry?.publicKey === undefined) {
    const causes = 'the roster is rolled back, or the node has yet to join. Run orrery node join with its invitation';
    return refusalAt(place.roster, `has no key of ${place.id} in version ${newest.version}: ${causes}`);
  }
  return { kind: 'read', membership: new Membership(place, read.stored) };
}

/** Each warning is logged once, because peers repeat their attempts. After this many, they may be logged again. */
const warningsMax = 1_000;

export class Membership {
  /** Writes a line of the node's log. */
  say: (level: 'info' | 'warn', line: string) => void = () => {};
  /** Whether the network has no trainings, which would bring a site its scenario. */
  needsScenario = false;
  readonly #place: Place;
  readonly #listeners = new Set<() => void>();
  readonly #removal = new AbortController();
  readonly #warnings = new Set<string>();
  #stored: StoredRoster;
  #peers: readonly Peer[];
  #signer: Signer | undefined;
  #isKept = false;

  constructor(place: Place, stored: StoredRoster) {
    this.#place = place;
    this.#stored = stored;
    this.#peers = membersOf(stored.newest);
  }

  get roster(): SignedRoster {
    return this.#stored.newest;
  }

  get version(): number {
    return this.roster.version;
  }

  get registrar(): NodeId {
    return this.roster.registrar;
  }

  get isRegistrar(): boolean {
    return this.#place.id === this.registrar;
  }

  /** The registrar's public key, in hexadecimal. */
  get networkKey(): string {
    return networkKeyOf(this.roster);
  }

  /** The members, in id order. */
  get peers(): readonly Peer[] {
    return this.#peers;
  }

  /** The members of version 1. Only their keys are in the configuration of actors, which must never change. */
  get founders(): readonly Peer[] {
    return foundersOf(this.roster);
  }

  /** The roster as actors get it. */
  get state(): RosterState {
    const removed = this.roster.nodes.filter((entry) => entry.removed !== undefined);
    return { version: this.version, nodes: this.#peers.map(({ id }) => id), removed: removed.map(({ id }) => id) };
  }

  /** Aborts with a `NodeRefused` when this node learns that it was removed. */
  get removed(): AbortSignal {
    return this.#removal.signal;
  }

  /** The members and invited nodes of a role. */
  idsOf(role: string): NodeId[] {
    return this.roster.nodes
      .filter((entry) => roleOf(entry) === role && entry.removed === undefined)
      .map(({ id }) => id);
  }

  /** Undefined for all but members. */
  readonly keyOf = (node: NodeId): Uint8Array | undefined => this.#peers.find(({ id }) => id === node)?.publicKey;

  get signer(): Signer {
    assert(this.isRegistrar, 'only the registrar signs for the network');
    this.#signer ??= ed25519Node.signerOf(
      openIdentity(this.#place.data, { publicKey: fromHex(this.networkKey) }, true),
    );
    return this.#signer;
  }

  sign(kind: string, version: number, body: Value): string {
    return signDocument(this.signer, { kind, version, body });
  }

  verify(kind: string, version: number, body: Value, signature: unknown): boolean {
    return isSignatureOf(this.networkKey, { kind, version, body }, signature);
  }

  /** Returns the function that ends the calls. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** Whether this process has locked the node's folder, and so may change the roster there. */
  get isKept(): boolean {
    return this.#isKept;
  }

  /** Binds the node's folder, which must be locked, to this network and version. */
  keep(): void {
    if (!this.#isKept) this.#tryToStore(this.roster);
    this.#isKept = true;
  }

  /** Takes a roster that this registrar has signed. It is on the disk before any peer gets it. Throws `FolderRefused`. */
  publish(roster: SignedRoster): void {
    if (roster === this.roster) return;
    storeRoster(this.#place.data, { ...this.#stored, newest: roster });
    this.#adopt(roster);
  }

  /** Takes a peer's roster if it continues the one of this node, and logs why not otherwise. */
  offer(peer: NodeId, text: string): void {
    const refuse = (reason: string): void => this.warnOnce(`refuses the roster from ${peer}, which ${reason}`);
    const offered = parseSignedRoster(text);
    if (typeof offered === 'string') return refuse(offered);
    if (networkKeyOf(offered) !== this.networkKey) return refuse('is that of another network');
    if (offered.signature === this.roster.signature) return;
    if (offered.version > this.version && forgottenBy(offered, this.roster).length === 0) {
      this.#tryToStore(offered);
      return this.#adopt(offered);
    }
    if (offered.version < this.version && forgottenBy(this.roster, offered).length === 0) {
      return refuse(`would be rolled back from version ${this.version} to ${offered.version}`);
    }
    if (this.isRegistrar) return this.publish(reconciled(this.roster, offered, this.signer));
    refuse(`contradicts version ${this.version}: the registrar was rolled back, and will join the two`);
  }

  /** A peer says that this node was removed. Only the registrar's signature proves it. */
  hearRemoval(signature: unknown): void {
    const { id } = this.#place;
    if (isSignatureOf(this.networkKey, removalOf(id), signature)) {
      this.#removal.abort(new NodeRefused(removalWords(id)));
    }
  }

  warnOnce(line: string): void {
    if (this.#warnings.has(line)) return;
    if (this.#warnings.size >= warningsMax) this.#warnings.clear();
    this.#warnings.add(line);
    this.say('warn', line);
  }

  /** A removal must take effect even when the disk is full. */
  #tryToStore(newest: SignedRoster): void {
    try {
      storeRoster(this.#place.data, { ...this.#stored, newest });
    } catch (error) {
      if (!(error instanceof FolderRefused)) throw error;
      this.say('warn', `has version ${newest.version} of the roster only in memory: ${error.message}`);
    }
  }

  #adopt(newest: SignedRoster): void {
    const before = new Set(this.roster.nodes.map(newsOf));
    const news = newest.nodes.map(newsOf).filter((line) => !before.has(line));
    this.#stored = { ...this.#stored, newest };
    this.#peers = membersOf(newest);
    this.say('info', [`has version ${newest.version} of the roster`, ...news].join('; '));
    this.hearRemoval(entryOf(newest, this.#place.id)!.removed);
    for (const listener of this.#listeners) listener();
  }
}

function newsOf(entry: Entry): string {
  if (isMember(entry)) return `${entry.id} has joined`;
  return entry.removed === undefined ? `${entry.id} is invited` : `${entry.id} is removed`;
}
