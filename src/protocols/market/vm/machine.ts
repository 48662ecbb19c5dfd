/**
 * Runs programs. Code, inputs and gas limit decide the outcome, bit for bit; no bytes and no tensors make a run throw.
 */
import { assert } from '../../../kernel/assert.ts';
import { equalBytes } from '../../../kernel/encoding/bytes.ts';
import { decodeProgram, type Instruction, type Program } from './bytecode.ts';
import type { Checkpoint } from './checkpoint-file.ts';
import { instructionKinds, prices, type Mnemonic } from './instructions.ts';
import { codeBytesMax, stackMax, stepsMax, type Trap } from './limits.ts';
import { tensorOperations, type Operation, type ProductHook } from './operations.ts';
import { shapeOf, State, trap, Trapped } from './state.ts';
import { isTensor, type Tensor } from './tensors.ts';

/** `at` is the index of the instruction that trapped, and `steps` counts the instructions that were completed. */
export type Outcome =
  | { readonly kind: 'halted'; readonly outputs: Tensor[]; readonly gas: number; readonly steps: number }
  | {
      readonly kind: 'trapped';
      readonly trap: Trap;
      readonly at: number;
      readonly gas: number;
      readonly steps: number;
    };

/** An instruction that was completed, and the machine after it. */
export interface ExecutedInstruction {
  readonly at: number;
  readonly instruction: Instruction;
  readonly gas: number;
  readonly depth: number;
  /** The top of the stack. Its values are a view that is valid only during the hook. */
  readonly top: { readonly shape: readonly number[]; readonly type: number; readonly values: Int32Array } | undefined;
}

/** Hooks change neither gas nor traps. They must not start another run. */
export interface Hooks {
  readonly product?: ProductHook | undefined;
  readonly checkpoint?: ((checkpoint: Checkpoint) => void) | undefined;
  readonly step?: ((step: ExecutedInstruction) => void) | undefined;
}

/** The instructions that choose the next one are in `run`. */
const operations: Record<Exclude<Mnemonic, 'halt' | 'jump' | 'jumpif' | 'jumpunless' | 'checkpoint'>, Operation> = {
  ...tensorOperations,
  fail: () => trap('failed'),
  pop: (state) => void state.pop(),
  dup: (state) => state.push(state.peek(0)),
  over: (state) => state.push(state.peek(1)),
  swap(state) {
    const { stack } = state;
    const under = state.peek(1);
    stack[stack.length - 2] = state.peek(0);
    stack[stack.length - 1] = under;
  },
  load: (state, { operand }) => state.push(state.locals[operand] ?? trap('unsetLocal')),
  store: (state, { operand }) => state.store(operand),
};

const operationsByOpcode: (Operation | undefined)[] = Array.from({ length: 256 }, (_, opcode) => {
  const kind = instructionKinds.find((one) => one.opcode === opcode);
  return kind && (operations as Partial<Record<Mnemonic, Operation>>)[kind.name];
});

/**
 * The latest programs. They are found by their bytes, because a caller may reuse an array or bring the same code in a
 * new one.
 */
const decoded: { readonly code: Uint8Array; readonly program: Program }[] = [];
const decodedMax = 8;

function programOf(code: Uint8Array): Program {
  for (const known of decoded) if (equalBytes(known.code, code)) return known.program;
  const program = decodeProgram(code);
  if ('trap' in program) return trap(program.trap);
  if (decoded.unshift({ code: new Uint8Array(code), program }) > decodedMax) decoded.pop();
  return program;
}

function checkpointOf(state: State, code: Uint8Array): Checkpoint {
  const locals = state.locals.flatMap((slot, local) =>
    slot === undefined ? [] : [{ local, tensor: state.copyOut(slot) }],
  );
  return {
    code,
    at: state.at + 1,
    steps: state.steps + 1,
    gas: state.gas,
    locals,
    stack: state.stack.map((slot) => state.copyOut(slot)),
  };
}

function stepOf(state: State, instruction: Instruction): ExecutedInstruction {
  const slot = state.stack.at(-1);
  const top = slot && { shape: shapeOf(slot), type: slot.type, values: state.valuesOf(slot) };
  return { at: state.at, instruction, gas: state.gas, depth: state.stack.length, top };
}

function run(state: State, code: Uint8Array, program: Program, hooks: Hooks): Outcome {
  while (state.at < program.length) {
    const instruction = program[state.at]!;
    const { name, opcode } = instruction.kind;
    if (state.steps === stepsMax) trap('tooManySteps');
    state.charge(prices.instruction);
    let next = state.at + 1;
    const operation = operationsByOpcode[opcode];
    if (operation !== undefined) operation(state, instruction, hooks.product);
    else if (name === 'halt') next = program.length;
    else if (name === 'checkpoint') {
      state.charge(prices.checkpoint);
      state.chargeCopies(state.stack.length + state.localsSet, state.held + code.length);
      hooks.checkpoint?.(checkpointOf(state, code));
    } else if (name === 'jump' || (state.integerOf(state.pop()) !== 0) === (name === 'jumpif')) {
      next = instruction.operand;
    }
    hooks.step?.(stepOf(state, instruction));
    state.steps++;
    state.at = next;
  }
  state.chargeCopies(
    state.stack.length,
    state.stack.reduce((elements, { size }) => elements + size, 0),
  );
  return {
    kind: 'halted',
    outputs: state.stack.map((slot) => state.copyOut(slot)),
    gas: state.gas,
    steps: state.steps,
  };
}

let running = false;

function outcomeOf(gasLimit: number, body: (state: State) => Outcome): Outcome {
  assert(!running, 'a hook starts no other run: all runs of a thread share one memory');
  const state = new State(gasLimit > 0 ? Math.min(Math.floor(gasLimit), Number.MAX_SAFE_INTEGER) : 0);
  running = true;
  try {
    return body(state);
  } catch (error) {
    if (!(error instanceof Trapped)) throw error;
    return { kind: 'trapped', trap: error.trap, at: state.at, gas: state.gas, steps: state.steps };
  } finally {
    running = false;
  }
}

const noHooks: Hooks = {};

/** The inputs are the first stack, with the last on top. The outputs are the last stack. */
export function execute(
  code: Uint8Array,
  inputs: readonly Tensor[],
  gasLimit: number,
  hooks: Hooks = noHooks,
): Outcome {
  return outcomeOf(gasLimit, (state) => {
    if (code.length > codeBytesMax) trap('codeTooLarge');
    state.charge(prices.codeByte * code.length);
    const program = programOf(code);
    if (inputs.length > stackMax) trap('stackOverflow');
    for (const input of inputs) {
      if (!isTensor(input)) trap('badInput');
      state.chargeCopies(1, input.values.length);
      state.copyIn(input);
    }
    return run(state, code, program, hooks);
  });
}

/**
 * Continues from a checkpoint of a hook or of `decodeCheckpoint`. The limit includes the gas used before, and so does
 * the outcome.
 */
export function resume(
  { code, at, steps, gas, locals, stack }: Checkpoint,
  gasLimit: number,
  hooks: Hooks = noHooks,
): Outcome {
  return outcomeOf(gasLimit, (state) => {
    state.at = at;
    state.steps = steps;
    state.charge(gas);
    for (const { local, tensor } of locals) {
      state.copyIn(tensor);
      state.store(local);
    }
    for (const tensor of stack) state.copyIn(tensor);
    return run(state, code, programOf(code), hooks);
  });
}
