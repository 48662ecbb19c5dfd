/**
 * Carries out the steps of the fault `intrude`. It reads a vault only for a leaked key, and to judge whether it has
 * learned a secret.
 */
import { keyBytes } from '../crypto/primitives.ts';
import { RecipeFailed, evaluateRecipe, parseRecipe, type RecipeScope } from '../crypto/recipes.ts';
import type { Value, ValueMap } from '../kernel/codec.ts';
import type { Message } from '../kernel/contract.ts';
import { equalBytes, fromHex, toHex } from '../kernel/encoding/bytes.ts';
import type { NodeId } from '../kernel/ids.ts';
import type { Micros } from '../kernel/time.ts';
import type { Attacker, AttackerWorld } from './attacker.ts';

type Route = { readonly from: NodeId; readonly to: NodeId };
type Hearing = Route & { readonly hear: string; readonly as: string };
/** A key of `with` may be a path, such as `identity.key`. */
type Sending = Route & {
  readonly send: string;
  readonly with: Readonly<Record<string, string | { readonly value: Value }>>;
};

export type IntruderStep =
  | Hearing
  | Sending
  | (Route & { readonly pass: string })
  | { readonly let: string; readonly be: string }
  | { readonly leak: NodeId }
  | { readonly learn: string };

type Progress = {
  next: number;
  /** Whether the next step waits for its frame. */
  isWaiting: boolean;
  named: Record<string, Value>;
  /** In hexadecimal, by node. */
  publicKeys: Record<NodeId, string>;
};

/** After each delivery, so that the receiver has finished before the next step. */
const pauseUs: Micros = 100_000;

const bytesIn = (value: Value): readonly Uint8Array[] =>
  value instanceof Uint8Array
    ? [value]
    : typeof value === 'object' && value !== null
      ? Object.values(value).flatMap(bytesIn)
      : [];

function withField(map: ValueMap, [key, ...rest]: readonly string[], value: Value): ValueMap {
  return { ...map, [key!]: rest.length === 0 ? value : withField((map[key!] ?? {}) as ValueMap, rest, value) };
}

export class ScriptedIntruder implements Attacker {
  readonly #steps: readonly IntruderStep[];
  readonly #world: AttackerWorld;
  readonly #scope: RecipeScope;
  #progress: Progress = { next: 0, isWaiting: false, named: {}, publicKeys: {} };

  constructor(steps: readonly IntruderStep[], world: AttackerWorld) {
    this.#steps = steps;
    this.#world = world;
    const { primitives } = world;
    this.#scope = {
      primitives,
      named: (name) => this.#progress.named[name],
      publicKeyOf: (node) =>
        node in this.#progress.publicKeys ? fromHex(this.#progress.publicKeys[node]!) : undefined,
      secretKeyOf: (node) =>
        bytesIn(world.entriesOf(node)).find(
          (secret) =>
            secret.length === keyBytes &&
            [primitives.publicKey(secret), primitives.verifyingKey(secret)].some(
              (key) => toHex(key) === this.#progress.publicKeys[node],
            ),
        ),
    };
  }

  /** Leaks at the head of the script precede everything that nodes claim. */
  begin(): void {
    for (const step of this.#steps) {
      if (!('leak' in step)) break;
      this.#take(step);
      this.#progress.next += 1;
    }
    this.#world.wakeAfter(pauseUs);
  }

  observed(node: NodeId, kind: string, { key }: ValueMap): void {
    if (kind === 'key-owned' && typeof key === 'string') this.#progress.publicKeys[node] = key;
  }

  /** Keeps only the frames that the script asks for. */
  heard({ from, to, message }: Route & { readonly message: Message }): boolean {
    const progress = this.#progress;
    const hearing = this.#steps.find(
      (step): step is Hearing =>
        'hear' in step &&
        step.hear === message.kind &&
        step.from === from &&
        step.to === to &&
        !Object.hasOwn(progress.named, step.as),
    );
    if (hearing === undefined) return true;
    progress.named[hearing.as] = message;
    if (progress.isWaiting) this.#world.wakeAfter(pauseUs);
    progress.isWaiting = false;
    return true;
  }

  wake(): void {
    const progress = this.#progress;
    for (let step = this.#steps[progress.next]; step !== undefined; step = this.#steps[progress.next]) {
      progress.isWaiting = 'hear' in step && !Object.hasOwn(progress.named, step.as);
      if (progress.isWaiting) return;
      progress.next += 1;
      try {
        this.#take(step);
      } catch (error) {
        if (!(error instanceof RecipeFailed)) throw error;
        this.#world.observe('', 'world-intruder-failed', { step: progress.next, reason: error.message });
        return;
      }
      if ('send' in step || 'pass' in step) {
        this.#world.wakeAfter(pauseUs);
        return;
      }
    }
    this.#world.observe('', 'world-intruder-finished', {});
  }

  #take(step: IntruderStep): void {
    const { named } = this.#progress;
    if ('hear' in step) this.#world.hit('intrude', step.from);
    if ('let' in step) named[step.let] = this.#evaluate(step.be);
    if ('leak' in step) this.#world.observe(step.leak, 'world-key-leaked', { node: step.leak });
    if ('learn' in step) this.#learn(this.#evaluate(step.learn));
    if ('pass' in step) this.#deliver(step, named[step.pass] as Message);
    if ('send' in step) this.#deliver(step, this.#compose(step));
  }

  #evaluate(recipe: string): Value {
    return evaluateRecipe(parseRecipe(recipe), this.#scope);
  }

  #compose(step: Sending): Message {
    const fields = Object.entries(step.with).reduce<ValueMap>(
      (map, [path, field]) =>
        withField(map, path.split('.'), typeof field === 'string' ? this.#evaluate(field) : field.value),
      {},
    );
    return { ...fields, kind: step.send };
  }

  #deliver({ from, to }: Route, message: Message): void {
    this.#world.hit('intrude', to);
    this.#world.inject(from, to, message);
  }

  #learn(value: Value): void {
    for (const node of this.#world.nodes) {
      const matching = this.#world
        .markedBy(node)
        .filter(({ bytes }) => value instanceof Uint8Array && equalBytes(bytes, value));
      for (const { name } of matching) this.#world.observe(node, 'world-intruder-learned', { node, secret: name });
    }
  }

  save(): Value {
    return structuredClone(this.#progress);
  }

  load(saved: Value): void {
    this.#progress = structuredClone(saved) as Progress;
  }
}
