/**
 * Prevents a scenario that came over a network, from a queue or a page, from starting a command of its own choice. Its
 * program is started only if the scenario's file on this machine names the same program.
 */
import { printable } from '../../kernel/text/plain-words.ts';
import { loadScenario, type Loaded, type LoadRequest } from '../load.ts';
import type { Registry } from '../registry.ts';
import type { ResolvedScenario } from '../resolved.ts';
import { namedProgram } from './programs.ts';

/**
 * A text that is equal for scenarios that start the same program. For a packed program it includes the data folder,
 * which holds its files, and its settings, which say which nodes may run it.
 */
function identifyProgram(scenario: ResolvedScenario, registry: Registry): string {
  const { section = '', key = '', command, isPacked = false } = namedProgram(scenario, registry) ?? {};
  const packed = isPacked ? [scenario.dataFolder, scenario.sections[section]![key]] : null;
  return JSON.stringify([key, command, scenario.programFolder, packed]);
}

/**
 * Why the program of a loaded scenario must not be started. It is undefined if the scenario has no program, or the file
 * on this machine names the same program.
 */
export async function foreignCommand(
  { scenario, registry }: Extract<Loaded, { kind: 'loaded' }>,
  { file, systems }: Pick<LoadRequest, 'file' | 'systems'>,
): Promise<string | undefined> {
  const program = namedProgram(scenario, registry);
  if (program === undefined) return undefined;
  const local = await loadScenario({ file, overrides: [], systems });
  const isSame =
    local.kind === 'loaded' && identifyProgram(local.scenario, local.registry) === identifyProgram(scenario, registry);
  return isSame
    ? undefined
    : printable(`the ${program.key} "${program.command}" is started only where ${file} on this machine names it`);
}
