/**
 * Holds the signed roster that is in force at a live node, for its transport and its actor. The node's steward
 * (authoring/protocols/roster/supervision.ts) decides when a newer version replaces it.
 */
import { placingUnder } from '../../../authoring/protocols/roster/placing.ts';
import {
  entriesMax,
  findRosterEntry,
  listFoundingPeers,
  matesOf,
  listMemberPeers,
  keyNumberOf,
  firstKeyOf,
  spareKeysOf,
  type RosterEntry,
  type SignedRoster,
} from '../../../authoring/protocols/roster/signed-roster.ts';
import { present, assert } from '../../../kernel/assert.ts';
import { fromHex } from '../../../kernel/encoding/bytes.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { MachineRoutes } from '../../../kernel/network/machines.ts';
import type { ChangingRoster } from '../../node/transport/changing-roster.ts';
import type { Guest } from '../../node/transport/roster.ts';
import type { Peer } from '../../node/transport/transport.ts';
import type { NodeConfiguration } from '../configuration/node-configuration.ts';
import type { LoadedScenario } from '../data/node-needs.ts';
import { readStoredRoster, refusalAt, storeRoster, type Refusal, type StoredRoster } from './roster-store.ts';

type Place = Pick<NodeConfiguration, 'id' | 'roster' | 'data'>;

export const removalWords = (id: NodeId): string =>
  `${id} was removed from the network. To take part again, ask for a new invitation and run orrery node join ` +
  'in the same folder, which keeps its settings and its privacy account';

/** `membership` is undefined if the roster is not signed. Nothing is written yet. */
export async function openMembership(
  place: Place,
  layout?: Membership['layout'],
): Promise<Refusal | { readonly kind: 'read'; readonly membership: Membership | undefined }> {
  const read = await readStoredRoster(place);
  if (read.kind === 'refused') return read;
  if (read.stored === undefined) return { kind: 'read', membership: undefined };
  const { newest } = read.stored;
  const entry = findRosterEntry(newest, place.id);
  if (entry?.removed !== undefined) return refusalAt(place.roster, removalWords(entry.beside ?? place.id));
  if (entry?.publicKey === undefined) {
    const causes = 'the roster is rolled back, or the node has yet to join. Run orrery node join with its invitation';
    return refusalAt(place.roster, `has no key of ${place.id} in version ${newest.version}: ${causes}`);
  }
  return { kind: 'read', membership: new Membership(place, read.stored, layout) };
}

export class Membership {
  /** Set before the node's transport starts. */
  steward: Pick<ChangingRoster, 'answer' | 'linked'> | undefined;
  /** Has the `machines` and `carry` of the network. No scenario that the node is sent can change them. */
  readonly layout: Pick<LoadedScenario, 'scenario' | 'registry'> | undefined;
  /** Those of `layout` and of the machines that have joined; undefined in a network without machines. */
  readonly ways: MachineRoutes | undefined;
  readonly #place: Place;
  readonly #configuredVersion: number;
  readonly #listeners = new Set<() => void>();
  #roster: SignedRoster;
  #peers: readonly Peer[];

  constructor(place: Place, { newest, configuredVersion }: StoredRoster, layout?: Membership['layout']) {
    this.layout = layout;
    this.ways = layout?.scenario.machines && new MachineRoutes(placingUnder(newest, layout.scenario));
    this.#place = place;
    this.#configuredVersion = configuredVersion;
    this.#roster = newest;
    this.#peers = listMemberPeers(newest);
  }

  get roster(): SignedRoster {
    return this.#roster;
  }

  get registrar(): NodeId {
    return this.roster.registrar;
  }

  get isRegistrar(): boolean {
    return this.#place.id === this.registrar;
  }

  /** The registrar's first public key, in hexadecimal. It names the network, also after the key has been replaced. */
  get networkKey(): string {
    return firstKeyOf(this.roster);
  }

  /** The members, in id order. */
  get peers(): readonly Peer[] {
    return this.#peers;
  }

  /** The members of version 1. Only their keys are in the configuration of actors, which must never change. */
  get founders(): readonly Peer[] {
    return listFoundingPeers(this.roster);
  }

  /** The carrier that came with the node's invitation. */
  get invitedMate(): NodeId | undefined {
    return matesOf(this.roster, this.#place.id).find(({ invitation }) => invitation !== undefined)?.id;
  }

  /** The mates of invited and of removed nodes. A carrier admits them, so that those can ask the registrar. */
  get matesOfGuests(): Guest[] {
    return this.roster.nodes.filter(({ beside }) => beside !== undefined).flatMap((entry) => guestsOf(entry, true));
  }

  /** `keyOf` for a node that is a carrier. */
  readonly keyAtCarrierOf = (node: NodeId): Uint8Array | undefined =>
    this.keyOf(node) ??
    this.matesOfGuests.find(({ id, untilMs = Infinity }) => id === node && Date.now() < untilMs)?.publicKey;

  /** The registrar under each of its spare keys. */
  get #successors(): Guest[] {
    const keys = this.isRegistrar ? [] : spareKeysOf(this.roster);
    return keys.map((key) => ({ id: this.registrar, publicKey: fromHex(key), isSuccessor: true }));
  }

  get forTransport(): ChangingRoster {
    return {
      ...present(this.steward, `the steward of ${this.#place.id}`),
      registrar: this.registrar,
      peersMax: entriesMax,
      peers: () => this.peers,
      guests: () => [...this.roster.nodes.flatMap((entry) => guestsOf(entry, this.isRegistrar)), ...this.#successors],
      hasNewKey: this.isRegistrar && keyNumberOf(this.roster) > 0,
      onChange: (listener) => this.onChange(listener),
    };
  }

  /** Undefined for all but members. */
  readonly keyOf = (node: NodeId): Uint8Array | undefined => this.#peers.find(({ id }) => id === node)?.publicKey;

  /** Writes a roster to the node's folder. Throws `FolderRefused`. */
  readonly store = (newest: SignedRoster): void =>
    storeRoster(this.#place.data, { newest, configuredVersion: this.#configuredVersion });

  /** Returns the function that ends the calls. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** The order `roster/admit`. */
  admit(roster: SignedRoster): void {
    if (roster.signature === this.#roster.signature) return;
    assert(roster.version > this.#roster.version, 'a roster never rolls back');

    this.#roster = roster;
    this.#peers = listMemberPeers(roster);
    this.ways?.extend(placingUnder(roster, this.layout!.scenario));
    for (const listener of this.#listeners) listener();
  }
}

/** A removed node may come to hear of its removal. An invitation admits its holder only while it can be redeemed. */
function guestsOf({ id, publicKey, invitation, removed }: RosterEntry, admitsInvited: boolean): Guest[] {
  if (publicKey !== undefined) return removed === undefined ? [] : [{ id, publicKey: fromHex(publicKey) }];
  if (!admitsInvited || invitation === undefined || removed !== undefined) return [];
  return [{ id, publicKey: fromHex(invitation.key), untilMs: Date.parse(invitation.expires) }];
}
