/**
 * Prevents a scenario that came over a network, from a queue or a page, from starting a command of its own choice. Its
 * program is started only if the scenario's file on this machine names the same one.
 */
import { printable } from '../../kernel/text/plain-words.ts';
import { loadScenario, type Loaded, type LoadRequest } from '../load.ts';
import type { Registry } from '../registry.ts';
import type { ResolvedScenario } from '../resolved.ts';
import { namedProgram } from './programs.ts';

/**
 * Gives the same text for scenarios that start the same program. A packed program's files lie in the data folder, and
 * its settings also say which nodes may run it.
 */
function identifyProgram(scenario: ResolvedScenario, registry: Registry): string {
  const { section = '', key = '', command, isPacked = false } = namedProgram(scenario, registry) ?? {};
  const packed = isPacked ? [scenario.dataFolder, scenario.sections[section]![key]] : null;
  return JSON.stringify([key, command, scenario.programFolder, packed]);
}

/**
 * Why the program of `loaded` is not started; undefined where it has none, or the file on this machine names the same.
 */
export async function foreignCommand(
  { scenario, registry }: Extract<Loaded, { kind: 'loaded' }>,
  { file, systems }: Pick<LoadRequest, 'file' | 'systems'>,
): Promise<string | undefined> {
  const wanted = namedProgram(scenario, registry);
  if (wanted === undefined) return undefined;
  const own = await loadScenario({ file, overrides: [], systems });
  const isSame =
    own.kind === 'loaded' && identifyProgram(own.scenario, own.registry) === identifyProgram(scenario, registry);
  return isSame
    ? undefined
    : printable(`the ${wanted.key} "${wanted.command}" is started only where ${file} on this machine names it`);
}
