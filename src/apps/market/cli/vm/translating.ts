/** `orrery vm assemble` and `orrery vm disassemble`. */
import { extname } from 'node:path';
import { printableJson } from '../../../../kernel/text/plain-words.ts';
import { shellWord } from '../../../../platform/user-shell.ts';
import { bytecodeVersion } from '../../../../protocols/market/vm/bytecode.ts';
import { disassemble } from '../../../../protocols/market/vm/disassembler.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import { exitCodes } from '../../../../terminal/exit-codes.ts';
import type { Terminal } from '../../../../terminal/terminal.ts';
import { digestOf, loadProgram, replaceFile } from './files.ts';

export function assembleFile(
  file: string,
  flags: { readonly out?: string; readonly json?: boolean },
  terminal: Terminal,
): number {
  const { code, program, places } = loadProgram(file);
  if (places === undefined) {
    throw new CommandRefused(`${file} is no source text: \`orrery vm disassemble ${shellWord(file)}\` prints that`);
  }
  const out = flags.out ?? `${file.slice(0, file.length - extname(file).length)}.ovm`;
  replaceFile('bytecode', out, code);
  const fields = {
    file: out,
    version: bytecodeVersion,
    instructions: program.length,
    bytes: code.length,
    code: digestOf(code),
  };
  const pairs = Object.entries(fields).map(([key, value]) => `${key}=${shellWord(String(value))}`);
  terminal.result(flags.json === true ? printableJson(fields) : pairs.join(' '));
  return exitCodes.pass;
}

export function disassembleFile(file: string, terminal: Terminal): number {
  const { code, program, checkpoint } = loadProgram(file);
  terminal.result(`; version ${bytecodeVersion}, code ${digestOf(code)}`);
  if (checkpoint !== undefined) terminal.result(`; the checkpoint continues at instruction ${checkpoint.at}`);
  for (const line of disassemble(program).trimEnd().split('\n')) terminal.result(line);
  return exitCodes.pass;
}
