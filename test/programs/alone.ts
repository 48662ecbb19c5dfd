/**
 * Simulates programs one by one, each alone on its machine, and prints what they printed as JSON. It loads little of
 * Orrery, so any Node runs it quickly: node test/programs/alone.ts FILE…
 */
import { resolve } from 'node:path';
import type { InputEvent } from '../../src/kernel/contract.ts';
import { cachedTicket } from '../../src/kernel/storage/saves.ts';
import { loadProgram } from '../../src/programs/load.ts';
import { ProgramNode } from '../../src/programs/program-node.ts';
import { exitKind, logKind } from '../../src/programs/protocol.ts';

const identity = { self: 'alone-00', incarnation: 0, known: { alone: ['alone-00'] } } as const;
const saveUs = 1_000;
const runUsMax = 3_600_000_000;

/** The lines of standard output, and then those of a crash. */
export async function printedAlone(file: string, dice = 1): Promise<string[]> {
  const loaded = await loadProgram('alone', resolve(file), {});
  if (typeof loaded === 'string') return [loaded];
  const node = new ProgramNode(loaded.program, identity, 'wake');
  const lines: string[] = [];
  let due = [{ at: 0, event: { type: 'restored', records: {}, damaged: [] } as InputEvent }];
  try {
    for (let next = due.shift(); next !== undefined && next.at < runUsMax; next = due.shift()) {
      const { at, event } = next;
      for (const command of node.step({ ...event, at, mono: at, dice })) {
        if (command.type === 'arm') {
          due = due.filter((one) => one.event.type !== command.event);
          due.push({ at: at + command.delayUs, event: { type: command.event } });
        } else if (command.type === 'save' && command.ticket !== cachedTicket) {
          due.push({ at: at + saveUs, event: { type: 'saved', key: command.key, ticket: command.ticket } });
        } else if (command.type === 'record') {
          if (command.kind === exitKind) return lines;
          if (command.kind !== logKind) lines.push(JSON.stringify({ kind: command.kind, ...command.data }));
          else if (command.data['stream'] === 'stdout') lines.push(command.data['line'] as string);
        }
      }
      due.sort((a, b) => a.at - b.at);
    }
    return [...lines, 'it did not end'];
  } catch (error) {
    return [...lines, ...`crash: ${(error as Error).message}`.split('\n')];
  } finally {
    node.dispose();
  }
}

if (import.meta.main) {
  const printed: Record<string, string[]> = {};
  for (const file of process.argv.slice(2)) printed[file] = await printedAlone(file);
  process.stdout.write(`${JSON.stringify(printed, null, 1)}\n`);
}
