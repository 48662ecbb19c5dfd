/**
 * Weights travel blob by blob, by digest. A server asks each holder for one blob at a time, and gives a few at a time.
 */
import { omitKey } from '../../../kernel/collections/maps.ts';
import { inIdOrder, type NodeId } from '../../../kernel/ids.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { backOff, type Micros } from '../../../kernel/time.ts';
import { weightBlobs } from '../../../ml/transformer/manifest.ts';
import { rateMax } from './messages.ts';
import { plannedSpan } from './plans.ts';
import { includes, type Span } from './spans.ts';
import { beatsOf, type Placement, type ServerStep } from './state.ts';
import { serversOf } from './view.ts';

/** A server runs at most this many downloads at once, and as many uploads. */
const concurrentTransfersMax = 4;
const doublingsMax = 8;
/** In this many beats an asker gets at most twice the model. */
const allowanceBeats = 60;
/** The rate of a link that has carried no weights yet. */
export const assumedBitsPerSecond = 100_000_000;

export const blobsOf = ({ setup }: Placement, span: Span | null): BlobRef[] =>
  span === null ? [] : weightBlobs(setup.manifest, span.from, span.to);

export const missingOf = (state: Placement, span: Span | null): BlobRef[] =>
  blobsOf(state, span).filter(({ blob }) => !(blob in state.pieces));

/** The servers that say they have a blob. */
export function holdersOf({ setup, view }: Placement, { blob }: BlobRef): NodeId[] {
  const layers = [...setup.manifest.layers.keys()].filter((layer) =>
    setup.manifest.layers[layer]!.some(({ sha256 }) => sha256 === blob),
  );
  return serversOf(view).filter(
    (server) =>
      view[server]!.offer.hasAllWeights || layers.some((layer) => includes(view[server]!.offer.serving, layer)),
  );
}

function dueBeatOf(state: Placement, { bytes }: BlobRef, failures: number): number {
  const transferUs = (8e6 * bytes) / (state.bitsPerSecond ?? assumedBitsPerSecond);
  return (
    state.beats + 1 + beatsOf(state, backOff(state.setup.options.fetchTimeout + 2 * transferUs, failures, doublingsMax))
  );
}

/**
 * Asks for missing blobs. Of the holders that have failed least, it prefers one that is not a source of all weights,
 * then a near one.
 */
export function fetchMissing(step: ServerStep, missing: readonly BlobRef[]): void {
  const { failures, view, beats } = step.state;
  const failuresOf = (holder: NodeId): number => failures[holder]?.count ?? 0;
  const distanceOf = (holder: NodeId): number =>
    Number(view[holder]!.offer.hasAllWeights) * 1e9 + (view[holder]!.roundTripUs ?? 0);
  for (const piece of missing) {
    const { fetches } = step.state;
    if (Object.keys(fetches).length >= concurrentTransfersMax) return;
    if (Object.values(fetches).some(({ sha256 }) => sha256 === piece.blob)) continue;
    const holders = holdersOf(step.state, piece);
    const fewest = Math.min(...holders.map(failuresOf));
    const best = holders.filter((one) => failuresOf(one) === fewest);
    // A holder on a metered link, or one whose device declines work, gives only what no other does.
    const free = best.filter((one) => !view[one]!.offer.device.isMetered && view[one]!.offer.device.duty === 'serving');
    const [holder] = (free.length > 0 ? free : best)
      .filter((one) => !(one in fetches) && failures[one]?.beat !== beats)
      .sort((a, b) => distanceOf(a) - distanceOf(b));
    if (holder === undefined) continue;
    const asked = { sha256: piece.blob, askedAt: step.mono, dueBeat: dueBeatOf(step.state, piece, fewest) };
    step.set({ fetches: { ...fetches, [holder]: asked } });
    step.send(holder, { kind: 'WeightsWanted', sha256: piece.blob });
  }
}

export function failFetch(step: ServerStep, holder: NodeId, reason: 'refused' | 'late' | 'lost'): void {
  const { fetches, failures, beats } = step.state;
  const failure = { count: (failures[holder]?.count ?? 0) + 1, beat: beats };
  step.set({ fetches: omitKey(fetches, holder), failures: { ...failures, [holder]: failure } });
  step.observe('weights-not-fetched', { holder, sha256: fetches[holder]!.sha256, reason });
}

/** The figure changes only for one that is twice as good. So it changes finitely often, and noise moves no server. */
function measureLink(step: ServerStep, peer: NodeId, { bytes }: BlobRef, begunAt: Micros): void {
  const roundTripUs = step.state.view[peer]?.roundTripUs ?? 0;
  const transferUs = step.mono - begunAt - roundTripUs;
  // A blob that takes less than a round trip shows too little of the rate.
  if (transferUs <= roundTripUs) return;
  const bitsPerSecond = Math.min(rateMax, Math.ceil((8e6 * bytes) / transferUs));
  if (bitsPerSecond > 2 * (step.state.bitsPerSecond ?? 0)) step.set({ bitsPerSecond });
}

/** A late blob is as good as any: the host has checked its digest. */
export function takePiece(step: ServerStep, from: NodeId, piece: BlobRef): void {
  const { setup, fetches, failures, plan, pieces, view } = step.state;
  const asked = fetches[from]?.sha256 === piece.blob ? fetches[from] : undefined;
  const wanted = missingOf(step.state, plannedSpan(plan, setup.self)).find(({ blob }) => blob === piece.blob);
  if (wanted !== undefined && wanted.bytes !== piece.bytes) return step.reject('weightsUnwanted', from);
  step.send(from, { kind: 'WeightsTaken', sha256: piece.blob });
  if (asked !== undefined) step.set({ fetches: omitKey(fetches, from) });
  if (wanted === undefined) return asked === undefined ? step.reject('weightsUnwanted', from) : undefined;
  step.set({ pieces: { ...pieces, [wanted.blob]: wanted }, failures: omitKey(failures, from) });
  const isSource = view[from]?.offer.hasAllWeights ?? false;
  step.observe('weights-fetched', { holder: from, sha256: wanted.blob, bytes: wanted.bytes, isSource });
  if (asked !== undefined) measureLink(step, from, wanted, asked.askedAt);
}

export function endUpload(step: ServerStep, asker: NodeId, sha256: string): void {
  const { uploads } = step.state;
  const upload = uploads.find((one) => one.asker === asker && one.piece.blob === sha256);
  step.set({ uploads: uploads.filter((one) => one !== upload) });
  if (upload?.sent) measureLink(step, asker, upload.piece, upload.sent.at);
}

export function queueUpload(step: ServerStep, asker: NodeId, sha256: string): void {
  const { setup, pieces, view, uploads, givenBytes } = step.state;
  const refuse = (reason: string): void => {
    step.reject(reason, asker);
    step.send(asker, { kind: 'WeightsRefused', sha256 });
  };
  const piece = pieces[sha256];
  if (!(asker in view)) return refuse('notALayerServer');
  if (piece === undefined) return refuse('weightsNotHeld');
  const bytes = (givenBytes[asker] ?? 0) + piece.bytes;
  const modelBytes = setup.manifest.layers.flat().reduce((sum, one) => sum + one.bytes, 0);
  if (bytes > 2 * modelBytes) return refuse('weightsAskedTooOften');
  const others = uploads.filter((upload) => upload.asker !== asker);
  step.set({ uploads: [...others, { asker, piece, sent: null }], givenBytes: { ...givenBytes, [asker]: bytes } });
}

/** Ends the transfers that are overdue or whose peer is gone, and begins the uploads whose turn has come. */
export function tendTransfers(step: ServerStep, isBeat: boolean): void {
  const { fetches, view, beats, uploads, failures } = step.state;
  for (const holder of inIdOrder(Object.keys(fetches))) {
    if (!(holder in view)) failFetch(step, holder, 'lost');
    else if (fetches[holder]!.dueBeat <= beats) failFetch(step, holder, 'late');
  }
  if (isBeat && beats % allowanceBeats === 0) {
    step.set({
      givenBytes: {},
      failures: Object.fromEntries(Object.entries(failures).filter(([holder]) => holder in view)),
    });
  }
  if (uploads.length === 0) return;
  const living = uploads.filter(({ asker, sent }) => asker in view && (sent?.dueBeat ?? Infinity) > beats);
  step.set({
    uploads: living.map((upload, place) => {
      if (place >= concurrentTransfersMax || upload.sent !== null) return upload;
      step.send(upload.asker, { kind: 'WeightsGiven', piece: upload.piece });
      return { ...upload, sent: { at: step.mono, dueBeat: dueBeatOf(step.state, upload.piece, 0) } };
    }),
  });
}
