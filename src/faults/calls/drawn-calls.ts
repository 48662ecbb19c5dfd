/**
 * Draws calls from the schemas of operations, so that bugs show: calls meet at a few keys, each written value is new,
 * and a compare-and-set mostly expects the value that was written last.
 */
import type * as SchemaAST from 'effect/SchemaAST';
import type { OperationDefinition, OperationDefinitions, RoleDefinition } from '../../authoring/actors/define.ts';
import type { HostedOperation } from '../../authoring/actors/role-definition.ts';
import { SectionRefused } from '../../authoring/protocols/define.ts';
import { memoizeByIdentity } from '../../authoring/protocols/remembered.ts';
import { fits } from '../../host/own-commands.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import { drawUniform, purposes, seedKey } from '../../kernel/draws.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { UserMistake } from '../../kernel/user-code/user-calls.ts';
import { toPlain } from '../../kernel/values/rich-values.ts';
import { drawValue, NotDrawn, pickOf, type Drawing } from './drawn-values.ts';
import { operationOf, operationsOf, type CallEnd, type FieldChoice, type Workload } from './plan.ts';
import { admitted, readValue } from './written-values.ts';

const keysDefault = 3;
const triesMax = 100;
/** The share of comparisons that expect the value written last. */
const freshShare = 0.7;

const keyName = /^(?:k|key|name|path|account|user|owner|lock|resource|topic|queue|from|to)s?$/u;
const comparedName = /^(?:expect|old|prev|compare|if[A-Z])/u;
const amountName = /^(?:amount|by|count|delta|limit|n|quantity|size|version)$/u;

/** What a field is for. `compared` is the old value of a compare-and-set. An `id` comes from an answer. */
type Use = 'id' | 'key' | 'written' | 'compared' | 'amount';

interface Field {
  readonly name: string;
  readonly ast: SchemaAST.AST;
  readonly use: Use;
}

export interface DrawnAmong {
  /** The path of the workload in its scenario. */
  readonly path: readonly string[];
  readonly roles: ReadonlySet<RoleDefinition>;
  readonly nodes: readonly NodeId[];
  /** By key, the value that was written last. */
  readonly latest: Map<string, Value>;
}

/** The fields of an operation with their uses, keys first. What a reading operation asks for is a key. */
function fieldsOf({ input, http }: HostedOperation, operations: OperationDefinitions): Field[] {
  const read = new Set(
    Object.values(operations).flatMap((other) => (other.changes ? [] : Object.keys(other.input.fields))),
  );
  const isKey = (name: string): boolean => keyName.test(name) || read.has(name);
  const names = Object.keys(input.fields);
  // Beside an amount or a text, `from` and `to` are the ends of a transfer.
  const isSwap = names.includes('from') && names.includes('to') && names.every(isKey);
  const useOf = (name: string): Use => {
    if (http?.needs.includes(name) === true) return 'id';
    // What gets an id is not looked up by its name, which may have to be unique.
    if (name === 'name' && http?.method === 'POST' && http.gives.length > 0) return 'written';
    if (comparedName.test(name) || (isSwap && name === 'from')) return 'compared';
    if (isSwap && name === 'to') return 'written';
    if (amountName.test(name)) return 'amount';
    return isKey(name) ? 'key' : 'written';
  };
  const fields = names.map((name) => ({ name, ast: input.fields[name]!.ast, use: useOf(name) }));
  return [...fields.filter(({ use }) => use === 'key'), ...fields.filter(({ use }) => use !== 'key')];
}

const keyOf = (fields: readonly Field[], input: ValueMap): string =>
  JSON.stringify(fields.filter(({ use }) => use === 'key').map(({ name }) => input[name]));

export class DrawnCalls {
  readonly #workload: Workload;
  readonly #among: DrawnAmong;
  readonly #fields = new Map<OperationDefinition, readonly Field[]>();

  /** Throws `SectionRefused` if an input cannot be drawn. */
  constructor(workload: Workload, among: DrawnAmong) {
    this.#workload = workload;
    this.#among = among;
    let draws = 0;
    const random = (): number => drawUniform(seedKey(1, 0), purposes.selection, (draws += 1));
    try {
      for (const role of among.roles) {
        for (const [name] of this.#mixOf(role)) this.drawInput(role, name, 1, random);
      }
    } catch (error) {
      throw error instanceof UserMistake ? new SectionRefused(error.message, among.path) : error;
    }
  }

  readonly #mixOf = memoizeByIdentity((role: RoleDefinition): (readonly [name: string, weight: number])[] => {
    const { mix } = this.#workload;
    return Object.keys(operationsOf(role))
      .sort()
      .map((name) => [name, mix === undefined ? 1 : (mix[name] ?? 0)] as const)
      .filter(([, weight]) => weight > 0);
  });

  /** Whether a version of a role has an operation of the workload. */
  canCall(role: RoleDefinition): boolean {
    return this.#mixOf(role).length > 0;
  }

  /** `serial` is a number from 1 that no other call of the run has. */
  next(role: RoleDefinition, serial: number, random: () => number): { name: string; input: ValueMap } {
    const mix = this.#mixOf(role);
    let left = random() * mix.reduce((sum, [, weight]) => sum + weight, 0);
    const [name] = mix.find(([, weight]) => (left -= weight) < 0) ?? mix.at(-1)!;
    return { name, input: this.drawInput(role, name, serial, random) };
  }

  /** How many values the first key of an operation takes; 1 if it has no key. */
  countKeys(role: RoleDefinition, name: string): number {
    const [first] = this.#fieldsOf(role, operationOf(role, name)!);
    if (first?.use !== 'key') return 1;
    const choice = this.#choiceOf(name, first);
    if (choice === undefined || 'size' in choice) return this.#workload.keys ?? keysDefault;
    return 'min' in choice ? choice.max - choice.min + 1 : choice.length;
  }

  #choiceOf(operation: string, { name }: Field): FieldChoice | undefined {
    const { fields: choices } = this.#workload;
    if (choices === undefined) return undefined;
    const chosen = [`${operation}.${name}`, name].find((key) => Object.hasOwn(choices, key));
    return chosen === undefined ? undefined : choices[chosen];
  }

  #fieldsOf(role: RoleDefinition, definition: OperationDefinition): readonly Field[] {
    let fields = this.#fields.get(definition);
    if (fields === undefined) this.#fields.set(definition, (fields = fieldsOf(definition, operationsOf(role))));
    return fields;
  }

  drawInput(role: RoleDefinition, name: string, serial: number, random: () => number, keyIndex?: number): ValueMap {
    const definition = operationOf(role, name)!;
    const fields = this.#fieldsOf(role, definition);
    const drawing = { random, number: serial, isKey: false, nodes: this.#among.nodes, depth: 0 };
    // A constant in place of the random number picks the key of this index, unless the schema refuses that key.
    const keys = this.countKeys(role, name);
    const keyShare = keyIndex === undefined ? undefined : ((keyIndex % keys) + 0.5) / keys;
    let refusal: string | undefined;
    for (let tries = 0; tries < triesMax; tries += 1) {
      const drawn = this.#draw(name, fields, drawing, tries < triesMax / 2 ? keyShare : undefined);
      const input = typeof drawn === 'string' ? drawn : admitted(definition, drawn);
      if (typeof input !== 'string') return input;
      refusal = input;
    }
    const remedy = 'list its values under `fields`, leave the operation out of `mix`, or write a `generator`';
    throw new UserMistake(`cannot draw an input of ${name} (${refusal}): ${remedy}`);
  }

  /** An input, or which field could not be drawn. */
  #draw(operation: string, fields: readonly Field[], free: Drawing, keyShare?: number): ValueMap | string {
    const input: Record<string, Value> = {};
    for (const field of fields) {
      const isFixed = keyShare !== undefined && field === fields[0] && field.use === 'key';
      const drawing = isFixed ? { ...free, random: () => keyShare } : free;
      const chosen = this.#choiceOf(operation, field);
      if (chosen === undefined && field.use === 'id') continue;
      if (chosen === undefined && field.ast.context?.isOptional === true && drawing.random() < 0.5) continue;
      try {
        input[field.name] =
          chosen === undefined
            ? this.#byUse(field, () => keyOf(fields, input), drawing)
            : this.#byChoice(field, chosen, drawing);
      } catch (error) {
        if (error instanceof NotDrawn) return `no drawn value fits the field ${field.name}`;
        throw error;
      }
    }
    return input;
  }

  #asKey(drawing: Drawing): Drawing {
    return { ...drawing, isKey: true, number: Math.floor(drawing.random() * (this.#workload.keys ?? keysDefault)) };
  }

  #byUse({ ast, use }: Field, key: () => string, drawing: Drawing): Value {
    const { random, number } = drawing;
    if (use === 'written') return toPlain(drawValue(ast, drawing));
    if (use === 'key') return toPlain(drawValue(ast, this.#asKey(drawing)));
    if (use === 'compared' && random() < freshShare) {
      const latest = this.#among.latest.get(key()) ?? null;
      if (latest !== null || fits(ast, null)) return latest;
    }
    const other = 1 + Math.floor(random() * (use === 'amount' ? 9 : number));
    return toPlain(drawValue(ast, { ...drawing, number: other }));
  }

  #byChoice({ ast, use }: Field, choice: FieldChoice, drawing: Drawing): Value {
    if ('size' in choice) {
      return toPlain(drawValue(ast, { ...(use === 'key' ? this.#asKey(drawing) : drawing), size: choice.size }));
    }
    if ('min' in choice) {
      return readValue(choice.min + Math.floor(drawing.random() * (choice.max - choice.min + 1)), ast);
    }
    return readValue(pickOf(choice, drawing.random), ast);
  }

  /** Notes what an answered call has written. */
  ended(role: RoleDefinition, { name, input, outcome, result }: CallEnd & { readonly input: ValueMap }): void {
    const definition = operationOf(role, name);
    if (outcome !== 'answered' || result === false || definition?.changes !== true) return;
    const fields = this.#fieldsOf(role, definition);
    const written = fields.find(({ use }) => use === 'written');
    this.#among.latest.set(keyOf(fields, input), written === undefined ? null : (input[written.name] ?? null));
  }
}
