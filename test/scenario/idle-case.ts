/** A small scenario with keys that have no effect in it. */
import { systems } from '../../src/actors/systems.ts';
import { createRegistry, vocabularyOf } from '../../src/scenario/registry.ts';

const registry = createRegistry(systems);

type Values = Readonly<Record<string, unknown>>;

export interface IdleCase {
  readonly title: string;
  readonly scenario: Values;
  /** By path, values other than the defaults. Each must get a warning, and together they must change no result. */
  readonly idle: Values;
}

export function idleCase(title: string, nodes: Values, rest: Values, idle: Readonly<Record<string, Values>>): IdleCase {
  const kinds = [...vocabularyOf(registry, Object.keys(nodes)).records.keys()];
  const sometimes = kinds.find((kind) => !kind.startsWith('world-'));
  const common = { name: 'idle', limits: { virtualTime: '8s' }, expect: [{ sometimes }] };
  const paths = Object.entries(idle).flatMap(([section, values]) =>
    Object.entries(values).map(([key, value]) => [`${section}.${key}`, value]),
  );
  return { title, scenario: { ...common, nodes, ...rest }, idle: Object.fromEntries(paths) };
}
