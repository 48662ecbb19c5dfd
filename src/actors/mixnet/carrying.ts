/**
 * Lets a mix client carry other nodes' frames, in *pieces*, as the carrier `mixnet` (authoring/actors/carrier.ts). A
 * piece is a packet without a reply block, and takes the place of drop cover. host/carriage repairs losses and discards
 * copies, so the client remembers no piece.
 */
import type { CarrierDefinition } from '../../authoring/actors/carrier.ts';
import { SectionRefused } from '../../authoring/protocols/define.ts';
import { forgetEntries } from '../../crypto/acts.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { microsPerSecond } from '../../kernel/time.ts';
import type { PrivateRef } from '../../kernel/vault.ts';
import type { MixnetOptions } from '../../protocols/mixnet/options.ts';
import { arrivedHandle, geometryFor, type Letter } from '../../protocols/mixnet/packet-acts.ts';
import { keepPiece, wrapPrivate } from '../../protocols/mixnet/private-acts.ts';
import { askAsClient, type Cargo, type ClientStep, type LetterOpened } from './client-state.ts';
import { noText, routeTo } from './member.ts';
import type { EventOf } from './step.ts';

const pieceBytesMin = 256;
/** How many pieces wait for the carriage. */
const arrivedMax = 1_024;
/** The allowance for one link, and for the work of the node at its end. */
const hopUs = 25_000;

export const mixnetCarrier: CarrierDefinition = {
  name: 'mixnet',
  leaves: ['mix-client'],
  figures(sections, { bandwidthBitsPerSecond }) {
    const options = sections['mixnet'] as MixnetOptions;
    const { size, sendEvery, delay, layers, patience, announceEvery } = options;
    if (size < pieceBytesMin) {
      const words = `is ${size} B, but a mixnet that carries needs at least ${pieceBytesMin} B: raise it`;
      throw new SectionRefused(words, ['mixnet', 'size']);
    }
    const onLinkUs = (8 * geometryFor(options).packetBytes * microsPerSecond) / bandwidthBitsPerSecond;
    // A piece is taken when the one before it leaves, and then waits one gap.
    const roundTripUs = Math.ceil(2 * ((sendEvery ?? 0) + layers * delay + (layers + 1) * (hopUs + onLinkUs)));
    return {
      pieceBytesMax: size,
      bytesPerSecond: Math.max(1, Math.floor((size * microsPerSecond) / Math.max(1, sendEvery ?? 0, onLinkUs))),
      roundTripUs,
      // While a dead mix is not yet suspected, most round trips may fail.
      patienceUs: 16 * (roundTripUs + patience),
      // A node learns the keys of the others in answer to its announcements.
      startUs: 2 * announceEvery,
    };
  },
};

const setCargo = (step: ClientStep, changes: Partial<Cargo>): void =>
  step.set({ cargo: { ...step.state.cargo!, ...changes } });

export function offerPiece(step: ClientStep, { id: operation, input }: EventOf<'operation'>): void {
  setCargo(step, { leaving: { operation, to: input['to'] as NodeId, content: input['content'] as PrivateRef } });
  sendUnpaced(step);
}

/** Sends a piece at once if there is no cover traffic. With cover traffic, a piece waits for its turn. */
export function sendUnpaced(step: ClientStep): void {
  if (step.state.options.sendEvery === null) sendPiece(step);
}

/**
 * Says whether a piece has left. It waits while the client has no route at all. It is declined if only its receiver
 * has no key, because it would hold up the pieces for all others.
 */
export function sendPiece(step: ClientStep): boolean {
  const { cargo, self, geometry, epoch } = step.state;
  if (cargo === undefined || cargo.leaving === null) return false;
  const { operation, to, content } = cargo.leaving;
  const route = routeTo(step, to, 'drop');
  if (route === undefined && routeTo(step, self, 'drop') === undefined) return false;
  setCargo(step, { leaving: null });
  if (route === undefined) {
    step.decline(operation, 'noRoute');
    return false;
  }
  const letter: Letter = { kind: 'piece', id: '', born: epoch, text: noText };
  askAsClient(step, { for: 'sending', carries: 'piece' }, wrapPrivate.call({ geometry, route, letter, content }));
  step.answer(operation, null);
  return true;
}

export function takePiece(step: ClientStep, { tag }: LetterOpened): void {
  const { cargo } = step.state;
  if (cargo !== undefined && cargo.arrived.length < arrivedMax) {
    return askAsClient(step, { for: 'keeping' }, keepPiece.call({ tag }));
  }
  step.reject(cargo === undefined ? 'notCarrying' : 'queueFull');
  askAsClient(step, { for: 'forgetting' }, forgetEntries.call({ handles: [arrivedHandle] }));
}

export function pieceKept(step: ClientStep, piece: PrivateRef): void {
  setCargo(step, { arrived: [...step.state.cargo!.arrived, piece] });
  handOver(step);
}

export function awaitPieces(step: ClientStep, { id }: EventOf<'operation'>): void {
  setCargo(step, { reader: id });
  handOver(step);
}

function handOver(step: ClientStep): void {
  const { arrived, reader } = step.state.cargo!;
  if (reader === null || arrived.length === 0) return;
  setCargo(step, { arrived: [], reader: null });
  step.answer(reader, { contents: arrived });
  askAsClient(step, { for: 'forgetting' }, forgetEntries.call({ handles: arrived.map((piece) => piece.private) }));
}
