/** Values altered in one place, in ways that a schema may or may not mind, and that no honest sender would think of. */
import { fc } from '@fast-check/vitest';

/** What may stand in the place of any part of a value. */
const replacements: readonly unknown[] = [
  undefined,
  null,
  true,
  0,
  -0,
  -1,
  0.5,
  1,
  2 ** 31,
  2 ** 53 - 1,
  2 ** 53,
  Number.NaN,
  Infinity,
  -Infinity,
  '',
  'x'.repeat(70),
  '0',
  [],
  Object.assign([], { length: 1 }),
  {},
  new Uint8Array(3),
  new Uint8Array(64),
  Buffer.from('ab'),
  new Uint16Array(3),
  Symbol('part'),
  1n,
  new Date(0),
  new Map(),
  Object('a'),
  () => true,
];

type Change = (map: object, name: string) => unknown;

const described = (map: object, change: (descriptor: PropertyDescriptor) => PropertyDescriptor): object => {
  const descriptors = Object.entries(Object.getOwnPropertyDescriptors(map)) as [string, PropertyDescriptor][];
  return Object.defineProperties(
    {},
    Object.fromEntries(descriptors.map(([name, descriptor]) => [name, change(descriptor)])),
  );
};

/** Other forms of a map or a list, with a field too few, too many, or one that is there in another way. */
const changes: Readonly<Record<string, Change>> = {
  'without a field': (map, name) => Object.fromEntries(Object.entries(map).filter(([key]) => key !== name)),
  'with a field undefined': (map, name) => ({ ...map, [name]: undefined }),
  'with a field more': (map) => ({ ...map, another: 1 }),
  'with a field more called as a method': (map) => ({ ...map, toString: 1 }),
  'with its own __proto__': (map) => Object.defineProperty({ ...map }, '__proto__', { value: 1, enumerable: true }),
  'with a symbol': (map) => ({ ...map, [Symbol('another')]: 1 }),
  'with a hidden field more': (map) => Object.defineProperty({ ...map }, 'another', { value: 1 }),
  'with an inherited field more': (map) => Object.assign(Object.create({ another: 1 }) as object, map),
  'with an inherited field': (map, name) => {
    const { [name]: inherited, ...own } = map as Record<string, unknown>;
    return Object.assign(Object.create({ [name]: inherited }) as object, own);
  },
  'all inherited': (map) => Object.create(map) as unknown,
  'without a prototype': (map) => Object.assign(Object.create(null) as object, map),
  'with hidden fields': (map) => described(map, (descriptor) => ({ ...descriptor, enumerable: false })),
  'with getters': (map) => described(map, ({ value }) => ({ get: () => value as unknown, enumerable: true })),
  'behind a proxy': (map) => new Proxy(map, {}),
  'in the other order': (map) => Object.fromEntries(Object.entries(map).toReversed()),
  'as a list': (map) => {
    const { length: _, ...others } = map as Record<string, unknown>; // A list has a length of its own, and takes no other.
    return Object.assign([], others);
  },
  'as a function': (map) => Object.defineProperties(() => true, Object.getOwnPropertyDescriptors(map)),
  'in a list': (map) => [map],
  'twice in a list': (map) => [map, map],
};

/** Walks into a value by steps, as far as it goes, and puts there what the change makes of the part. */
function alteredAt(
  value: unknown,
  steps: readonly number[],
  change: (part: unknown, name: string) => unknown,
): unknown {
  const [step = 0, ...further] = steps;
  const isInside = typeof value === 'object' && value !== null && !ArrayBuffer.isView(value);
  const names = isInside ? Object.keys(value) : [];
  const name = names[step % names.length] ?? 'kind';
  if (further.length === 0 || names.length === 0) return change(value, name);
  const part = alteredAt((value as Record<string, unknown>)[name], further, change);
  return Array.isArray(value) ? value.with(Number(name), part) : { ...(value as object), [name]: part };
}

/** The value with one alteration, somewhere in it. */
export function alteredFrom(values: fc.Arbitrary<unknown>): fc.Arbitrary<unknown> {
  const steps = fc.array(fc.nat(12), { minLength: 1, maxLength: 5 });
  const replaced = fc
    .tuple(values, steps, fc.constantFrom(...replacements))
    .map(([value, at, replacement]) => alteredAt(value, at, () => replacement));
  const changed = fc
    .tuple(values, steps, fc.constantFrom(...Object.keys(changes)))
    .map(([value, at, change]) =>
      alteredAt(value, at, (part, name) =>
        typeof part === 'object' && part !== null ? changes[change]!(part, name) : [part],
      ),
    );
  return fc.oneof(replaced, changed);
}
