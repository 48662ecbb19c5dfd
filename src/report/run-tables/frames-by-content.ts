/**
 * Finds a frame in transit for a record that does not name its sending: all records of trace format 2, and
 * those of live runs.
 *
 * An arrival belongs to the oldest frame with the same sender, receiver, kind and declared key or, where no
 * protocol describes the kind, the same content. A fate names the identity of its frame (host/frames), which
 * is computed again here.
 */
import type { MessageDefinition } from '../../authoring/protocols/message-definitions.ts';
import { KeyCounts } from '../../host/occurrences.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import { equalBytes } from '../../kernel/encoding/bytes.ts';

export interface SentMessage {
  readonly from: string;
  /** The life of the sender. */
  readonly incarnation: number;
  readonly to: string;
  readonly kind: string;
}

/** The place of a frame in the index. */
export interface Entry<Frame> {
  readonly frame: Frame;
  readonly path: Path<Frame>;
  /** Its key, or a hash of its content where no protocol describes the kind. */
  readonly name: string | number;
  readonly occurrence: number;
  /** Kept only where no protocol describes the kind. */
  readonly content: ValueMap | undefined;
}

/** Frames of one kind from one node to another. */
interface Path<Frame> {
  readonly definition: MessageDefinition | undefined;
  /** The life of the sender to which `counts` belongs. */
  incarnation: number;
  counts: KeyCounts;
  /** By name, then in order of sending, so that lookup time does not depend on the number of lost frames. */
  readonly entries: Map<string | number, Entry<Frame>[]>;
}

/**
 * Sender, its life, receiver, kind, key and occurrence of an identity. A key may have texts of any form as its values.
 */
const identityPattern = /^([^#]*)#(\d+)>(\S+) (\S+)(?: (.*))? \/(\d+)$/su;

export class FramesByContent<Frame extends SentMessage> {
  readonly #definitions: ReadonlyMap<string, MessageDefinition>;
  /** By kind, sender and receiver. */
  readonly #paths = new Map<string, Map<string, Map<string, Path<Frame>>>>();

  constructor(definitions: ReadonlyMap<string, MessageDefinition>) {
    this.#definitions = definitions;
  }

  /** Frames must be added in the order of their sending. */
  add(frame: Frame, message: ValueMap): Entry<Frame> {
    const path = this.#pathOf(frame);
    const name = nameOf(path.definition, message);
    const isKey = typeof name === 'string';
    const entry = {
      frame,
      path,
      name,
      occurrence: isKey ? path.counts.next(name) : 0,
      content: isKey ? undefined : message,
    };
    const alike = path.entries.get(name);
    if (alike === undefined) path.entries.set(name, [entry]);
    else alike.push(entry);
    return entry;
  }

  remove(entry: Entry<Frame>): void {
    const { entries } = entry.path;
    const alike = entries.get(entry.name)!;
    if (alike.length === 1) entries.delete(entry.name);
    else alike.splice(alike.indexOf(entry), 1);
  }

  /** Undefined for a second copy, and for a message that was changed in transit. */
  withMessage(from: string, to: string, message: ValueMap): Frame | undefined {
    const path = this.#paths.get(String(message['kind']))?.get(from)?.get(to);
    const alike = path?.entries.get(nameOf(path.definition, message));
    return alike?.find(({ content }) => content === undefined || equalValues(content, message))?.frame;
  }

  /**
   * Occurrences are right only if every frame of the run was added; otherwise the oldest frame with the key is taken.
   */
  withIdentity(identity: string, wereAllAdded: boolean): Frame | undefined {
    const [, from = '', life, to = '', kind = '', key = '', count] = identityPattern.exec(identity) ?? [];
    const path = this.#paths.get(kind)?.get(from)?.get(to);
    if (path === undefined) return undefined;
    if (path.definition === undefined) return oldestWith(path, key);
    return path.entries
      .get(key)
      ?.find(
        ({ frame, occurrence }) =>
          frame.incarnation === Number(life) && (!wereAllAdded || occurrence === Number(count)),
      )?.frame;
  }

  #pathOf({ from, incarnation, to, kind }: Frame): Path<Frame> {
    const byReceiver = innerMap(innerMap(this.#paths, kind), from);
    let path = byReceiver.get(to);
    if (path === undefined) {
      path = { definition: this.#definitions.get(kind), incarnation, counts: new KeyCounts(), entries: new Map() };
      byReceiver.set(to, path);
    }
    if (path.incarnation === incarnation) return path;
    path.incarnation = incarnation;
    path.counts = new KeyCounts();
    return path;
  }
}

function innerMap<Item>(maps: Map<string, Map<string, Item>>, key: string): Map<string, Item> {
  let map = maps.get(key);
  if (map === undefined) maps.set(key, (map = new Map()));
  return map;
}

function nameOf(definition: MessageDefinition | undefined, message: ValueMap): string | number {
  return definition === undefined
    ? hashOf(message, 0)
    : definition.key.map((field) => `${field}=${String(message[field])}`).join(' ');
}

/** A step of FNV-1a, on words. */
const mixIntoHash = (hash: number, word: number): number => Math.imul(hash ^ word, 0x0100_0193);

/** Continues a hash with the numbers, texts and bytes of a value. */
function hashOf(value: Value, before: number): number {
  if (typeof value === 'number') return mixIntoHash(mixIntoHash(before, value), value * 0x1_0000_0000);
  if (typeof value === 'boolean' || value === null) return mixIntoHash(before, value === true ? 1 : 2);
  let hash = before;
  if (typeof value === 'string') {
    for (let index = 0; index < value.length; index += 1) hash = mixIntoHash(hash, value.charCodeAt(index));
  } else if (value instanceof Uint8Array) {
    for (let index = 0; index < value.length; index += 1) hash = mixIntoHash(hash, value[index]!);
  } else if (Array.isArray(value)) for (const element of value) hash = hashOf(element, hash);
  else for (const key in value) hash = hashOf((value as ValueMap)[key]!, hash);
  return hash;
}

function equalValues(a: Value, b: Value | undefined): boolean {
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return a === b || Object.is(a, b);
  if (a instanceof Uint8Array || b instanceof Uint8Array) {
    return a instanceof Uint8Array && b instanceof Uint8Array && equalBytes(a, b);
  }
  if (Array.isArray(a)) {
    return Array.isArray(b) && a.length === b.length && a.every((element, index) => equalValues(element, b[index]));
  }
  for (const key in a) if (!equalValues((a as ValueMap)[key]!, (b as ValueMap)[key])) return false;
  return !Array.isArray(b) && Object.keys(a).length === Object.keys(b).length;
}

/**
 * The oldest frame whose message has the values of a key (`round=5 attempt=1`). Of a kind that no protocol describes
 * the occurrence cannot be counted, so of equal keys the first one sent is taken.
 */
function oldestWith<Frame>({ entries }: Path<Frame>, key: string): Frame | undefined {
  const words = key === '' ? [] : key.split(/ (?=[^\s=]+=)/u);
  const wanted = words.map((word) => [word.slice(0, word.indexOf('=')), word.slice(word.indexOf('=') + 1)] as const);
  for (const alike of entries.values()) {
    const found = alike.find(({ content }) => wanted.every(([field, value]) => String(content?.[field]) === value));
    if (found !== undefined) return found.frame;
  }
  return undefined;
}
