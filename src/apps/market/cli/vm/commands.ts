/** Declares `orrery vm`. The implementations are imported when they are needed. */
import type { Command } from 'commander';
import { examples } from '../../../../terminal/examples.ts';
import type { Surroundings } from '../../../../terminal/surroundings.ts';
import type { Verbs } from '../../../../terminal/verbs.ts';
import type { RunFlags } from './run.ts';

const appendValue = (value: string, values: readonly string[] = []): string[] => [...values, value];

function addVm(program: Command, { terminal }: Surroundings, end: (exitCode: number) => void, inFull: boolean): void {
  const running = ['run a program on one input', 'orrery vm run examples/contracts/factorial.asm --input 10'] as const;
  const assembling = [
    'write its bytecode',
    'orrery vm assemble examples/contracts/factorial.asm --out factorial.ovm',
  ] as const;
  const vm = program
    .command('vm')
    .description('run, assemble and disassemble the contracts of training jobs')
    .helpCommand(false)
    .addHelpText('after', examples(running, assembling));
  if (!inFull) return;
  vm.command('run <file>')
    .description('run source or bytecode, or continue from a checkpoint')
    .option(
      '--input <tensor>',
      'such as 7, i8:[[1,2],[3,4]] or @FILE; may be repeated, and the last is the top of the stack',
      appendValue,
    )
    .option('--gas <n>', 'the gas limit, including the gas used before a checkpoint', '1_000_000_000')
    .option('--trace', 'print each instruction, its gas and the top of the stack to standard error')
    .option('--checkpoint <file>', "write the run's last checkpoint to this file")
    .option('--out <file>', 'write the outputs to this file as bytes')
    .option('--json', 'print the result as JSON')
    .addHelpText(
      'after',
      examples(running, ['continue a run that had too little gas', 'orrery vm run fit.ovc --gas 5_000_000']),
    )
    .action(async (file: string, flags: RunFlags) => end((await import('./run.ts')).run(file, flags, terminal)));
  vm.command('assemble <file>')
    .description('check source text, and write its bytecode')
    .option('--out <file>', 'the file for the bytecode (default: the name of the source with the ending .ovm)')
    .option('--json', 'print the result as JSON')
    .addHelpText('after', examples(assembling, ['print size and digest as JSON', 'orrery vm assemble step.asm --json']))
    .action(async (file: string, flags: { out?: string; json?: boolean }) => {
      end((await import('./translating.ts')).assembleFile(file, flags, terminal));
    });
  vm.command('disassemble <file>')
    .description('print bytecode, or the code of a checkpoint, as source text')
    .addHelpText(
      'after',
      examples(
        ['read a contract', 'orrery vm disassemble factorial.ovm'],
        ['read the code of a checkpoint', 'orrery vm disassemble fit.ovc'],
      ),
    )
    .action(async (file: string) => end((await import('./translating.ts')).disassembleFile(file, terminal)));
}

export const verbs: Verbs = { vm: addVm };
