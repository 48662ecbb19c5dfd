/**
 * Random programs, and their comparison with the slow interpreter. Most pieces bring operands that fit, so that runs
 * get far.
 */
import { isDeepStrictEqual } from 'node:util';
import * as fc from 'fast-check';
import { expect } from 'vitest';
import { seedKey } from '../../../../src/kernel/draws.ts';
import { streamOf } from '../../../../src/ml/streams.ts';
import { assembled } from '../../../../src/protocols/market/vm/assembler.ts';
import { wordsOf } from '../../../../src/protocols/market/vm/bytecode.ts';
import { instructionKinds, type InstructionKind } from '../../../../src/protocols/market/vm/instructions.ts';
import { execute } from '../../../../src/protocols/market/vm/machine.ts';
import { elementTypes, typeOf, type Tensor } from '../../../../src/protocols/market/vm/tensors.ts';
import { interpret, type Ending, type Plain } from './reference.ts';

export interface Case {
  readonly code: Uint8Array;
  readonly inputs: readonly Tensor[];
  readonly gas: number;
}

const plain = ({ shape, values }: Tensor): Plain => ({
  type: elementTypes[typeOf(values)]!.name,
  shape,
  values: Array.from(values, BigInt),
});

export function expectAgreement({ code, inputs, gas }: Case, completed?: Set<string>): Ending {
  const outcome = execute(code, inputs, gas);
  const fast = outcome.kind === 'halted' ? { ...outcome, outputs: outcome.outputs.map(plain) } : outcome;
  const slow = interpret(code, inputs.map(plain), gas, completed);
  // The comparison of `expect` is slow, and only needed for its message.
  if (!isDeepStrictEqual(fast, slow)) expect(fast).toEqual(slow);
  return slow;
}

const edges = [
  0,
  1,
  -1,
  2,
  31,
  32,
  127,
  128,
  -128,
  -129,
  255,
  256,
  32_767,
  32_768,
  -32_768,
  46_341,
  2 ** 24 + 1,
  2 ** 31 - 1,
  -(2 ** 31),
];

export class Programs {
  readonly #stream: () => number;
  readonly #sideMax: number;

  constructor(seed: number, sideMax = 10) {
    this.#stream = streamOf(seedKey(seed, 0));
    this.#sideMax = sideMax;
  }

  below(bound: number): number {
    return Math.floor(this.#stream() * bound);
  }

  pick<Item>(items: readonly Item[]): Item {
    return items[this.below(items.length)]!;
  }

  /** Draws integers of one kind for a whole tensor; otherwise nearly every tensor would hold a value that traps. */
  #integers(): () => number {
    const reach = 2 ** this.below(32);
    return this.pick([
      () => this.below(7) - 3,
      () => 1 + this.below(31),
      () => this.below(255) - 127,
      () => this.below(2 * reach) - reach,
      () => this.pick(edges),
      () => this.pick([-1, 1]) * (2 ** this.below(31) - this.below(2)) + 0,
    ]);
  }

  #side(): number {
    return 1 + this.below(this.pick([2, 5, this.#sideMax]));
  }

  #shape(rank = this.pick([0, 1, 2, 2])): number[] {
    return Array.from({ length: rank }, () => this.#side());
  }

  #literal(shape: readonly number[], draw = this.#integers()): string[] {
    if (shape.length === 0) return [`push ${draw()}`];
    const table = `table ${Array.from({ length: shape.reduce((a, b) => a * b) }, draw).join(' ')}`;
    return shape.length === 1 ? [table] : [table, ...shape.map((side) => `push ${side}`), 'reshape 2'];
  }

  #operands({ name, opcode }: InstructionKind, word: string): string[] {
    const shape = this.#shape(['transpose', 'sum', 'largest', 'argmax', 'dim'].includes(name) ? 2 : undefined);
    const pushed = (...integers: number[]): string[] => integers.map((integer) => `push ${integer}`);
    if (opcode >= 0x20 && opcode < 0x40) {
      const narrowed = (): number[] =>
        shape.slice(this.pick([0, 0, 0, 1, 2])).map((side) => this.pick([side, side, 1]));
      const shifts = ['shl', 'shr', 'rescale'].includes(name) && this.below(8) > 0 ? this.pick([4, 32]) : undefined;
      return [
        ...this.#literal(narrowed()),
        ...this.#literal(narrowed(), shifts === undefined ? undefined : () => this.below(shifts)),
      ];
    }
    if (name === 'matmul') {
      const [rows, inner, columns] = [this.#side(), this.#side(), this.#side()];
      const [a, b] = [
        word[0] === 't' ? [inner, rows] : [rows, inner],
        word[1] === 't' ? [columns, inner] : [inner, columns],
      ];
      const factors = (): (() => number) =>
        this.pick([this.#integers(), () => this.below(65_535) - 32_767, () => this.below(255) - 127]);
      return [...this.#literal(a, factors()), ...this.#literal(b, factors())];
    }
    const size = shape.reduce((a, b) => a * b, 1);
    if (name === 'gather') {
      return [...this.#literal(shape), ...this.#literal(this.#shape(), () => this.below(size + 0.1))];
    }
    if (name === 'slice') {
      return [...this.#literal(shape), ...pushed(this.pick([0, 0, 1, -1]), this.below((shape[0] ?? 1) + 1))];
    }
    if (name === 'reshape') {
      return [...this.#literal(shape), ...pushed(...[[], [size], [shape[1] ?? 1, shape[0] ?? 1]][Number(word)]!)];
    }
    if (name === 'fill') return pushed(this.#integers()(), ...this.#shape(Number(word)));
    if (name === 'iota' || name.startsWith('jump')) return pushed(this.below(name === 'iota' ? 20 : 2));
    return [...(name === 'swap' || name === 'over' ? this.#literal([]) : []), ...this.#literal(shape)];
  }

  #piece(kind: InstructionKind, labels: number): string[] {
    const words = {
      integer: [String(this.#integers()())],
      integers: ['3 -4'],
      local: ['0', '255'],
      target: [`l${this.below(labels)}`],
    };
    const word =
      kind.operand === 'none' ? '' : this.pick(wordsOf(kind.operand) ?? words[kind.operand as keyof typeof words]);
    const stored = kind.name === 'load' && this.below(2) === 0 ? [`store ${word}`] : [];
    return [...(this.below(7) === 0 ? [] : [...this.#operands(kind, word), ...stored]), `${kind.name} ${word}`];
  }

  source(): string {
    const length = 1 + this.below(5);
    const pieces = Array.from({ length }, (_, index) => [
      `l${index}:`,
      ...this.#piece(this.pick(instructionKinds), length + 1),
    ]);
    return [...pieces.flat(), `l${length}:`].join('\n');
  }

  tensor(): Tensor {
    const shape = this.#shape();
    const values = new (this.pick(elementTypes).array)(shape.reduce((a, b) => a * b, 1));
    values.set(Array.from(values, this.#integers()));
    return { shape, values };
  }

  /** Changes, drops or adds a byte, or cuts the end off. */
  damaged(bytes: Uint8Array): Uint8Array {
    const list = [...bytes];
    const at = this.below(this.pick([Math.min(12, list.length), list.length]));
    list.splice(
      at,
      this.pick([0, 1, 1, list.length]),
      ...this.pick([[], [this.below(4)], [this.below(0x70)], [this.below(256)]]),
    );
    return Uint8Array.from(list);
  }

  /** One case in eight has damaged code, and one in eight may have too little gas. */
  case(): Case {
    const code = assembled(this.source());
    const inputs = Array.from({ length: this.below(4) }, () => this.tensor());
    const gas = 32 * code.length + (this.below(8) === 0 ? this.below(2_000) : 30_000);
    return { code: this.below(8) === 0 ? this.damaged(code) : code, inputs, gas };
  }

  /** A case with a beginning that leads to one of the limits, which chance alone does not reach. */
  nearLimit(index: number): Case {
    const [start, inputs] = [
      [`push 1\npush ${1025 + this.below(9)}\npush 1024\nfill 2`, []],
      [
        `push 1\npush ${200 + this.below(100)}\npush 256\nfill 2\nagain: dup\n${this.pick(['', 'dup\nstore 9'])}\njump again`,
        [],
      ],
      [`again: ${this.pick(['push 1', 'table 1 2', 'dup'])}\njump again`, [this.tensor()]],
      ['halt', Array.from({ length: 257 }, () => this.tensor())],
      ['halt', [{ shape: this.pick([[0], [1, 1, 2], [3], [0.5, 4], [-1, -2]]), values: new Int8Array(2) }]],
    ][index % 5] as [string, Tensor[]];
    return { code: assembled(`${start}\n${this.source()}`), inputs, gas: 1e7 };
  }
}

/** Calls `check` with generators of random seeds; a failure prints its seed. */
export async function forPrograms(runs: number, check: (programs: Programs) => void, sideMax?: number): Promise<void> {
  const seeds = fc.noShrink(fc.noBias(fc.nat()));
  await fc.assert(
    fc.property(seeds, (seed) => check(new Programs(seed, sideMax))),
    { numRuns: runs },
  );
}
