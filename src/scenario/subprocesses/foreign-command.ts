/**
 * A scenario's text or changes may come over a network, from a queue or a page. They must not bring a command with
 * them.
 */
import { printable } from '../../kernel/text/plain-words.ts';
import { loadScenario, type Loaded, type LoadRequest } from '../load.ts';
import { namedProgram } from './programs.ts';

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
    own.kind === 'loaded' &&
    own.scenario.programFolder === scenario.programFolder &&
    namedProgram(own.scenario, own.registry)?.command === wanted.command;
  return isSame
    ? undefined
    : printable(`the ${wanted.key} "${wanted.command}" is started only where ${file} on this machine names it`);
}
