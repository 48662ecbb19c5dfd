/** One run of `--watch`. It prints as `orrery run` does, and sends its inputs and its result to the watcher. */
import { dataFoldersOf } from '../../scenario/data/data-folders.ts';
import { reportProgramInputs } from '../../scenario/programs/program-imports.ts';
import type { RunFlags, RunObserver } from '../../terminal/surroundings.ts';
import { processTerminal, whileMasking, type Terminal } from '../../terminal/terminal.ts';
import { engine } from '../built-in-engine.ts';
import { exitCodeOf } from '../main.ts';
import { startRun } from '../verbs/run/start-run.ts';
import { dataPaths, followImports, isSource, namedModules, siblingsOf, trainerPaths } from './inputs.ts';
import type { RunMessage } from './watch.ts';

const { file, flags } = JSON.parse(process.argv[2]!) as { readonly file: string; readonly flags: RunFlags };
// The callback ignores the error of a channel that the watcher has closed.
const send = (message: RunMessage): void => void process.send!(message, undefined, {}, () => {});
const sendInputs = (paths: readonly string[]): void => send({ kind: 'inputs', paths });

const observer: RunObserver = {
  loaded(loaded) {
    sendInputs([
      ...dataPaths(loaded, file, dataFoldersOf(process.env)),
      ...trainerPaths(loaded, file).filter(isSource),
    ]);
  },
  read(loaded, files) {
    const paths = trainerPaths(loaded, file, files);
    sendInputs(files === undefined ? siblingsOf(paths) : paths.filter(isSource));
    send({ kind: 'arguments', paths: paths.filter((path) => !isSource(path)) });
  },
  ended: ({ verdict, measures = {} }) => send({ kind: 'result', run: { verdict, measures } }),
};

// The watcher sends one message only: that a change has made this run obsolete. The run then stops without output.
const obsolete = new AbortController();
process.on('message', () => obsolete.abort());
process.channel?.unref();
const unlessObsolete =
  (write: (text: string) => void) =>
  (text: string): void => {
    if (!obsolete.signal.aborted) write(text);
  };
const own = processTerminal();
const terminal: Terminal = {
  ...own,
  result: unlessObsolete(own.result),
  words: unlessObsolete(own.words),
  ...(own.screen && { screen: { ...own.screen, write: unlessObsolete(own.screen.write) } }),
  interrupted: AbortSignal.any([own.interrupted, obsolete.signal]),
};

sendInputs(await namedModules(file, flags.set));
followImports(sendInputs);
reportProgramInputs(sendInputs);
process.exitCode = await whileMasking(flags.set, terminal, (masked) =>
  startRun(file, flags, { terminal: masked, engine: async () => engine, observer }).catch((error: unknown) =>
    exitCodeOf(error, ['run', file, ...(flags.json === true ? ['--json'] : [])], masked),
  ),
);
