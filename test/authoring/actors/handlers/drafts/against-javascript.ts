/** Draws programs, and runs each on a draft and on real Maps, Sets and arrays. */
import { expect } from 'vitest';
import { encode } from '../../../../../src/kernel/codec.ts';
import { equalBytes } from '../../../../../src/kernel/encoding/bytes.ts';
import { stepping } from './stepping.ts';

type Item = { n: number; tags: number[]; bytes?: Uint8Array; floats?: Float32Array };
type State = { count: bigint; list: Item[]; map: Map<unknown, Item>; set: Set<unknown>; record: Record<string, Item> };
type Draw = (bound: number) => number;

/** What a program works on. The references last for one step. */
interface Side {
  readonly s: State;
  readonly draw: Draw;
  /** The number of items that one change adds or removes at most. */
  readonly bulk: number;
  /** A copy that follows no later change. */
  read(): State;
  send(value: unknown): void;
  set(changes: Partial<State>): void;
  item?: Item | undefined;
  table?: State['map'];
  cursor?: Iterator<unknown>;
  earlier?: State;
}

function drawing(seed: number): Draw {
  let state = seed;
  return (bound) => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return Math.floor((state / 2 ** 32) * bound);
  };
}

/** Unlike `toEqual`, this sees the order of Maps and Sets. */
function textOf(value: unknown): string {
  if (typeof value !== 'object' || value === null) return `${(typeof value)[0]}${String(value)}`;
  if (Symbol.iterator in value) return `${value.constructor.name}[${Array.from(value as unknown[], textOf).join()}]`;
  return `{${Object.entries(value)
    .map(([key, part]) => `${key}:${textOf(part)}`)
    .sort()
    .join()}}`;
}

/** A copy in which no object has two places. */
function copied<Given>(value: Given): Given;
function copied(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (value instanceof Map) return new Map(copied([...value]));
  if (value instanceof Set) return new Set(value);
  if (value instanceof Uint8Array || value instanceof Float32Array) return value.slice();
  return Array.isArray(value) ? value.map(copied) : Object.fromEntries(copied(Object.entries(value)));
}

function itemOf({ draw }: Side): Item {
  const extras = [{ bytes: Uint8Array.of(draw(9)) }, { floats: Float32Array.of(draw(9)) }];
  return { n: draw(100), tags: [], ...extras[draw(8)] };
}

function keyOf({ draw, bulk }: Side): unknown {
  const n = draw(draw(2) === 0 ? 4 : bulk);
  return [n, n, String(n), BigInt(n), [null, NaN, true, -0][n % 4]][draw(5)];
}

const many = <Made>(x: Side, make: (x: Side) => Made): Made[] => Array.from({ length: x.draw(x.bulk) }, () => make(x));
const fieldOf = ({ draw }: Side): string => ['a', 'b', '$rich', 'entries', '7'][draw(5)]!;
const indexOf = ({ s, draw }: Side): number => draw(2 * s.list.length + 3) - s.list.length - 1;
const heldItem = (x: Side): Item => (x.item ??= itemOf(x));

const statements: readonly ((x: Side) => unknown)[] = [
  (x) => (x.s.count += 3n),
  (x) => (x.item = itemOf(x)),
  (x) => (x.item = x.s.list.at(indexOf(x))),
  (x) => (x.item = x.s.map.get(keyOf(x))),
  (x) => (x.item = x.s.record[fieldOf(x)]),
  (x) => (heldItem(x).n += 1),
  (x) => heldItem(x).tags.push(x.draw(9)),
  (x) => [x.item?.bytes?.fill(x.draw(9)), x.item?.floats?.fill(x.draw(9))],
  (x) => delete heldItem(x).bytes,
  (x) => x.s.list.push(heldItem(x)),
  (x) => x.s.list.push(...many(x, itemOf)),
  (x) => x.s.list.push(...many(x, itemOf)),
  (x) => (x.s.list[x.draw(x.s.list.length + 1)] = heldItem(x)),
  (x) => (x.item = x.s.list.pop()),
  (x) => (x.item = x.s.list.shift()),
  (x) => x.s.list.unshift(heldItem(x)),
  (x) => x.s.list.splice(indexOf(x), x.draw(4), ...[heldItem(x), itemOf(x)].slice(x.draw(3))),
  (x) => x.s.list.splice(0, x.draw(x.bulk), ...[heldItem(x)].slice(x.draw(2))).length,
  (x) => (x.s.list.length = Math.max(0, x.s.list.length - x.draw(x.bulk))),
  (x) => x.s.list.sort((a, b) => a.n - b.n) === x.s.list,
  (x) => Array.prototype.reverse.call(x.s.list).copyWithin(0, -2).length,
  (x) => (x.s.list = x.s.list.filter(({ n }) => n % 7 > 0)).length,
  (x) => [x.s.list.indexOf(heldItem(x)), x.s.list.slice(indexOf(x), indexOf(x)).length, x.s.list[indexOf(x)]],
  (x) => [JSON.stringify(x.s.list.map(({ tags }) => tags)), Object.keys(x.s.list).length, x.s.list.concat([]).length],
  (x) => x.s.map.set(keyOf(x), heldItem(x)).size,
  (x) => many(x, keyOf).map((key) => x.s.map.set(key, itemOf(x)).size + x.s.set.add(key).size),
  (x) => many(x, keyOf).map((key) => x.s.map.set(key, itemOf(x)).size + x.s.set.add(key).size),
  (x) => many(x, keyOf).map((key) => [x.s.map.delete(key), x.s.set.delete(key)]),
  (x) => many(x, () => x.s.map.delete(x.s.map.keys().next().value)),
  (x) => x.s.map.forEach(({ n }, key, map) => n % 5 === 0 && map.delete(key) && map.delete(keyOf(x))),
  (x) => x.s.map.forEach((item) => (item.n += 1)),
  (x) => [x.s.map, x.s.set][x.draw(6)]?.clear(),
  (x) => (x.s.map = new Map(x.s.map)).size,
  (x) => (x.s.set = new Set(x.s.set)).size,
  (x) => (x.table ??= x.s.map).set(keyOf(x), itemOf(x)).size,
  (x) => many(x, () => (x.cursor ??= [x.s.map, x.s.set, x.s.list][x.draw(3)]![Symbol.iterator]()).next()),
  (x) => (x.s.record[fieldOf(x)] = heldItem(x)),
  (x) => [delete x.s.record[fieldOf(x)], fieldOf(x) in x.s.record],
  (x) => (x.s.record = { ...x.s.record }),
  (x) => x.set({ count: 1n, set: new Set(many(x, keyOf)), record: { a: itemOf(x) } }),
  (x) => x.send([heldItem(x), x.s.list, x.s.map, x.s.set, x.s.record][x.draw(5)]),
  (x) => void (x.earlier = x.read()),
  (x) => [x.read().list.at(-1), x.read().map.size],
  (x) => many(x, keyOf).map((key) => [(x.earlier ??= x.read()).map.get(key), x.earlier.set.has(key)]),
  (x) => x.earlier,
];

function run(side: Side): string[] {
  return Array.from({ length: 1 + side.draw(side.draw(3) === 0 ? 30 : 5) }, () => {
    const number = side.draw(statements.length);
    return `${number}: ${textOf(statements[number]!(side))}`;
  });
}

/** Returns the tags that the stored state has had. */
export function compareWithJavaScript(seed: number, bulk: number, steps: number): string[] {
  let real: State = { count: 0n, list: [], map: new Map(), set: new Set(), record: {} };
  const actor = stepping(copied(real));
  const [drawReal, drawDraft, draw] = [drawing(seed), drawing(seed), drawing(~seed)];
  const tags: string[] = [];
  for (let step = 0; step < steps; step += 1) {
    const [s, before] = [real, actor.stored()];
    const bytesBefore = encode(before);
    const expectedSent: string[] = [];
    const expected = run({
      s,
      bulk,
      draw: drawReal,
      read: () => copied(s),
      send: (value) => void expectedSent.push(textOf(value)),
      set: (changes) => void Object.assign(s, changes),
    });
    let results: string[] = [];
    const sent = actor.step((node) => {
      const send = (value: unknown): void => node.send('holder-01', 'Carry', { value });
      results = run({ s: node.draft, bulk, draw: drawDraft, read: () => node.state as State, send, set: node.set });
    });
    expect(results).toEqual(expected);
    expect(sent.map(textOf)).toEqual(expectedSent);
    expect(equalBytes(encode(before), bytesBefore), 'the earlier state is unchanged').toBe(true);
    if (draw(4) === 0) actor.checkpoint();
    expect(textOf(actor.state())).toBe(textOf(real));
    real = copied(real);
    tags.push(...Object.values(actor.stored()!).map((part) => part.$rich));
  }
  return tags;
}
