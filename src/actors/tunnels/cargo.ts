/**
 * Lets the clients and the server of a tunnel, its *ends*, carry other nodes' frames as the carrier `tunnels`.
 *
 * A carrier moves frames in *pieces* (authoring/actors/carrier.ts). An end's *cargo* is its state as a carrier, and a
 * `Parcel` describes one piece: its recipient, its size, and the vault's handle of its content.
 *
 * A carried piece travels as data of the session, and names the end to which it goes. It belongs to no flow and needs
 * no credit. If a queue is full, the piece is dropped and counted, so that one slow client delays no other. The piece's
 * content stays in the vault, also while the server forwards it.
 *
 * The ends need no keys of their own (protocols/tunnels/tunnel/vouching.ts).
 */
import {
  carryReceive,
  carrySend,
  type CarrierDefinition,
  type CarrierFigures,
  type CarrierNetwork,
} from '../../authoring/actors/carrier.ts';
import { microsPerSecond } from '../../kernel/time.ts';
import { isPrivateRef, privateHandle } from '../../kernel/vault.ts';
import { keepPiece } from '../../protocols/tunnels/tunnel/acts.ts';
import { inboxPiecesMax, whyNoCarrier, whyNoRoute } from '../../protocols/tunnels/tunnel/carrying.ts';
import { carriedPieceBytesMax } from '../../protocols/tunnels/tunnel/operations.ts';
import {
  longestOpeningUs,
  whyNotDeployedAsPassenger,
  type TunnelOptions,
} from '../../protocols/tunnels/tunnel/options.ts';
import { mimicFiguresOf, mimicPieceBytes, mimics } from '../../protocols/tunnels/tunnel/paces.ts';
import { nodeLettersMax, type Parcel } from '../../protocols/tunnels/tunnel/records.ts';
import type { OperationEvent } from './operations.ts';
import type { TunnelStep } from './step.ts';

/** The speed and time-outs of the carrier. The slowest route decides, because a censor may leave only that one. */
function estimatePerformance(options: TunnelOptions, { bandwidthBitsPerSecond }: CarrierNetwork): CarrierFigures {
  const slow = options.routes.flatMap((route) => mimicFiguresOf(route) ?? []);
  // The minimum of half a second allows for a change of route, which delays pieces but loses none.
  const roundTripUs = Math.max(microsPerSecond / 2, ...slow.map((route) => route.roundTripUs));
  return {
    pieceBytesMax: mimics(options) ? mimicPieceBytes : carriedPieceBytesMax,
    bytesPerSecond: Math.min(bandwidthBitsPerSecond / 8, ...slow.map((route) => route.bytesPerSecond)),
    roundTripUs,
    patienceUs: Math.max(30 * microsPerSecond, 2 * longestOpeningUs(options), 4 * roundTripUs),
    hops: 2,
    // A route that imitates other traffic pauses on purpose, so its delay is no sign of a queue.
    ...(!mimics(options) && { queueUsMax: 2 * microsPerSecond }),
  };
}

export const tunnelCarrier: CarrierDefinition = {
  name: 'tunnels',
  figures: (sections, network) => estimatePerformance(sections['tunnels'] as TunnelOptions, network),
  entrance: 'tunnel-server',
  leaves: ['tunnel-client'],
  whyUnfit: (sections, counts) => whyNoCarrier(sections['tunnels']!, counts),
  whyNotDeployedAsPassenger: (sections, end) => whyNotDeployedAsPassenger(sections['tunnels'] as TunnelOptions, end),
  checkReach(sections, { nodesOf }) {
    const options = sections['tunnels'] as TunnelOptions;
    const gateways = nodesOf('gateway');
    const reasons = new Map(nodesOf('tunnel-client').map((client) => [client, whyNoRoute(options, client, gateways)]));
    return (from, to) => reasons.get(from) ?? reasons.get(to);
  },
};

export type CargoState = {
  /** True on a live node, where the end omits the observations that only a run's properties need (`isInRun`). */
  readonly isDeployed: boolean;
  /** The vault's handles of the pieces that have arrived for this end. */
  readonly inbox: readonly string[];
  /** The id of the `carry.receive` that waits for a piece. */
  readonly reader: string | null;
  /** The id of the `carry.send` that waits for room. step.ts sets it once the vault has stored the piece. */
  readonly writer: string | null;
  /** How many pieces this end has taken from its owner to send. */
  readonly taken: number;
  /** Entries that the next command to the vault erases. */
  readonly spent: readonly string[];
};

export const newCargo = (isDeployed: boolean): CargoState => ({
  isDeployed,
  inbox: [],
  reader: null,
  writer: null,
  taken: 0,
  spent: [],
});

export type PieceTicket = { readonly what: 'piece'; readonly operation: string } & Omit<Parcel, 'bytes'>;

export function changeCargo({ state, cargo }: TunnelStep, changes: Partial<CargoState>): void {
  state.workload = { ...state.workload, cargo: { ...cargo!, ...changes } };
}

/** Begins `carry.send` or `carry.receive`. Returns false for any other operation, and if this end is no carrier. */
export function operateCargo(step: TunnelStep, { id, name, input }: OperationEvent): boolean {
  const { node, cargo } = step;
  if (cargo === undefined || (name !== carrySend && name !== carryReceive)) return false;
  const { reader, writer, taken } = cargo;
  const { to, content = null } = input;
  if ((name === carrySend ? writer : reader) !== null) node.decline(id, 'busy');
  else if (name === carryReceive) changeCargo(step, { reader: id });
  else if (typeof to !== 'string' || to.length > nodeLettersMax || !isPrivateRef(content)) node.decline(id, 'badInput');
  else {
    const ticket: PieceTicket = { what: 'piece', operation: id, to, handle: privateHandle(`tunnel/piece/${taken}`) };
    // The send continues in step.ts, when the vault answers this ticket.
    node.vault(ticket, keepPiece.call({ content, handle: ticket.handle }));
    changeCargo(step, { taken: taken + 1 });
  }
  return true;
}

export function dropParcel(step: TunnelStep, { handle }: Parcel, reason: string): void {
  step.refuse(reason);
  step.erase([handle]);
}

/** Takes a piece that has come through a session into the inbox. The server forwards a piece for another end. */
export function receiveParcel(step: TunnelStep, parcel: Parcel, session: number): void {
  const { inbox } = step.cargo!;
  if (step.side === 'server' && parcel.to !== step.node.self) return step.dispatch(parcel, session);
  if (inbox.length >= inboxPiecesMax) return dropParcel(step, parcel, 'inboxFull');
  changeCargo(step, { inbox: [...inbox, parcel.handle] });
}

/** Answers the operations that need not wait any longer. */
export function settleCargo(step: TunnelStep): void {
  const { inbox, reader, writer } = step.cargo!;
  if (writer !== null && step.hasRoom) {
    step.node.answer(writer, null);
    changeCargo(step, { writer: null });
  }
  if (reader === null || inbox.length === 0) return;
  step.node.answer(reader, { contents: inbox.map((handle) => ({ private: handle })) });
  step.erase(inbox);
  changeCargo(step, { reader: null, inbox: [] });
}
