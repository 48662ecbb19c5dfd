/** Follows the programs of a run through their promises and callbacks, in a window of its steps. */
import { calledKind } from '../../../faults/calls/plan.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { Micros } from '../../../kernel/time.ts';
import type { Activity } from '../../../programs/causes/activity.ts';
import type { Writes } from '../../../programs/causes/writes.ts';
import type { Masker } from '../../../programs/wire/masker.ts';
import type { Witness } from '../../../simulator/watching/recorder.ts';
import type { StepLog } from '../step-log.ts';
import { windowRecords } from './step-watch.ts';

export interface FollowedPrograms {
  readonly nodes: ReadonlySet<NodeId>;
  readonly activities: readonly Activity[];
  readonly written: Writes;
  readonly crashed: Activity | undefined;
  /** The calls of the scenario. A program that is blocked gets them later. */
  readonly calls: readonly { readonly id: string; readonly at: Micros; readonly node: NodeId }[];
  /** The attempts of calls whose answers have left their programs. */
  readonly answered: ReadonlySet<string>;
  /** What losses of power took from files. */
  readonly losses: readonly { readonly at: Micros; readonly node: NodeId; readonly lost: readonly string[] }[];
}

export interface Window {
  /** The steps of the run when it was not followed. */
  readonly log: StepLog;
  readonly first: number;
  /** The last step that is needed. */
  readonly last: number;
}

/** What is followed. */
interface Subjects {
  readonly nodes: ReadonlySet<NodeId>;
  /** The first text that this message quotes is looked for in the files that the nodes erase. */
  readonly failureMessage: string;
}

/** `execute` makes the run with a witness. Undefined if it then takes other steps, as it may if a program sees a tap. */
export async function followPrograms(
  { nodes, failureMessage }: Subjects,
  { log, first, last }: Window,
  masker: Masker,
  execute: (witness: Witness) => Promise<unknown>,
): Promise<FollowedPrograms | undefined> {
  const { Follower } = await import('../../../programs/causes/follower.ts');
  const { tapPrograms } = await import('../../../programs/causes/taps.ts');
  const follower = new Follower(masker);
  const losses: FollowedPrograms['losses'][number][] = [];
  const calls: FollowedPrograms['calls'][number][] = [];
  const answered = new Set<string>();
  const progress = { isSame: true, isOver: false };
  const ignore = (): void => {};
  const witness: Witness = {
    input: (sequence, at, node) => {
      const isInWindow = sequence >= first && sequence <= first + windowRecords;
      follower.stepBegins(isInWindow ? { sequence, at, node } : undefined);
      const known = isInWindow ? log.step(sequence) : undefined;
      if (sequence <= last && isInWindow) progress.isSame &&= known?.node === node && known.at === at;
      progress.isOver ||= sequence >= last;
    },
    observed: ({ at, node, kind, data: { lost, call } }) => {
      if (kind === calledKind) calls.push({ id: String(call), at, node });
      if (kind === 'world-killed' && Array.isArray(lost)) losses.push({ at, node, lost: lost.map(String) });
    },
    command: (_step, _node, command) => {
      if (command.type === 'answer' || command.type === 'decline') answered.add(command.id);
    },
    fate: ignore,
    hit: ignore,
  };
  const stop = tapPrograms(follower, /^[^"\n]*"([^"\n]+)"/u.exec(failureMessage)?.[1]);
  await execute(witness).finally(stop);
  if (!progress.isSame || !progress.isOver) return undefined;

  follower.finish();
  const { activities, written, crashed } = follower;
  return { nodes, activities, written, crashed, calls, answered, losses };
}
