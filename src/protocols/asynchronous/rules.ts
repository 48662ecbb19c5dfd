/** Which updates a server without rounds counts, and how much. */
import { pow } from '../../kernel/arithmetic.ts';

/**
 * s(τ) of J. Nguyen et al., "Federated Learning with Buffered Asynchronous Aggregation", AISTATS 2022, where the
 * exponent is ½.
 */
export const stalenessWeight = (staleness: number, exponent: number): number => 1 / pow(1 + staleness, exponent);

const assignmentsPerIncarnation = 1_000_000_000;

/**
 * The assignments of one worker have rising numbers, across restarts of the server too. Those of an incarnation lie
 * above this.
 */
export const assignmentsAbove = (incarnation: number): number => incarnation * assignmentsPerIncarnation;

/** A worker's latest assignment. It is open until its update arrives, or the worker gives it up. */
export type Assignment = { readonly number: number; readonly version: number; readonly isOpen: boolean };

/** What the server knows of one worker. */
export interface Standing {
  /** Undefined if this incarnation has none of the worker. */
  readonly latest: Assignment | undefined;
  /** The number of the last assignment whose update counted; 0 if none did. */
  readonly counted: number;
  readonly incarnation: number;
}

/**
 * Whether the server still takes an update for this assignment. After a restart, the server also accepts an assignment
 * that it no longer remembers giving.
 */
export function isAwaited({ latest, counted, incarnation }: Standing, assignment: number): boolean {
  if (latest !== undefined) return latest.isOpen && latest.number === assignment;
  return assignment > counted && assignment < assignmentsAbove(incarnation);
}

export type Refusal = {
  readonly reason:
    | 'notAssigned'
    | 'futureVersion'
    | 'wrongVersion'
    | 'tooStale'
    | 'secondInBuffer'
    | 'wrongLength'
    | 'badCount'
    | 'badValues';
  readonly words: string;
};

/**
 * Compares the version that an update claims to be trained on with that of the server, and with the one that was
 * assigned.
 */
export function refusalOfVersion(
  claimed: number,
  assigned: number,
  current: number,
  stalenessMax: number,
): Refusal | undefined {
  if (claimed > current) {
    return {
      reason: 'futureVersion',
      words: `it claims to be trained on version ${claimed}, and the model is only at version ${current}`,
    };
  }
  if (claimed !== assigned) {
    return {
      reason: 'wrongVersion',
      words: `it claims to be trained on version ${claimed}, and the worker was given version ${assigned}`,
    };
  }
  if (current - claimed <= stalenessMax) return undefined;
  const words = `its staleness is version ${current} − version ${claimed} = ${current - claimed}, and stalenessMax is ${stalenessMax}`;
  return { reason: 'tooStale', words: `${words}: to count slower workers, raise stalenessMax or buffer` };
}
