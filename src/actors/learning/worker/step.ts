/**
 * The step through which the worker's actions read its context and act. docs/guides/roles.md explains such steps.
 *
 * To add a message, such as `StatusRequested`, which a worker answers with `StatusReported`:
 *
 * 1. Declare both with `defineMessage` in protocols/learning/training/messages.ts, and add them to `trainingMessages`.
 * 2. Write `function reportStatus(step: WorkerStep, { from }: EventOf<'StatusRequested'>): void` in the file of its
 *    subject, and add it to the table of actions at the end of that file.
 * 3. In chart.ts, add `StatusRequested: { guard: 'isFromCommittee', actions: 'reportStatus' }` to the `on` of a state,
 *    or to that of the whole chart if every state answers. Without the guard, any node may ask. Guards are in setup.ts.
 * 4. List each kind that the worker sends in site-gate.ts; until then the compiler refuses `step.send`. A kind is
 *    `Control` if nothing in it derives from a site's rows. Otherwise it is `Screened`, and needs a case in
 *    `screenMessage`.
 * 5. Send the request in the asking role, and handle the answer there (aggregator/step.ts). Sending changes the pinned
 *    traces, so renew them with `npm run pin`.
 * 6. Run `npm run check` and `npm run reference`. An observation of a new kind also needs a line under `records` in
 *    protocols/learning/training/protocol.ts, and `npm run freeze`.
 */
import type { ValueMap } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { Step } from '../../../kernel/step.ts';
import { Merger } from '../../../kernel/values/merging.ts';
import { logRelease } from '../../../protocols/learning/learner/releases.ts';
import type { PrivateTrainingData } from '../../../protocols/learning/private-training/observations.ts';
import type { WorkerContext, WorkerEvent } from './context.ts';
import { screenMessage, type SentByWorker } from './site-gate.ts';

/** The worker's events of one type, such as `EventOf<'RoundOpened'>` or `EventOf<'saved'>`. */
export type EventOf<Type extends WorkerEvent['type']> = Extract<WorkerEvent, { readonly type: Type }>;

/** The data of each kind of observation. Only the kinds that properties read have a schema. */
type Observations = PrivateTrainingData & Record<string, ValueMap>;

/**
 * `CopyingStep` shares one merger among all roles. V8 copies fastest where it meets few shapes, so workers have their
 * own merger.
 */
const merger = new Merger();

/** One step of a worker. `set` replaces `state` by a copy, so read `step.state` again after it. */
export class WorkerStep extends Step<WorkerContext, SentByWorker, Observations> {
  override set(changes: Partial<WorkerContext>): void {
    this.state = merger.merge(this.state, changes);
  }

  /** Sends a message. A site sends only what its owner's policy allows, and logs what it has released. */
  override send(to: NodeId, message: SentByWorker): void {
    const { options } = this.state;
    if (options.sites === undefined) return super.send(to, message);
    const release = screenMessage(options, message);
    this.issue(...logRelease(options, to, release.logged));
    super.send(to, release.message);
  }
}
