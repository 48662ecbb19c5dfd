/** `orrery vm run`. */
import { runInNewContext } from 'node:vm';
import { printable } from '../../../../kernel/text/plain-words.ts';
import { encodeCheckpoint, type Checkpoint } from '../../../../protocols/market/vm/checkpoint-file.ts';
import { instructionText } from '../../../../protocols/market/vm/disassembler.ts';
import { trapMeanings } from '../../../../protocols/market/vm/limits.ts';
import {
  execute,
  resume,
  type Hooks,
  type Outcome,
  type ExecutedInstruction,
} from '../../../../protocols/market/vm/machine.ts';
import { encodeTensors } from '../../../../protocols/market/vm/tensor-bytes.ts';
import { elementTypes, typeOf } from '../../../../protocols/market/vm/tensors.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import { exitCodes } from '../../../../terminal/exit-codes.ts';
import type { Terminal } from '../../../../terminal/terminal.ts';
import { checkReplaceable, digestOf, loadProgram, replaceFile, type Loaded } from './files.ts';
import { inputsIn, nestedValues, tensorText } from './tensor-words.ts';

export interface RunFlags {
  readonly input?: readonly string[];
  readonly gas: string;
  readonly trace?: boolean;
  readonly checkpoint?: string;
  readonly out?: string;
  readonly json?: boolean;
}

const printedValuesMax = 256;
const tracedValuesMax = 12;

function gasIn(text: string): number {
  const gas = /^\d(?:_?\d){0,15}$/u.test(text) ? Number(text.replaceAll('_', '')) : Number.NaN;
  if (Number.isSafeInteger(gas)) return gas;
  throw new CommandRefused(
    `--gas is "${printable(text.slice(0, 40))}": write a whole number below 2^53, such as 1_000_000`,
  );
}

const shortText = (instruction: ExecutedInstruction['instruction']): string =>
  instructionText({ ...instruction, integers: instruction.integers.slice(0, 2) }) +
  (instruction.integers.length > 2 ? ' …' : '');

function traceLine({ at, instruction, gas, depth, top }: ExecutedInstruction, { places }: Loaded): string {
  const line = places === undefined ? '' : ` line ${places[at]!.line}`.padEnd(10);
  const topText = top === undefined ? '' : ` top=${tensorText(top, tracedValuesMax, top.type)}`;
  return `${String(at).padStart(5)}${line} ${shortText(instruction).padEnd(18)} gas=${gas} depth=${depth}${topText}`;
}

/** A run never returns to the event loop, so only the engine itself can notice Ctrl-C. Undefined if it did. */
function unlessInterrupted(work: () => Outcome): Outcome | undefined {
  try {
    return runInNewContext('work()', { work }, { breakOnSigint: true }) as Outcome;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ERR_SCRIPT_EXECUTION_INTERRUPTED') return undefined;
    throw error;
  }
}

function trapLine(
  { trap, at, steps }: Outcome & { kind: 'trapped' },
  file: string,
  { program, places }: Loaded,
): string {
  const instruction = program[at];
  // The code and the inputs are paid for before the first instruction, and the outputs after the last.
  const isBefore = steps === 0 && (trap === 'outOfGas' || trap === 'stackOverflow');
  if (instruction === undefined || isBefore) {
    return `${file}: at the ${isBefore ? 'start' : 'end'} of the run: ${trapMeanings[trap]}`;
  }
  const place = places === undefined ? '' : `:${places[at]!.line}:${places[at]!.column}`;
  const advice =
    trap === 'outOfGas' ? '; raise --gas' : trap === 'stackUnderflow' ? '; --input gives the first values' : '';
  return `${file}${place}: instruction ${at}, ${shortText(instruction)}: ${trapMeanings[trap]}${advice}`;
}

function report(outcome: Outcome, facts: Readonly<Record<string, string>>, asJson: boolean, terminal: Terminal): void {
  const { kind, gas, steps } = outcome;
  const fields = {
    vm: kind,
    ...(outcome.kind === 'trapped' ? { trap: outcome.trap, at: outcome.at } : {}),
    gas,
    steps,
    ...facts,
  };
  const tensors = outcome.kind === 'halted' ? outcome.outputs : [];
  if (asJson) {
    const outputs = tensors.map((one) => ({
      type: elementTypes[typeOf(one.values)]!.name,
      shape: one.shape,
      values: nestedValues(one),
    }));
    terminal.result(JSON.stringify({ ...fields, outputs }));
    return;
  }
  for (const tensor of tensors) terminal.result(tensorText(tensor, printedValuesMax));
  terminal.result(
    Object.entries(fields)
      .map(([key, value]) => `${key}=${value}`)
      .join(' '),
  );
}

export function run(file: string, flags: RunFlags, terminal: Terminal): number {
  const gas = gasIn(flags.gas);
  const loaded = loadProgram(file);
  const inputs = (flags.input ?? []).flatMap(inputsIn);
  if (loaded.checkpoint !== undefined && flags.input !== undefined) {
    throw new CommandRefused(`${file} is a checkpoint, which has its own stack: leave out --input`);
  }
  if (flags.out !== undefined) checkReplaceable('tensors', flags.out);
  if (flags.checkpoint !== undefined) checkReplaceable('checkpoint', flags.checkpoint);
  let last = loaded.checkpoint;
  const hooks: Hooks = {
    checkpoint: flags.checkpoint === undefined ? undefined : (checkpoint: Checkpoint) => void (last = checkpoint),
    step: flags.trace === true ? (step) => terminal.words(traceLine(step, loaded)) : undefined,
  };
  const { code, checkpoint } = loaded;
  const outcome = unlessInterrupted(() =>
    checkpoint === undefined ? execute(code, inputs, gas, hooks) : resume(checkpoint, gas, hooks),
  );
  if (outcome?.kind === 'trapped') terminal.words(trapLine(outcome, file, loaded));
  if (flags.checkpoint !== undefined && last === undefined) {
    terminal.words('The run reached no checkpoint, so none is written.');
  }
  if (flags.checkpoint !== undefined && last !== undefined) {
    replaceFile('checkpoint', flags.checkpoint, encodeCheckpoint(last));
    terminal.words(
      `${flags.checkpoint} has the machine after ${last.steps} steps and ${last.gas} gas; \`orrery vm run\` continues it.`,
    );
  }
  if (outcome === undefined) return exitCodes.interrupted;
  const bytes = outcome.kind === 'halted' ? encodeTensors(outcome.outputs) : undefined;
  if (bytes !== undefined && flags.out !== undefined) replaceFile('tensors', flags.out, bytes);
  report(
    outcome,
    { code: digestOf(code), ...(bytes === undefined ? {} : { result: digestOf(bytes) }) },
    flags.json === true,
    terminal,
  );
  if (outcome.kind === 'halted') return exitCodes.pass;
  return outcome.trap === 'outOfGas' || outcome.trap === 'tooManySteps' ? exitCodes.bounded : exitCodes.fail;
}
