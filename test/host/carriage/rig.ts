/** Two machines with a carriage each, and a carrier between them that a test controls. */
import { createHmac } from 'node:crypto';
import { Carriage, type CarriageEvent } from '../../../src/host/carriage/carriage.ts';
import { parcelOf } from '../../../src/host/carriage/parcels.ts';
import type { Frame } from '../../../src/host/frames.ts';
import { decode, encode, type ValueMap } from '../../../src/kernel/codec.ts';
import { BlobStore } from '../../../src/kernel/storage/blobs.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';

export type End = 'a-00' | 'b-00';
export const ends: readonly End[] = ['a-00', 'b-00'];
export const otherOf = (end: string): End => (end === 'a-00' ? 'b-00' : 'a-00');

export const figures = { pieceBytesMax: 400, bytesPerSecond: 100_000, roundTripUs: 20_000, patienceUs: 60_000_000 };

const tag = (node: string, bytes: Uint8Array) => createHmac('sha512', node).update(bytes).digest();
export const signer = {
  sign: (node: string, bytes: Uint8Array) => new Uint8Array(tag(node, bytes)),
  verify: (node: string, bytes: Uint8Array, signature: Uint8Array) => tag(node, bytes).equals(signature),
};

/** The copies of a piece that arrive, each after its delay. */
export type Weather = (content: Uint8Array, from: End) => readonly { content: Uint8Array; delayUs: number }[];
export const calm: Weather = (content) => [{ content, delayUs: 10_000 }];

export class Rig {
  now = 0;
  weather = calm;
  /** If set, links are tested for ever, and `run` needs a time. */
  hearsOfLinks = false;
  blobBytesMax = Infinity;
  readonly store = new BlobStore(sha256Node);
  readonly pieces: { from: End; content: Uint8Array }[] = [];
  readonly events: (CarriageEvent & { time: number })[] = [];
  readonly carriages = { 'a-00': this.#carriage('a-00'), 'b-00': this.#carriage('b-00') };
  #queue: { at: number; act: () => void }[] = [];
  #tokens = 0;
  #serial = 0;

  #carriage(end: End) {
    return new Carriage(figures, {
      signer,
      freshToken: () => 0xffff_0000_0000 + (this.#tokens += 1),
      exitTo: (node, peer) => (node === end && peer === otherOf(end) ? peer : undefined),
      isAboard: () => true,
      hearsOfLinks: () => this.hearsOfLinks,
      blobsOf: () => ({ blobsMax: 16, bytesMax: this.blobBytesMax }),
    });
  }

  /** Returns the serial number of the parcel, or why it is refused. */
  send(from: End, { protocol = 'p', text = '', blobs = [] as Uint8Array[], urgent = false } = {}) {
    return this.sendMessage(from, { text, blobs: blobs.map((bytes) => this.store.put(bytes)) }, protocol, urgent);
  }

  /** `store` has the blobs that the sender holds. */
  sendMessage(from: End, fields: ValueMap, protocol = 'p', urgent = false, store = this.store) {
    const message = { kind: 'Note', ...fields };
    const frame = {
      incarnation: 0,
      protocol,
      key: '',
      occurrence: 0,
      cause: 0,
      message,
      bytes: encode(message),
      urgent,
    };
    const parcel = parcelOf(frame as Partial<Frame> as Frame, store, (this.#serial += 1));
    return this.carriages[from].send(from, otherOf(from), parcel, this.now) ?? this.#serial;
  }

  /** Goes on from a checkpoint, in new carriages. */
  reload() {
    this.#drain();
    for (const end of ends) {
      const saved = decode(encode(this.carriages[end].save()))!;
      this.carriages[end] = this.#carriage(end);
      this.carriages[end].load(saved);
    }
  }

  #drain() {
    for (const end of ends) {
      for (let piece; (piece = this.carriages[end].nextPiece(this.now));) {
        this.pieces.push({ from: end, content: piece.content });
        for (const { content, delayUs } of this.weather(piece.content, end)) {
          this.#at(this.now + delayUs, () => this.carriages[otherOf(end)].receive(content, this.now));
        }
      }
      for (const event of this.carriages[end].takeEvents()) {
        if (event.kind === 'wake') this.#at(event.at, () => this.carriages[end].wake(event.node, event.peer, this.now));
        else this.events.push({ ...event, time: this.now });
      }
    }
  }

  #at(at: number, act: () => void) {
    this.#queue.splice(this.#queue.findLastIndex((one) => one.at <= at) + 1, 0, { at, act });
  }

  /** Runs for so long, or until nothing is left to do. */
  run(forUs = Infinity) {
    const until = this.now + forUs;
    for (this.#drain(); this.#queue.length > 0 && this.#queue[0]!.at <= until; this.#drain()) {
      const { at, act } = this.#queue.shift()!;
      this.now = at;
      act();
    }
    if (forUs < Infinity) this.now = until;
  }

  arrivedAt(node: End) {
    return this.events.flatMap((event) => (event.kind === 'arrived' && event.node === node ? [event.parcel] : []));
  }

  linkEventsOf(node: End) {
    return this.events.flatMap((event) => {
      if (event.node !== node) return [];
      return event.kind === 'linkUp' ? ['up'] : event.kind === 'linkDown' ? [event.reason] : [];
    });
  }

  count(mishap: string) {
    return this.events.filter((event) => event.kind === 'counted' && event.mishap === mishap).length;
  }
}
