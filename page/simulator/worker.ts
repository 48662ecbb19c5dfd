/**
 * The worker that simulates, so that the page stays responsive. Runs are sequential; requests are answered in between.
 */
import type { FromWorker, ToWorker } from './messages.ts';
import { SimulatedRuns, type Tell } from './simulated-runs.ts';

const runs = new SimulatedRuns();
const cancellations = new Map<number, AbortController>();
let lastRun: Promise<unknown> = Promise.resolve();

function answerTo(wanted: Exclude<ToWorker, { kind: 'cancel' }>, signal: AbortSignal, tell: Tell): Promise<unknown> {
  switch (wanted.kind) {
    case 'prepare':
      return runs.prepare(wanted.text);
    case 'can-repeat':
      return runs.canRepeat(wanted.text, wanted.accelerator);
    case 'ask':
      return runs.answer(wanted.path);
    case 'repeat':
      return afterOthers(() => runs.repeat(wanted.text, signal, tell, wanted.accelerator));
    case 'branch':
      return afterOthers(() => runs.branch(wanted.of, wanted.request, signal, tell));
  }
}

function afterOthers(run: () => Promise<unknown>): Promise<unknown> {
  const ended = lastRun.then(run);
  lastRun = ended.catch(() => {});
  return ended;
}

const say = (message: FromWorker): void => postMessage(message);

addEventListener('message', ({ data }: MessageEvent<ToWorker>) => {
  const { id } = data;
  if (data.kind === 'cancel') return cancellations.get(id)?.abort();
  const cancellation = new AbortController();
  cancellations.set(id, cancellation);
  const tell: Tell = (progress) => say({ id, kind: 'progress', progress });
  // Every error is shown to the user, whether it is a refusal or a bug.
  answerTo(data, cancellation.signal, tell)
    .then(
      (answer) => say({ id, kind: 'answer', answer }),
      (error: unknown) => {
        say({ id, kind: 'refused', message: error instanceof Error ? error.message : String(error) });
      },
    )
    .finally(() => cancellations.delete(id));
});
