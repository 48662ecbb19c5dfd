/**
 * Runs a property and returns what fast-check has found, where its `assert` would throw. It uses only what the
 * versions 4.10 and 5 of fast-check have in common.
 */
import type * as FastCheck from 'fast-check';
import { fc } from './fast-check.ts';

/** A property of fast-check. The two versions have different names for this type. */
export type PropertyOf<Values> = Parameters<typeof FastCheck.assert<Values>>[0];

/** Whether a test has failed. Version 5 counts one that a time limit ended before its first run as not failed. */
export function hasFailed<Values>({ failed, interrupted, numRuns }: FastCheck.RunDetails<Values>): boolean {
  return failed || (interrupted && numRuns === 0);
}

/** A call of `assert` that has started. */
interface Check<Values> {
  /** Set after the last run. */
  details?: FastCheck.RunDetails<Values>;
  /** Rejects only with an error that `details` does not tell of, such as that of a plugin. */
  ended?: Promise<void>;
}

function startCheck<Values>(property: PropertyOf<Values>, parameters: FastCheck.Parameters<Values>): Check<Values> {
  const check: Check<Values> = {};
  const keepDetails: FastCheck.Plugin<Values> = () => ({
    onAllRunsComplete(details) {
      check.details = details;
    },
  });
  const throwUnlessInDetails = (error: unknown): void => {
    if (check.details === undefined || !hasFailed(check.details)) throw error;
  };

  const plugins = [keepDetails, ...(parameters.plugins ?? [])];
  try {
    check.ended = Promise.resolve(fc.assert(property, { ...parameters, plugins })).catch(throwUnlessInDetails);
  } catch (error) {
    throwUnlessInDetails(error);
  }
  return check;
}

/** The details of a property's runs, whether it holds or not. */
export async function checkProperty<Values>(
  property: PropertyOf<Values>,
  parameters: FastCheck.Parameters<Values> = {},
): Promise<FastCheck.RunDetails<Values>> {
  const check = startCheck(property, parameters);
  await check.ended;
  return check.details!;
}

/** The same for a synchronous property, which fast-check runs to its end at once, unless a plugin waits. */
export function checkPropertyNow<Values>(
  property: PropertyOf<Values>,
  parameters: FastCheck.Parameters<Values>,
): FastCheck.RunDetails<Values> {
  const { details } = startCheck(property, parameters);
  if (details === undefined) {
    throw new Error('a plugin of fast-check is asynchronous or has failed, and this test is synchronous: leave it out');
  }
  return details;
}
