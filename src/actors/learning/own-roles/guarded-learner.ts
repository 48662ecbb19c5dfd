/**
 * Lets the jobs of a guarded learner use the local learner of the built-in roles. A learner is *guarded* if it is a
 * site, or has `privacy`.
 *
 * A role can send all that it knows. So the references to the rows, the owner's policy and every answer of the vault
 * stay in the memory of the jobs, which the role cannot read.
 */
import { jobPrefix, type JobContext, type JobStep } from '../../../authoring/actors/jobs.ts';
import { present } from '../../../kernel/assert.ts';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { StartInput } from '../../../kernel/contract.ts';
import { parseNodeId } from '../../../kernel/ids.ts';
import type { StepCommand } from '../../../kernel/step.ts';
import type { VaultEvent } from '../../../kernel/vault.ts';
import { siteRefused } from '../../../protocols/learning/learner/coordinator.ts';
import {
  handleLearnerEvent,
  logRefusalRelease,
  startLearner,
  type LearnerRefusal,
  type LocalState,
  type LocalStep,
} from '../../../protocols/learning/learner/local-learner.ts';
import { siteUseOf } from '../../../protocols/learning/learner/site-limit.ts';
import { guardsRows } from '../../../protocols/learning/learner/site.ts';
import type { PreparedTraining } from '../../../protocols/learning/own-roles/section.ts';
import { nameBothFiles } from '../../../protocols/learning/private-training/site-budget.ts';
import { chargeSite, describeActRefusal } from '../../../protocols/learning/private-training/worker-acts.ts';
import { siteDataOf } from '../../../protocols/learning/training/site-options.ts';
import { changeMemory, readMemory, trainingOf, type JobNode, type PlannedTask } from './job-runner.ts';

/** The section `training` of a guarded learner, with the options that its role does not get. */
export type GuardedTraining = PreparedTraining & LocalStep['state']['options'];

/** The part of `context.jobs` that only a guarded learner has. */
type Guard = {
  readonly hiddenOptions: ValueMap;
  readonly local: LocalState;
  /** The ticket of each vault command that has no answer yet, by the ticket that stands for it in the command. */
  readonly tickets: Readonly<Record<string, Value>>;
  readonly ticketCount: number;
  /** The reasons for which this incarnation has refused jobs. */
  readonly refusals: readonly string[];
  /** The first model or predictor that was evaluated for the last round. No other gets groups of scores. */
  readonly groupedModel?: string;
};

const hiddenKeys: ReadonlySet<string> = new Set(['site', 'share', 'policy', 'namesPersons']);

/** Whether the nodes of a role are guarded learners under this prepared section. */
export const isGuardedRole = (role: string | undefined, training: PreparedTraining): boolean =>
  guardsRows(training) && role === training.learners.role;

/** The guard of a node; undefined unless the node is a guarded learner. */
export const findGuard = (context: JobContext): Guard | undefined => readMemory<{ guard?: Guard }>(context).guard;

const guardOf = ({ state }: JobStep): Guard => present(findGuard(state), 'the guard of a learner');

/** Replaces some fields of a learner's guard. */
export function changeGuard(step: JobStep, changes: Partial<Guard>): void {
  changeMemory(step, { guard: { ...guardOf(step), ...changes } });
}

/** The first context of a learner: its role's options, and if it is guarded, the memory of its jobs. */
export function hideRows(options: ValueMap, { self, config }: StartInput): Pick<JobContext, 'options' | 'jobs'> {
  const training = options['training'] as ValueMap & GuardedTraining;
  if (training?.learners === undefined || !isGuardedRole(parseNodeId(self)?.role, training)) return { options };

  const entries = Object.entries(training);
  const shown = Object.fromEntries(entries.filter(([key]) => !hiddenKeys.has(key)));
  const samples = training.sites === undefined ? training.samples : siteDataOf(training).samples;
  const guard: Guard = {
    hiddenOptions: Object.fromEntries(entries.filter(([key]) => hiddenKeys.has(key))),
    local: startLearner(config, training).local!,
    tickets: {},
    ticketCount: 0,
    refusals: [],
  };
  return { options: { ...options, training: { ...shown, samples } }, jobs: { guard } };
}

/** The whole section of a guarded learner. */
export const readGuardedTraining = (step: JobStep): GuardedTraining =>
  ({ ...trainingOf(step.state), ...guardOf(step).hiddenOptions }) as GuardedTraining;

/** A vault command gets a ticket that marks its answer as one for the jobs. */
function issue(step: JobStep, command: StepCommand): void {
  if (command.type !== 'vault') return step.issue(command);
  const { tickets, ticketCount } = guardOf(step);
  const ticket = `${jobPrefix}vault ${ticketCount}`;
  changeGuard(step, { tickets: { ...tickets, [ticket]: command.ticket }, ticketCount: ticketCount + 1 });
  step.issue({ ...command, ticket });
}

/** Lets `work` use the local learner within this step. */
export function useLearner<Result>(step: JobStep, work: (learner: LocalStep) => Result): Result {
  const commands: StepCommand[] = [];
  const state = { self: step.state.self, options: readGuardedTraining(step), local: guardOf(step).local };
  const result = work({
    state,
    commands,
    reword: nameBothFiles,
    get at() {
      return step.at;
    },
  });
  changeGuard(step, { local: state.local });
  for (const command of commands) issue(step, command);
  return result;
}

/** What the owner's log names as the receiver of a job's result. The role may pass that result on to anyone. */
export const nameReceiver = ({ training }: JobNode): string => `the role ${training.learners.role}`;

/** Observes, once for each reason, that the learner refuses a job. Its role is told the reason. */
export function noteRefusal(node: JobNode, round: number, reason: string): void {
  const { step } = node;
  const { refusals } = guardOf(step);
  if (refusals.includes(reason)) return;
  changeGuard(step, { refusals: [...refusals, reason] });
  step.issue(siteRefused(step.state.self, reason));
  useLearner(step, (learner) => logRefusalRelease(learner, { round, to: nameReceiver(node), reason }));
}

/** The ticket of a task that waits until the site's account has noted a use of the rows without noise. */
type UnnoisedTicket = { readonly unnoised: PlannedTask & { readonly key: string } };

/** Starts the task of a user's job on a site's rows, unless the site's account requires noise. */
export function requestUnnoisedTask(step: JobStep, key: string, planned: PlannedTask): void {
  const use = siteUseOf({ options: readGuardedTraining(step), host: guardOf(step).local.host });
  const ticket = { unnoised: { ...planned, key } } as Value;
  issue(step, { type: 'vault', ticket, calls: [chargeSite.call(use)] });
}

function continueUnnoisedTask(step: JobStep, event: VaultEvent): LearnerRefusal | undefined {
  const { key, task, input } = (event.ticket as UnnoisedTicket).unnoised;
  if (event.type === 'vaultRefused') {
    return { key, reason: nameBothFiles(describeActRefusal(event.reason)), isFinal: event.call >= 0 };
  }
  step.compute(task, key, input as ValueMap);
  return undefined;
}

/** Takes an answer of the vault, and gives the refusal of a job whose task will not start. */
export function takeVaultAnswer(step: JobStep, answer: VaultEvent): LearnerRefusal | undefined {
  const { [String(answer.ticket)]: ticket, ...tickets } = findGuard(step.state)?.tickets ?? {};
  // Each region of a parallel chart passes the answer on, and only the first one counts.
  if (ticket === undefined) return undefined;
  changeGuard(step, { tickets });

  const event: VaultEvent =
    answer.type === 'vaultDone'
      ? { type: answer.type, ticket, results: answer.results }
      : { type: answer.type, ticket, call: answer.call, reason: answer.reason };
  const refusal = Object.hasOwn(Object(ticket) as object, 'unnoised')
    ? continueUnnoisedTask(step, event)
    : useLearner(step, (learner) => handleLearnerEvent(learner, event));
  if (refusal?.isFinal === true) {
    noteRefusal({ step, training: trainingOf(step.state) }, guardOf(step).local.round, refusal.reason);
  }
  return refusal;
}
