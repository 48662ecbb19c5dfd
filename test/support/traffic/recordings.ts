/**
 * The stored recordings: which sessions they hold, and which are compared. `node tools/bench/record-traffic.ts` writes
 * them.
 */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import type { SeenSession } from '../../../src/apps/tunnels/disguise/features.ts';
import { shaperOf } from '../../../src/apps/tunnels/disguise/shaping.ts';
import { shapings, type CarrierName } from '../../../src/protocols/tunnels/tunnel/addresses.ts';
import type { ShapedCarrier } from './tunnel-use.ts';

/** The kinds of ordinary traffic. The client is Chromium, except in `editor-node` and in the `look-ups` of c-ares. */
export type OrdinaryKind =
  | 'pages-http1'
  | 'pages-h2'
  | 'pages-h3'
  | 'editor-browser'
  | 'editor-node'
  | 'feed'
  | 'look-ups';

/** Each carrier's sessions are recorded interleaved with the ordinary traffic among which it would hide. */
export const ordinaryFor: Readonly<Record<CarrierName, readonly OrdinaryKind[]>> = {
  http1: ['pages-http1'],
  h2: ['pages-h2'],
  websocket: ['editor-browser', 'editor-node'],
  sse: ['feed'],
  dns: ['look-ups'],
  h3: ['pages-h3'],
};

/** A carrier looks like Chrome where it can. */
export const variantsOf = (carrier: CarrierName): ShapedCarrier[] =>
  shapings.map((shaping) => ({
    carrier,
    shaping,
    looksLike: ['http1', 'h2', 'sse'].includes(carrier) ? 'chrome' : 'node',
  }));

/**
 * Sessions by kind of ordinary traffic, or by the carrier's shaping. `NAME without path` holds those of bare loopback.
 */
export type Recording = Record<string, SeenSession[]>;

export const recordingFile = (carrier: CarrierName): URL =>
  new URL(`../../apps/tunnels/disguise/recorded/${carrier}.json.gz`, import.meta.url);

export const readRecording = (carrier: CarrierName): Recording =>
  JSON.parse(gunzipSync(readFileSync(recordingFile(carrier))).toString());

export const mimicDigestFile = new URL('../../apps/tunnels/disguise/recorded/mimic.sha256', import.meta.url);

/** Changes when `mimic` plans other sizes or times for `websocket`. */
export function mimicDigest(): string {
  const ends = (['client', 'server'] as const).map((side) => shaperOf('mimic', 'websocket', side, new Uint8Array(32))!);
  const plans = Array.from({ length: 400 }, (_, round) => {
    const emission = ends[round % 2]!.next(0, round * 100);
    if (emission !== undefined) ends[1 - (round % 2)]!.received!(emission.bytes, round * 100);
    return emission;
  });
  return `${createHash('sha256')
    .update(JSON.stringify([ends[0]!.openingBytes, plans]))
    .digest('hex')}\n`;
}
