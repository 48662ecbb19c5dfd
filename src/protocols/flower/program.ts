/** The Python process that runs a project's apps: sdk/python/orrery_trainer/flower_app. */
import type { ProgramDefinition } from '../../authoring/protocols/define.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import type { Micros } from '../../kernel/time.ts';
import { checkScripts, listCommands, type Commands } from './scripts.ts';

type ProgramOptions = Commands & { readonly project: string; readonly config: ValueMap; readonly timeout: Micros };

/** The time that Python gets beyond its own limit, to say where the app hangs. */
const graceMs = 10_000;

const slowMs = 30_000;

const describeWait = (limitMs: number): string =>
  `the app has been busy for ${slowMs / 1_000} s, and a call may take ${limitMs / 1_000} s. ` +
  'If it is stuck, --set flower.timeout=10s names the line.';

const textsOf = (list: unknown): string[] => (Array.isArray(list) ? list.map(String) : []);

/** The program of the section `flower`. */
export function flowerProgram(options: ProgramOptions): ProgramDefinition {
  const { project, config, timeout } = options;
  const limitMs = Math.ceil(timeout / 1_000);
  // The scripts are part of the command, which is what a user trusts in a run or a hunt of someone else.
  const commands = listCommands(options);
  const words = commands === undefined ? [project] : [project, JSON.stringify(commands)];
  const quoted = words.map((word) => `'${word.replaceAll("'", String.raw`'\''`)}'`).join(' ');
  return {
    key: 'project',
    command: `exec "\${ORRERY_PYTHON:-python3}" -m orrery_trainer.flower_app ${quoted}`,
    // Python allows its imports three times the limit.
    timeoutMs: 3 * limitMs + graceMs,
    ...(limitMs > slowMs && { slowWarning: { afterMs: slowMs, words: describeWait(limitMs) } }),
    processes: 1,
    isRepeatable: true,
    pythonProject: project,
    opening: ({ counts }) => {
      checkScripts(options);
      return {
        head: { call: 'open', config, limitMs, ...(commands && { count: counts?.['supernode'] ?? 1 }) },
        body: [],
      };
    },
    refuse: ({ problem, traceback }) =>
      typeof problem === 'string' ? { message: problem, lines: textsOf(traceback) } : undefined,
    advise: ({ warnings }) => textsOf(warnings),
  };
}
