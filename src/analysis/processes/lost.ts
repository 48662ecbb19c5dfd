/**
 * Makes the ledger's record (`RunFigures` of ../results/entry.ts) for a run without a result: one that was refused
 * before it began, was aborted, or was lost with its process.
 */
import { truncated } from '../../kernel/text/plain-words.ts';
import type { Abort, AbortCode } from '../../kernel/verdicts/aborts.ts';
import type { RunFigures } from './process-messages.ts';
import type { LostRun } from './worker-pool.ts';

const nothing = {
  trace: null,
  traceWithoutHeader: null,
  events: 0,
  virtualUs: 0,
  faultHits: {},
  sometimes: {},
  unexercised: [],
  faultKinds: {},
  intent: {},
  measures: {},
} as const;

/** A run whose scenario cannot be run; `message` says why. */
export function refusedFigures(message: string, wallSeconds: number): RunFigures {
  const findings = [{ class: 'invalid', property: '', message }] as const;
  return { ...nothing, verdict: 'invalid', wallSeconds, findings, shape: `invalid ${message}` };
}

/** A run whose process died, hung or ran out of memory. Its shape says how the process ended. */
export function lostFigures({ lost, wallSeconds }: LostRun): RunFigures {
  const message = `its process ${lost}`;
  const shape = `lost ${truncated(message.replaceAll(/\d+(?:\.\d+)?/gu, '…'), 160)}`;
  return { ...nothing, verdict: 'lost', wallSeconds, findings: [{ class: 'crash', property: '', message }], shape };
}

/** The shape of an aborted run. */
export const abortShape = (code: AbortCode): string => `aborted ${code}`;

/** An aborted run of a hunt. It is stored as `lost`, which no ledger and no queue reuses. */
export function abortedFigures({ code, message }: Abort, wallSeconds: number): RunFigures {
  const findings = [{ class: 'aborted', property: '', message }] as const;
  return { ...nothing, verdict: 'lost', wallSeconds, findings, shape: abortShape(code) };
}

/** Whether a run of a hunt was aborted. */
export function isAborted({ findings }: Pick<RunFigures, 'findings'>): boolean {
  return findings[0]?.class === 'aborted';
}
