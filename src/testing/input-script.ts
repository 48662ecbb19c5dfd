/**
 * Prints the inputs that a test gave to an actor as lines of TypeScript, to paste into a new test.
 *
 * A failing sequence that shrinking has found is worth keeping as an example test. The lines contain plain
 * values only, including bytes and numbers that JSON cannot write.
 */
import { isTypedArray } from '../kernel/values/rich-values.ts';
import type { HarnessOptions } from './actor-harness.ts';

export class InputScript {
  readonly #lines: string[];

  constructor(role: string, options: HarnessOptions) {
    const given = Object.keys(options).length === 0 ? '' : `, ${literalText(options)}`;
    this.#lines = [`const actor = actorHarness(${variableName(role)}${given});`];
  }

  /** Adds one call of a method of the harness. */
  add(method: string, ...parameters: readonly unknown[]): void {
    this.#lines.push(`actor.${method}(${parameters.map(literalText).join(', ')});`);
  }

  get text(): string {
    return this.#lines.join('\n');
  }
}

/** `round-keeper` as the name of a variable: `roundKeeper`. */
const variableName = (role: string): string => role.replaceAll(/-(\w)/gu, (_, letter: string) => letter.toUpperCase());

const plainKey = /^[A-Za-z_$][\w$]*$/u;

/** A value as an expression of TypeScript. */
export function literalText(value: unknown): string {
  if (typeof value === 'string') {
    return `'${JSON.stringify(value).slice(1, -1).replaceAll('\\"', '"').replaceAll("'", "\\'")}'`;
  }
  if (typeof value === 'number') return Object.is(value, -0) ? '-0' : String(value);
  if (typeof value === 'bigint') return `${value}n`;
  if (value instanceof Uint8Array) return `new Uint8Array([${[...value].join(', ')}])`;
  if (value instanceof Map || value instanceof Set || isTypedArray(value)) {
    return `new ${value[Symbol.toStringTag]}(${literalText([...value])})`;
  }
  if (Array.isArray(value)) return `[${value.map(literalText).join(', ')}]`;
  if (typeof value !== 'object' || value === null) return String(value);
  const entries = Object.entries(value).filter(([, item]) => item !== undefined);
  if (entries.length === 0) return '{}';
  return `{ ${entries.map(([key, item]) => `${plainKey.test(key) ? key : literalText(key)}: ${literalText(item)}`).join(', ')} }`;
}
