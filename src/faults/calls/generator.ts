/** Asks a user's generator for the calls of a workload. It is guarded like a step, and works on copies. */
import { SectionRefused, withoutModules } from '../../authoring/protocols/define.ts';
import { runWithTripwires, installTripwires } from '../../host/tripwires.ts';
import { encode, type Value, type ValueMap } from '../../kernel/codec.ts';
import { equalBytes } from '../../kernel/encoding/bytes.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import { callUser, isObject, UserMistake, describeValue, type Expected } from '../../kernel/user-code/user-calls.ts';
import { copyOf, unencodableIn } from '../../kernel/values/plain-values.ts';
import { fromPlain, isRecord, toPlain } from '../../kernel/values/rich-values.ts';
import type { CallOptions, CallWorld } from './call-world.ts';
import { pickOf } from './drawn-values.ts';
import { operationOf, operationsOf } from './plan.ts';

export type PlainCall = { readonly node: NodeId; readonly name: string; readonly input: ValueMap };

/** The data of a `ClientTurn` (call-types.ts) as plain values. */
interface PlainTurn {
  readonly client: string;
  readonly call: string;
  readonly number: number;
  readonly now: Micros;
  readonly nodes: readonly NodeId[];
  readonly last: Value;
  readonly memory: Value;
}

type Generated = { readonly call: PlainCall | null; readonly memory: Value };

const aCall: Expected = {
  words: '{ name, input }, with or without `node`, or null when the client is done',
  accepts: (answer) => answer === null || (isObject(answer) && typeof answer['name'] === 'string'),
};

export class Generator {
  readonly #title: string;
  readonly #generate: (turn: object) => unknown;
  readonly #nodes: ReadonlySet<NodeId>;
  readonly #isPure: boolean;

  /** `path` is that of the workload in its scenario. Throws `SectionRefused`. */
  constructor(file: string, path: readonly string[], { modules, nodes, pure = false }: CallOptions) {
    const { exports } = modules.get(file) ?? withoutModules(file);
    const generate = exports['generate'] ?? exports['default'];
    if (typeof generate !== 'function') {
      const form = 'export const generate = (turn) => ({ name, input })';
      throw new SectionRefused(`${file} exports no generator: write \`${form}\``, [...path, 'generator']);
    }
    installTripwires();
    this.#title = `the generator ${file}`;
    this.#generate = (turn) => generate(turn);
    this.#nodes = new Set(nodes);
    this.#isPure = pure;
  }

  /** `draws` starts the call's random numbers from their beginning. */
  next(turn: PlainTurn, draws: () => () => number, world: Pick<CallWorld, 'roleOf'>): Generated {
    const generated = this.#ask(turn, draws(), world);
    if (this.#isPure && !equalBytes(encode(generated), encode(this.#ask(turn, draws(), world)))) {
      this.#refuse(`gave two different answers for the call ${turn.call}: keep its state in \`memory\``);
    }
    return generated;
  }

  #ask(turn: PlainTurn, random: () => number, world: Pick<CallWorld, 'roleOf'>): Generated {
    const pick = <Item>(items: readonly Item[]): Item =>
      items.length > 0 ? pickOf(items, random) : this.#refuse('called `pick` with an empty list');
    const memory = fromPlain(copyOf(turn.memory));
    const last = fromPlain(copyOf(turn.last)) ?? undefined;
    const given = Object.freeze({ ...turn, nodes: [...turn.nodes], last, memory, random, pick });
    const subject = { node: this.#title, role: 'workload', event: `the call ${turn.call}` };
    const answer = runWithTripwires(subject, () => callUser(this.#title, () => this.#generate(given), aCall));
    if (!isObject(answer)) return { call: null, memory: {} };
    const { name, input = {}, node = pick(this.#nodesWith(String(name), turn.nodes, world)), ...others } = answer;
    const [other] = Object.keys(others);
    if (other !== undefined) this.#refuse(`returned the key ${describeValue(other)}: a call has name, input and node`);
    if (typeof node !== 'string' || !this.#nodes.has(node)) {
      this.#refuse(`returned the node ${describeValue(node)}, which the scenario does not have`);
    }
    const plain = this.#plain(input, 'input');
    if (!isRecord(plain)) this.#refuse(`returned ${describeValue(input)} as the input: it must be an object`);
    return { call: { node, name: String(name), input: plain }, memory: this.#plain(memory, 'memory') };
  }

  #nodesWith(name: string, nodes: readonly NodeId[], world: Pick<CallWorld, 'roleOf'>): readonly NodeId[] {
    const able = nodes.filter((node) => operationOf(world.roleOf(node), name) !== undefined);
    if (able.length > 0) return able;
    const known = new Set(nodes.flatMap((node) => Object.keys(operationsOf(world.roleOf(node)))));
    return this.#refuse(`returned the operation ${describeValue(name)}, but its nodes have ${[...known].join(', ')}`);
  }

  #plain(value: unknown, field: string): Value {
    const plain = callUser(this.#title, () => toPlain(value));
    const mistake = unencodableIn(plain, field);
    if (mistake !== undefined) this.#refuse(`gave a value that cannot be stored: ${mistake}`);
    return copyOf(plain);
  }

  #refuse(mistake: string): never {
    throw new UserMistake(`${this.#title} ${mistake}`);
  }
}
