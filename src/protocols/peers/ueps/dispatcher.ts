/** Routes a verified UEPS packet by its intent, as go-p2p's dispatcher does. */
import type { PacketHeader } from './packet.ts';

/** `rehab` asks the receiver to pause its work. */
export const intents = { handshake: 0x01, compute: 0x20, rehab: 0x30, custom: 0xff } as const;

export type Intent = keyof typeof intents;

export const threatScoreMax = 50_000;

export type Dispatched<Result> =
  | { readonly intent: Intent; readonly result: Result }
  | { readonly dropped: 'threatScoreExceeded' | 'unknownIntent' };

const intentNames = new Map<number, Intent>(Object.entries(intents).map(([name, code]) => [code, name as Intent]));

/** The threat score is checked before the intent. An intent without a handler counts as unknown. */
export function dispatch<Routed extends Pick<PacketHeader, 'intent' | 'threatScore'>, Result>(
  packet: Routed,
  handlers: Readonly<Partial<Record<Intent, (packet: Routed) => Result>>>,
): Dispatched<Result> {
  if (packet.threatScore > threatScoreMax) return { dropped: 'threatScoreExceeded' };
  const intent = intentNames.get(packet.intent);
  const handler = intent === undefined ? undefined : handlers[intent];
  return intent === undefined || handler === undefined
    ? { dropped: 'unknownIntent' }
    : { intent, result: handler(packet) };
}
