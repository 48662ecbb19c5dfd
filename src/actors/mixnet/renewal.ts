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
  /** When each replaced key is erased, by name. Only `renewKeys` adds it, because pinned traces cover the state. */
  erasures?: Readonly<Record<string, Micros>>;
}

/** A packet does not show its key, so each key that is kept makes a forged packet cost one more attempt to open it. */
const replacedKeysMax = 3;

/** While the vault is behind, `turn` has yet to erase keys, and `own` is not up to date. */
const mayChangeKeys = ({ options, epoch, isBehind }: Renewing): boolean =>
  options.renewKeys === true && epoch > 0 && !isBehind;

const listReplaced = (own: readonly Announcement[]): Announcement[] =>
  own.filter((key) => isReplaced(key, own)).sort((a, b) => a.serial - b.serial);

/** Replaces the key of this epoch if it is half full. */
export function renewIfDue(step: MixnetStep<Renewing>): void {
  const { state } = step;
  const { self, own, epoch, tags, options } = state;
  if (!mayChangeKeys(state)) return;
  const current = own.find((key) => key.epoch === epoch && !isReplaced(key, own));
  if (current === undefined || countTags(tags, keyName(current)) < renewalThreshold(options)) return;

  const serial = Math.max(current.serial + 1, firstSerialOf(state));
  const replaced = [...listReplaced(own).filter((key) => key.epoch === epoch), current];
  const erased = replaced.slice(0, -replacedKeysMax).map(keyName);
  ask(step, { for: 'keys' }, replaceKeys.call({ node: self, epoch, serial, erased }));
}

/** The wait of a replaced key begins only when the directory lists a later one, since senders use it until then. */
function scheduleErasures(state: Renewing, now: Micros): Record<string, Micros> {
  const { self, own, published, options, erasures = {} } = state;
  const listed = published[self];
  const dueAt = now + Math.max(options.overlap, handoverUs(options));
  const outdated = listReplaced(own).filter((key) => listed !== undefined && isReplaced(key, [listed]));
  return Object.fromEntries(outdated.map(keyName).map((name) => [name, erasures[name] ?? dueAt]));
}

/** Erases the replaced keys whose wait is over, and tries a renewal again that the disk has refused. */
export function maintainKeys(step: MixnetStep<Renewing>): void {
  const { state } = step;
  if (!mayChangeKeys(state)) return;
  const erasures = scheduleErasures(state, step.mono);
  step.set({ erasures });
  const erased = state.own.map(keyName).filter((name) => (erasures[name] ?? Infinity) <= step.mono);
  if (erased.length === 0) return renewIfDue(step);
  ask(step, { for: 'keys' }, replaceKeys.call({ node: state.self, epoch: state.epoch, serial: null, erased }));
}

/** Tells of the keys that the vault has just replaced. `before` are the keys that the mix had until then. */
export function observeRenewals(step: MixnetStep<Renewing>, before: readonly Announcement[]): void {
  const { own, tags } = step.state;
  for (const key of before) {
    if (isReplaced(key, before) || !isReplaced(key, own)) continue;
    step.observe('mix-key-renewed', { key: keyName(key), packets: countTags(tags, keyName(key)) });
  }
}
