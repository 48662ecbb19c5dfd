/**
 * The entry point of a worker process of a study or hunt. It starts the learning backend once, then executes the runs
 * that it receives, one after another, until its parent disconnects.
 *
 * Everything that a run needs arrives in messages; nothing is written here.
 */
import { startBackends } from '../../compute/backends.ts';
import { assert, present } from '../../kernel/assert.ts';
import { separateNextRun, stopIdlePrograms } from '../../platform/subprocesses/program-pool.ts';
import { repeatablePoolOf } from '../../scenario/subprocesses/programs.ts';
import { answerParent } from './answer-parent.ts';
import { RunMaker } from './make-run.ts';
import { PreparedSource } from './prepared-source.ts';
import type { FromProcess, ProcessSetup, RunOrder, ToProcess } from './process-messages.ts';

interface Ready {
  readonly setup: ProcessSetup;
  readonly sources: readonly PreparedSource[];
}

const maker = new RunMaker();
let ready: Promise<Ready> | undefined;

async function prepareProcess(setup: ProcessSetup): Promise<Ready> {
  const sources = await Promise.all(
    setup.scenarios.map((source) => PreparedSource.load(source, setup.dataFolder ?? undefined)),
  );
  await startBackends();
  return { setup, sources };
}

async function makeRun(order: RunOrder): Promise<FromProcess> {
  const {
    setup: { measures, watchIntent = false },
    sources,
  } = await present(ready, 'the setup, which comes before the first run');
  if (order.kind === 'resolved') {
    const source = present(sources[order.source ?? 0], 'the source of the roles');
    await source.importModules(order.scenario);
    separateNextRun();
    const files = await source.filesOf(order.scenario);
    const figures = await maker.make(order.scenario, { registry: source.registry, files, measures, watchIntent });
    return { kind: 'ended', id: null, figures };
  }
  const source = sources[order.source];
  assert(source !== undefined, `there is no scenario ${order.source} in the setup`);
  const resolved = source.resolve(order.seed);
  if (resolved.kind === 'refused') return { kind: 'ended', id: null, figures: resolved.figures };
  await source.importModules(resolved.scenario);
  const files = await source.filesOf(resolved.scenario);
  const id = source.idOf(resolved.scenario, files);
  const registry = order.mutant === undefined ? source.registry : source.mutated(order.mutant);
  // A trainer may remember earlier runs, so new processes confirm a failure.
  if (order.inFull === true && repeatablePoolOf(files) === undefined) await stopIdlePrograms();
  // A mutant has a different chart, so its coverage says nothing about the role.
  const options = {
    registry,
    files,
    measures,
    watchIntent: watchIntent && order.mutant === undefined,
    quick: order.inFull !== true,
    isSketched: order.inFull === true,
  };
  const figures = await maker.make(resolved.scenario, options);
  return { kind: 'ended', id, figures };
}

answerParent(answer);

async function answer(message: ToProcess): Promise<FromProcess> {
  if (message.kind === 'run') return makeRun(message.order);
  ready = prepareProcess(message);
  await ready;
  return { kind: 'ready' };
}
