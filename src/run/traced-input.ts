/**
 * Decodes inputs from a trace (simulator/watching/recorder): a stamp, followed by an event or, for a message, its
 * sender and content.
 *
 * A sealed message is stored as its actor saw it, with its session.
 * A signed frame also has its sender's incarnation. The signature is stored only for live runs; in a simulated run it
 * follows from the seed, and is recomputed when it is read.
 */
import { frameBytesToSign } from '../authoring/protocols/signed-frames.ts';
import { sha256Pure } from '../crypto/digest.ts';
import { ed25519Pure } from '../crypto/ed25519.ts';
import { SimulatedIdentities } from '../crypto/simulated-identities.ts';
import { signLazily, messageEvent, openedEvent, type SignStatement } from '../host/frames.ts';
import type { TraceRecord } from '../judge/trace-reader.ts';
import type { Value } from '../kernel/codec.ts';
import type { Input, InputEvent, Message } from '../kernel/contract.ts';
import type { Dice } from '../kernel/draws.ts';
import { toHex } from '../kernel/encoding/bytes.ts';
import type { NodeId } from '../kernel/ids.ts';

export class TracedInputs {
  readonly #identities: SimulatedIdentities;

  /** Takes the trace's header. The keys of a warm run follow from the seed of its start. */
  constructor(header: { readonly seed: number; readonly scenario?: Value }) {
    const warmStartSeed = (header.scenario as { readonly warm?: { readonly seed?: unknown } } | undefined)?.warm?.seed;
    const seed = typeof warmStartSeed === 'number' ? warmStartSeed : header.seed;
    this.#identities = new SimulatedIdentities({ seed, sha256: sha256Pure, scheme: ed25519Pure });
  }

  /** Decodes an input record. */
  of({ node, value }: Pick<TraceRecord, 'node' | 'value'>): Input {
    const [at, mono, dice, ...rest] = value as [number, number, Dice, ...Value[]];
    return { at, mono, dice, event: this.#eventOf(node, rest) };
  }

  #eventOf(to: NodeId, rest: readonly Value[]): InputEvent {
    if (rest.length === 1) return rest[0] as InputEvent;
    const from = rest[0] as NodeId;
    const message = rest.at(-1) as Message;
    if (rest.length === 2) return messageEvent({ from, incarnation: 0, to, message });
    if (typeof rest[1] === 'string') return openedEvent(from, { session: rest[1], message });
    const statement = { from, incarnation: rest[1] as number, to, message };
    if (rest.length === 4) return messageEvent({ ...statement, signature: rest[2] as string });
    return messageEvent(signLazily(statement, this.#sign));
  }

  readonly #sign: SignStatement = (statement) =>
    toHex(this.#identities.signerOf(statement.from).sign(frameBytesToSign(statement)));
}
