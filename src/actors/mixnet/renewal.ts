/**
 * How a mix replaces a key before its replay tags reach `tagsMax`.
 *
 * The new key has the same epoch and a higher serial, so the directory publishes it like that of a restarted node, and
 * no other node changes its keys. The replaced key keeps its tags and accepts packets until senders have had time to
 * hear of its successor. All of this follows from the keys and tags on the disk, so a restart only lengthens the wait.
 */
import type { Micros } from '../../kernel/time.ts';
import { isReplaced, keyName, replaceKeys } from '../../protocols/mixnet/key-acts.ts';
import { handoverUs, renewalThreshold } from '../../protocols/mixnet/load.ts';
import type { Announcement } from '../../protocols/mixnet/messages.ts';
import { countTags, type TagLog } from '../../protocols/mixnet/tag-log.ts';
import { ask, firstSerialOf, type Member } from './member.ts';
import type { MixnetStep } from './step.ts';

/** The part of a mix's state that the renewal of keys uses. */
export interface Renewing extends Member {
  tags: TagLog;
  /** When each replaced key is erased, by the key's name. */
  erasures: Readonly<Record<string, Micros>>;
}

/** A packet does not show its key, so each key that is kept makes a forged packet cost one more attempt to open it. */
const replacedKeysMax = 3;

/** Keys must not change while the vault is behind, because `turn` has yet to erase keys and `own` is out of date. */
const mayChangeKeys = ({ epoch, isBehind }: Renewing): boolean => epoch > 0 && !isBehind;

const listReplaced = (ownKeys: readonly Announcement[]): Announcement[] =>
  ownKeys.filter((key) => isReplaced(key, ownKeys)).sort((a, b) => a.serial - b.serial);

/** Replaces the key of this epoch if it is half full. */
export function renewIfDue(step: MixnetStep<Renewing>): void {
  const { state } = step;
  const { self, own: ownKeys, epoch, tags, options } = state;
  if (!mayChangeKeys(state)) return;
  const currentKey = ownKeys.find((key) => key.epoch === epoch && !isReplaced(key, ownKeys));
  if (currentKey === undefined || countTags(tags, keyName(currentKey)) < renewalThreshold(options)) return;

  const serial = Math.max(currentKey.serial + 1, firstSerialOf(state));
  const replacedKeys = [...listReplaced(ownKeys).filter((key) => key.epoch === epoch), currentKey];
  const erased = replacedKeys.slice(0, -replacedKeysMax).map(keyName);
  ask(step, { for: 'keys' }, replaceKeys.call({ node: self, epoch, serial, erased }));
}

/**
 * When each replaced key is to be erased. A key's wait begins only once the directory lists a later key, because
 * senders use the old key until then.
 */
function scheduleErasures(state: Renewing, now: Micros): Record<string, Micros> {
  const { self, own: ownKeys, published, options, erasures } = state;
  const publishedKey = published[self];
  const dueAt = now + Math.max(options.overlap, handoverUs(options));
  const outdatedKeys = listReplaced(ownKeys).filter(
    (key) => publishedKey !== undefined && isReplaced(key, [publishedKey]),
  );
  return Object.fromEntries(outdatedKeys.map(keyName).map((name) => [name, erasures[name] ?? dueAt]));
}

/** Erases the replaced keys whose wait is over. If no key is due, it retries a renewal that the disk has refused. */
export function maintainKeys(step: MixnetStep<Renewing>): void {
  const { state } = step;
  if (!mayChangeKeys(state)) return;
  const erasures = scheduleErasures(state, step.mono);
  step.set({ erasures });
  const erased = state.own.map(keyName).filter((name) => (erasures[name] ?? Infinity) <= step.mono);
  if (erased.length === 0) return renewIfDue(step);
  ask(step, { for: 'keys' }, replaceKeys.call({ node: state.self, epoch: state.epoch, serial: null, erased }));
}

/** Observes each key that the vault has just replaced. `previousKeys` are the keys that the mix had until then. */
export function observeRenewals(step: MixnetStep<Renewing>, previousKeys: readonly Announcement[]): void {
  const { own: ownKeys, tags } = step.state;
  for (const key of previousKeys) {
    if (isReplaced(key, previousKeys) || !isReplaced(key, ownKeys)) continue;
    step.observe('mix-key-renewed', { key: keyName(key), packets: countTags(tags, keyName(key)) });
  }
}
