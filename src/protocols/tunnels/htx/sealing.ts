/**
 * Seals and opens frames, and updates the keys. Each direction does so by itself, so updates that cross need no rule.
 */
import type { Primitives } from '../../../crypto/primitives.ts';
import type { Micros } from '../../../kernel/time.ts';
import { frameOf, payloadOf, type HtxFrame } from './frames.ts';
import { headerOf, type SealedFrame } from './framing.ts';
import { nextKeys, nonceOf, type Keys } from './key-schedule.ts';
import { profiles, Violation, type HtxSettings, type ProfileName } from './profiles.ts';

export interface Sealing {
  readonly primitives: Primitives;
  readonly profile: ProfileName;
  /** The hash of the handshake. */
  readonly transcript: Uint8Array;
  readonly nowUs: Micros;
}

export type Sender = { readonly keys: Keys; readonly sinceUs: Micros; readonly bytes: number };

export type Receiver = {
  readonly keys: Keys;
  readonly sinceUs: Micros;
  /** Kept for a few frames after an update. */
  readonly former: Keys | null;
  /**
   * Frames under the next key that overtook its KEY_UPDATE. They wait for it, or an attacker could cut out what lies
   * before them.
   */
  readonly ahead: readonly HtxFrame[];
  /** When the bucket for early updates is full again. */
  readonly refilledUs: Micros;
};

/** 1.2 §8.4.5. */
const overlapFramesMax = 3;

export const senderOf = (keys: Keys, nowUs: Micros): Sender => ({ keys, sinceUs: nowUs, bytes: 0 });
export const receiverOf = (keys: Keys, nowUs: Micros): Receiver => ({
  keys,
  sinceUs: nowUs,
  former: null,
  ahead: [],
  refilledUs: 0,
});

const advanceFrameCount = (keys: Keys, frames = 1): Keys => ({ ...keys, frames: keys.frames + frames });
const following = ({ primitives, profile, transcript }: Sealing, keys: Keys): Keys =>
  nextKeys(primitives, profile, keys, transcript);

function isEarly({ profile, nowUs }: Sealing, { keys, sinceUs }: Sender | Receiver): boolean {
  const limit = profiles[profile].updateLimit;
  return limit !== null && keys.frames < limit.frames && nowUs - sinceUs < limit.us;
}

/** Whether a KEY_UPDATE must go before the next frame. It is itself the last frame under its key. */
export function isUpdateDue(
  sealing: Sealing,
  sender: Sender,
  { rekeyBytes, rekeyFrames, rekeyAfterUs }: HtxSettings,
): boolean {
  const isSpent =
    sender.bytes >= rekeyBytes ||
    sender.keys.frames + 1 >= rekeyFrames ||
    sealing.nowUs - sender.sinceUs >= rekeyAfterUs;
  return isSpent && !isEarly(sealing, sender);
}

/** Appends the frame to `output`. */
export function seal(sealing: Sealing, sender: Sender, frame: HtxFrame, output: Uint8Array[]): Sender {
  const { keys, sinceUs } = sender;
  const { type, stream, bytes } = payloadOf(sealing.profile, frame);
  const header = headerOf(sealing.profile, type, stream, bytes.length);
  output.push(header, sealing.primitives.seal('ChaChaPoly', keys.key, nonceOf(keys), header, bytes));
  if (type === 'keyUpdate') return senderOf(following(sealing, keys), sealing.nowUs);
  return { keys: advanceFrameCount(keys), sinceUs, bytes: sender.bytes + bytes.length };
}

function openUnder(
  { primitives, profile }: Sealing,
  keys: Keys,
  { type, stream, header, body }: SealedFrame,
): HtxFrame | undefined {
  const bytes = primitives.open('ChaChaPoly', keys.key, nonceOf(keys), header, body);
  return bytes && frameOf(profile, { type, stream, bytes });
}

function applyKeyUpdate(sealing: Sealing, receiver: Receiver): Receiver {
  const { nowUs, profile } = sealing;
  const limit = profiles[profile].updateLimit;
  let { refilledUs } = receiver;
  if (limit !== null && isEarly(sealing, receiver)) {
    refilledUs = Math.max(refilledUs, nowUs) + limit.refillUs;
    if (refilledUs - nowUs > limit.burst * limit.refillUs) throw new Violation('tooManyKeyUpdates');
  }
  const keys = advanceFrameCount(following(sealing, receiver.keys), receiver.ahead.length);
  return { keys, sinceUs: nowUs, former: advanceFrameCount(receiver.keys), ahead: [], refilledUs };
}

/** The frames that may now be handled, in the order in which they were sent. Throws `Violation`. */
export function open(
  sealing: Sealing,
  receiver: Receiver,
  sealed: SealedFrame,
): { receiver: Receiver; frames: readonly HtxFrame[] } {
  const { keys, former, ahead, sinceUs } = receiver;
  const frame = openUnder(sealing, keys, sealed);
  if (frame?.type === 'keyUpdate') return { receiver: applyKeyUpdate(sealing, receiver), frames: [frame, ...ahead] };
  if (frame !== undefined) {
    return {
      receiver: { ...receiver, keys: advanceFrameCount(keys), former: keys.frames < overlapFramesMax ? former : null },
      frames: [frame],
    };
  }
  const late = former && openUnder(sealing, former, sealed);
  if (former && late) {
    const { overlap } = profiles[sealing.profile];
    const isInTime = keys.frames < overlap.frames && sealing.nowUs - sinceUs <= overlap.us;
    if (!isInTime || late.type === 'keyUpdate') throw new Violation('oldKeyFrame');
    return { receiver: { ...receiver, former: advanceFrameCount(former) }, frames: [late] };
  }
  const early =
    ahead.length < overlapFramesMax
      ? openUnder(sealing, advanceFrameCount(following(sealing, keys), ahead.length), sealed)
      : undefined;
  if (early === undefined || early.type === 'keyUpdate') throw new Violation('notAuthentic');
  return { receiver: { ...receiver, ahead: [...ahead, early] }, frames: [] };
}
