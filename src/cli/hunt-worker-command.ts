/**
 * Declares the verb `hunt-worker` and its flags; verbs/hunt/hunt-worker has the implementation, which is imported
 * when it is needed.
 */
import { InvalidArgumentError, Option, type Command } from 'commander';
import { examples } from '../terminal/examples.ts';
import type { HuntWorkerFlags, Surroundings } from '../terminal/surroundings.ts';
import { connectOption, parseDuration, queueOption } from './queue-options.ts';

/** More processes than any expected machine has processors. */
const jobsMax = 256;
/** As for `hunt`. */
const minutesMax = 43_200;
const runSecondsMax = 86_400;

/** A number above 0, up to a bound; `what` begins the sentence that says so. */
function parseAbove0(what: string, max: number, { whole }: { readonly whole: boolean }): (text: string) => number {
  return (text) => {
    const number = Number(text);
    const isValid = (whole ? /^\d+$/u : /^\d+(?:\.\d+)?$/u).test(text) && number > 0 && number <= max;
    if (!isValid) {
      throw new InvalidArgumentError(`${what} are a ${whole ? 'whole ' : ''}number above 0 and up to ${max}.`);
    }
    return number;
  };
}

/** Declares `orrery hunt-worker`. */
export function addHuntWorker(program: Command, surroundings: Surroundings, end: (exitCode: number) => void): void {
  program
    .command('hunt-worker')
    .description('execute the runs of hunts from a shared queue')
    .addOption(queueOption())
    .addOption(connectOption())
    .addOption(
      new Option('--jobs <n>', 'number of worker processes (default: one per processor)').argParser(
        parseAbove0('jobs', jobsMax, { whole: true }),
      ),
    )
    .addOption(
      new Option('--minutes <m>', 'start no new run after this time (default: no limit)').argParser(
        parseAbove0('minutes', minutesMax, { whole: false }),
      ),
    )
    .addOption(new Option('--once', 'exit when the queue is empty').conflicts('idle'))
    .addOption(
      new Option('--idle <duration>', 'exit when the queue has been empty this long (default: never)').argParser(
        parseDuration,
      ),
    )
    .option('--ledger <file>', 'where results are kept until the queue has them', 'hunts/ledger.sqlite')
    .addOption(
      new Option('--run-seconds <s>', 'wall time after which a run is aborted')
        .argParser(parseAbove0('seconds', runSecondsMax, { whole: false }))
        .default(120),
    )
    .addOption(new Option('--quiet', 'no progress on standard error'))
    .addHelpText(
      'after',
      examples(
        ['take work from a queue until interrupted', 'orrery hunt-worker --queue postgres://localhost/orrery'],
        ['use the queue in ORRERY_QUEUE, and exit when it is empty', 'orrery hunt-worker --jobs 4 --once'],
      ),
    )
    .action(async (flags: HuntWorkerFlags) => {
      const { huntWorker } = await import('./verbs/hunt/hunt-worker.ts');
      end(await huntWorker(flags, surroundings));
    });
}
