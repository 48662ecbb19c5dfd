/**
 * `orrery node`: runs one node of a live network in this process.
 *
 * The exit code is 0 when its actor has finished or it was told to leave, 21 when the actor crashed, and 2
 * for errors that the user can fix. All output goes to standard error.
 */
import { hostname } from 'node:os';
import { loadNode, type LoadedNode } from '../../live/service/load-node.ts';
import { readNodeConfiguration, type NodeConfiguration } from '../../live/service/node-configuration.ts';
import { NodeLog } from '../../live/service/node-log.ts';
import { NodeRefused } from '../../live/service/node-refused.ts';
import { readToken } from '../../live/service/secret-file.ts';
import { serveNode } from '../../live/service/serve-node.ts';
import { spareMemory } from '../../live/service/spare-memory.ts';
import { readTraceSettings } from '../../live/service/trace-settings.ts';
import { dataFoldersOf } from '../../scenario/data/data-folders.ts';
import { problemText, type Problem } from '../../scenario/problems.ts';
import { systemsOnDemand as systems } from '../../scenario/systems-on-demand.ts';
import { CommandRefused } from '../../terminal/command-refused.ts';
import { exitCodes } from '../../terminal/exit-codes.ts';
import type { NodeVerbFlags, Surroundings } from '../../terminal/surroundings.ts';
import type { Terminal } from '../../terminal/terminal.ts';

/** Runs the node, and returns the exit code. */
export async function node({ config, ...flags }: NodeVerbFlags, { terminal }: Surroundings): Promise<number> {
  const { environment } = terminal;
  const read = await readNodeConfiguration({ file: config, flags, environment, hostname: hostname() });
  if (read.kind === 'refused') return refuse(read.problems, terminal);
  const loaded = await loadNode(read.configuration, {
    systems,
    dataFolders: dataFoldersOf(environment),
    variables: environment,
  });
  if (loaded.kind === 'refused') return refuse(loaded.problems, terminal);
  spareMemory();
  return serve(read.configuration, loaded.node, terminal);
}

function refuse(problems: readonly Problem[], terminal: Terminal): number {
  for (const problem of problems) terminal.words(problemText(problem));
  return exitCodes.invalid;
}

async function serve(configuration: NodeConfiguration, loaded: LoadedNode, terminal: Terminal): Promise<number> {
  const { id, log: form, logLevel: level, tokenFile } = configuration;
  const token = tokenFile === undefined ? undefined : readToken(tokenFile);
  if (token?.kind === 'refused') return refuse([token.problem], terminal);
  const traces = readTraceSettings(terminal.environment);
  if (traces.kind === 'refused') throw new CommandRefused(traces.words);
  const log = new NodeLog({ form, level, run: loaded.run, code: loaded.code, node: id, write: terminal.words });
  for (const note of loaded.notes) {
    const text = note.replace(/^warning: /u, '');
    log.say(text === note ? 'info' : 'warn', text);
  }
  for (const warning of traces.warnings) log.say('warn', warning);
  // A supervisor may send a signal both to the launcher and to this process, which then gets it twice; the
  // second one must not end it at once.
  const ignoreSignal = (): void => {};
  process.on('SIGTERM', ignoreSignal);
  try {
    const { how, words } = await serveNode({
      configuration,
      loaded,
      log,
      token: token?.text,
      traces: traces.settings,
      signal: terminal.interrupted,
    });
    if (how !== 'crashed') {
      log.say('info', how === 'finished' ? 'has finished' : 'has left');
      return exitCodes.pass;
    }
    log.say('error', `crashed, which is a bug in its role or in Orrery: ${words}`);
    return exitCodes.crash;
  } catch (error) {
    if (!(error instanceof NodeRefused)) throw error;
    log.say('error', error.message);
    return exitCodes.invalid;
  } finally {
    process.off('SIGTERM', ignoreSignal);
  }
}
