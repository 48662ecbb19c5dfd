/** Gathers the packets of capture files into sessions. */
import { readFlows, type Flow } from '../capture/flows.ts';
import { endpointText } from '../capture/packets.ts';
import { observed, type SeenPacket, type SeenSession } from './features.ts';

/** Bounds the memory, and the time of training. */
export const sessionsMax = 2_000;

interface Gathered {
  readonly startMs: number;
  lastMs: number;
  readonly packets: SeenPacket[];
}

export interface CapturedSessions {
  readonly sessions: readonly SeenSession[];
  /** What was left out, in clauses for a person. */
  readonly gaps: readonly string[];
}

/**
 * A flow begins a session, unless its client's address began one with the same server and port within the observed
 * time. Throws `Malformed` if the bytes are no capture.
 */
export async function readSessions(
  chunks: AsyncIterable<Uint8Array>,
  wantedMax = sessionsMax,
): Promise<CapturedSessions> {
  const durationMs = observed.durationUs / 1_000;
  const all: Gathered[] = [];
  const latestOfPair = new Map<string, Gathered>();
  const gatheredByFlow = new WeakMap<Flow, Gathered>();
  let isFull = false;
  const begin = (flow: Flow, timeMs: number): Gathered | undefined => {
    const pair = `${flow.protocol} ${flow.client.address} ${endpointText(flow.server)}`;
    let session = latestOfPair.get(pair);
    if (session === undefined || timeMs - session.startMs > durationMs) {
      isFull = all.length >= wantedMax;
      if (isFull) return undefined;
      session = { startMs: timeMs, lastMs: timeMs, packets: [] };
      all.push(session);
      latestOfPair.set(pair, session);
    }
    gatheredByFlow.set(flow, session);
    return session;
  };
  const { gaps } = await readFlows(chunks, {
    packet(flow, { timeMs, payloadBytes }, isFromClient) {
      const session = payloadBytes === 0 ? undefined : (gatheredByFlow.get(flow) ?? begin(flow, timeMs));
      if (
        session === undefined ||
        session.packets.length === observed.packetsMax ||
        timeMs - session.startMs > durationMs
      ) {
        return;
      }
      // The times of a capture may step back.
      const atMs = Math.max(timeMs, session.lastMs);
      session.packets.push([isFromClient ? payloadBytes : -payloadBytes, Math.round((atMs - session.lastMs) * 1_000)]);
      session.lastMs = atMs;
    },
  });
  const full = isFull ? [`sessions beyond the limit of ${sessionsMax} on each side`] : [];
  return { sessions: all.map(({ packets }) => packets), gaps: [...gaps, ...full] };
}
