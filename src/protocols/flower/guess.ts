/** Lets Python guess what a scenario leaves open about a project of scripts: their commands, and the number of clients. */
import type { ProjectGuess } from '../../authoring/protocols/sections/project-guess.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import { flowerProgram } from './program.ts';
import { describeLeftOut, listCommands, type Commands } from './scripts.ts';

type Guessed = { readonly scripts: Commands; readonly count: number; readonly others: readonly string[] };

const limitMs = 600_000;

function readGuess(
  { scripts, count, others }: Guessed,
  stated: Commands,
  isCounted: boolean,
): ReturnType<ProjectGuess['read']> {
  const { clients } = scripts;
  const commands = Object.entries({ ...scripts, ...(clients?.length === 1 && { clients: clients[0]! }) });
  const guessed = commands.filter(([key]) => !(key in stated));
  const keys = guessed.map(([key, command]) => `  flower.${key}: ${JSON.stringify(command)}`);
  const notes = [
    'Guessed from the scripts; --set or a scenario changes each key:',
    ...keys,
    ...(isCounted ? [] : [`  nodes.supernode: ${count}`]),
    ...describeLeftOut(others).map((words) => `Not run: ${words}`),
  ];
  const flower = { ...Object.fromEntries(guessed), ...(others.length > 0 && { leftOut: others }) };
  return { words: { flower, nodes: { superlink: 1, supernode: count } }, notes };
}

/** See `ProjectDefaults.guess`. Values of a wrong type are left for the schema to report. */
export function planGuess(words: ValueMap, hasProjectFile: boolean): ProjectGuess | undefined {
  const stated = (words['flower'] ?? {}) as Commands;
  const written = (words['nodes'] as ValueMap | undefined)?.['supernode'];
  const commands = listCommands(stated);
  const { server, clients, simulation } = stated;
  const isComplete = simulation !== undefined || (server !== undefined && clients !== undefined);
  const needsNoGuess = commands === undefined ? hasProjectFile : isComplete && written !== undefined;
  if (needsNoGuess) return undefined;

  const texts = [server, simulation, ...(Array.isArray(clients) && clients.length > 0 ? clients : [clients])];
  const isWrong = texts.some((text) => text !== undefined && (typeof text !== 'string' || text === ''));
  if (isWrong || typeof stated !== 'object') return undefined;

  return {
    program: flowerProgram({ ...stated, project: '.', config: {}, timeout: limitMs * 1_000 }),
    request: { head: { call: 'guess', limitMs, count: Number.isInteger(written) ? written! : null }, body: [] },
    read: (head) => readGuess(head as Guessed, stated, written !== undefined),
  };
}
