/** A site whose data or count cannot be used says why and leaves, so that the quorum of the others does not count it. */
import { act, record } from '../../../authoring/actors/define.ts';
import { present } from '../../../kernel/assert.ts';
import { whyNoUpdate } from '../../../protocols/learning/learner/releases.ts';
import { toShortText } from '../../../protocols/learning/training/messages.ts';
import type { WorkerArguments, WorkerContext, WorkerEvent } from './context.ts';
import { sendOut } from './site-gate.ts';

function refusalOf({ options }: WorkerContext, event: WorkerEvent): string | undefined {
  const trained = event.type === 'computed' ? (event.result as { readonly samples: number }) : undefined;
  return whyNoUpdate(options, trained?.samples);
}

/** The event is the save of the worker's admission, or the result of a training. */
export const isSiteRefused = ({ context, event }: WorkerArguments): boolean => refusalOf(context, event) !== undefined;

export const noteSiteRefusal = act<WorkerContext, WorkerEvent>(({ context, event }) => {
  const reason = toShortText(present(refusalOf(context, event), 'the refusal of a site'));
  const warning = `this site leaves the training, because ${reason}: correct that, and start the node again`;
  return { context: { failure: reason, attempt: 0 }, commands: [record('site-left', { reason, warning })] };
});

/** The worker repeats it, because the member that serves it may fail before the committee has heard. */
export const tellSiteRefusal = act<WorkerContext, WorkerEvent>(({ context, event }) => {
  const sender = 'from' in event ? event.from : present(context.aggregator, 'the aggregator of a worker');
  const reason = present(context.failure, 'the refusal of a site');
  return {
    context: { aggregator: sender, attempt: context.attempt + 1 },
    commands: sendOut(context, sender, { kind: 'WorkerLeft', round: context.round, reason }),
  };
});
