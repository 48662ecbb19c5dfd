/** Runs of examples/lease for tests of `why`: a keeper with or without its planted bug, among much chatter. */
import { join } from 'node:path';
import { systems } from '../../../src/actors/systems.ts';
import { explain, type Explanation, type WhyAnswer } from '../../../src/analysis/explain/explain.ts';
import { findSubject, type Subject } from '../../../src/analysis/explain/subject.ts';
import { TrialRunner } from '../../../src/run/trial.ts';
import { repositoryRoot } from '../../tidy/sources.ts';

export const leaseFile = join(repositoryRoot, 'examples', 'lease', 'lease.yaml');

export interface LeaseRun {
  readonly seed: number;
  readonly overrides?: readonly string[];
  readonly property?: string;
  readonly depth?: number;
  readonly signal?: AbortSignal;
}

/** The keeper lends before its save is acknowledged; with this seed its crash makes it lend one lease twice. */
export const lentTwice: LeaseRun = { seed: 5, overrides: ['lease.answer=beforeSaving'] };

/** A borrower is paused while it holds the lease, and the keeper lends it to another one. */
export const heldTooLong: LeaseRun = {
  seed: 3,
  overrides: [
    'faults=[{ id: nap, at: { observe: lease-held, where: { lease: 4 }, after: 10ms },' +
      ' pause: { lease-borrower: holding }, for: 5s }]',
    'expect=[{ always: one borrower holds the lease at a time }, { sometimes: somebody asked for the lease in vain }]',
  ],
};

/** The keeper dies and nobody starts it again. */
export const keeperGone: LeaseRun = {
  seed: 2,
  overrides: [
    'faults=[{ id: gone, at: { observe: lease-lent, where: { lease: 5 } }, kill: { lease-keeper: 1 } }]',
    'limits={ virtualTime: 12s }',
  ],
};

/** From the fifth lease on, nothing that borrowers send reaches the keeper. */
export const nothingHeard: LeaseRun = {
  seed: 2,
  overrides: [
    'faults=[{ id: deaf, at: { observe: lease-held, where: { lease: 5 } },' +
      ' gate: { from: { lease-borrower: all }, to: { lease-keeper: 1 } } }]',
    'limits={ virtualTime: 8s }',
  ],
};

export async function subjectOf({ seed, overrides = [] }: LeaseRun): Promise<Subject> {
  const found = await findSubject({ path: leaseFile, seed, overrides, systems, dataFolder: undefined });
  if (found.kind !== 'found') throw new Error(JSON.stringify(found));
  return found.subject;
}

export async function askWhy(run: LeaseRun): Promise<WhyAnswer> {
  const { scenario, registry, files } = await subjectOf(run);
  const { property, depth = 4, signal = new AbortController().signal } = run;
  return explain({
    scenario,
    registry,
    files,
    trials: new TrialRunner(),
    depth,
    signal,
    ...(property === undefined ? {} : { property }),
  });
}

/** The explanation of a run that fails. */
export async function explained(run: LeaseRun): Promise<Explanation> {
  const answer = await askWhy(run);
  if (answer.kind !== 'told') throw new Error(`nothing was told: ${JSON.stringify(answer)}`);
  return answer.explanation;
}
