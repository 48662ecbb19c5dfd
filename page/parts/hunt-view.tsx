/**
 * A hunt's progress and its distinct failures. A click on a failure runs its first seed and opens the run at its
 * story.
 */
import type { JSX } from 'preact';
import type { Hunt } from '../../src/explorer/api.ts';
import { withTimerNames } from '../../src/kernel/node/timer-names.ts';
import { counted } from '../../src/kernel/text/plain-words.ts';
import { isRunning, type Hunts } from '../state/hunts.ts';
import type { Jobs } from '../state/jobs.ts';
import { Verdict } from './verdict.tsx';

export const huntTitle = ({ scenarios }: Hunt): string => scenarios.map(({ name }) => name).join(', ');

const runsOf = (groups: readonly { readonly runs: number }[]): number =>
  groups.reduce((sum, { runs }) => sum + runs, 0);

/** `running: 37 of 1000 runs, 2 failed` */
export function huntStatus({ state, interrupted, planned, scenarios }: Hunt): string {
  const status = {
    running: 'running',
    stopping: 'stopping',
    refused: 'error',
    ended: interrupted ? 'stopped' : 'finished',
  }[state];
  const runs =
    planned === null ? counted(runsOf(scenarios), 'run') : `${runsOf(scenarios)} of ${counted(planned, 'run')}`;
  return `${status}: ${runs}, ${runsOf(scenarios.flatMap(({ failures }) => failures))} failed`;
}

export function HuntView({ hunts, jobs }: { readonly hunts: Hunts; readonly jobs: Jobs }): JSX.Element | null {
  const hunt = hunts.shown.value;
  if (hunt === undefined) return null;
  const never = hunt.state === 'ended' ? hunt.scenarios.flatMap((scenario) => scenario.never) : [];
  return (
    <section class="job" aria-label="Hunt">
      <header>
        <h3>
          Hunt in {huntTitle(hunt)} <small>seeds {hunt.seeds}</small>
        </h3>
        {isRunning(hunt) ? (
          <button type="button" disabled={hunt.state === 'stopping'} onClick={() => void hunts.stop(hunt)}>
            Stop
          </button>
        ) : (
          <button type="button" onClick={() => hunts.show(undefined)}>
            Close
          </button>
        )}
      </header>
      {isRunning(hunt) ? (
        <progress aria-label="Finished runs" value={runsOf(hunt.scenarios)} max={hunt.planned ?? 1} />
      ) : null}
      <p class="quiet">{huntStatus(hunt)}</p>
      {hunt.message === '' ? null : <p class="bad">{hunt.message}</p>}
      {never.length === 0 ? null : <p class="alert">Happened in no run: {never.join('; ')}</p>}
      <HuntFailures hunt={hunt} jobs={jobs} />
    </section>
  );
}

interface HuntFailuresProps {
  readonly hunt: Hunt;
  readonly jobs: Jobs;
  readonly onOpen?: () => void;
}

export function HuntFailures({ hunt, jobs, onOpen }: HuntFailuresProps): JSX.Element {
  // Sorted by seed and not by frequency, so that rows do not move under the pointer.
  const rows = hunt.scenarios.flatMap(({ name, file, set, failures }) =>
    failures
      .toSorted((a, b) => (a.firstSeed ?? 0) - (b.firstSeed ?? 0))
      .map((failure) => ({ name, file, set, ...failure })),
  );
  const open = async ({ file, set, firstSeed: seed }: (typeof rows)[number]): Promise<void> => {
    if (seed === undefined) return;
    // Only an override replaces a seed that the scenario file names.
    if (await jobs.startFailure({ file, seed, set: [...set, `seed=${seed}`] })) onOpen?.();
  };
  return (
    <ul class="failures">
      {rows.map((row) => (
        <li key={`${row.file} ${row.shape}`}>
          <Verdict verdict={row.verdict} />
          <div>
            {/* A run that hung or killed its worker process would do the same to the server. */}
            {row.verdict === 'lost' || row.firstSeed === undefined ? (
              row.message
            ) : (
              <button type="button" class="link" title={withTimerNames(row.shape)} onClick={() => void open(row)}>
                {row.property || row.message.split('\n')[0]}
              </button>
            )}
          </div>
          <small>
            {hunt.scenarios.length > 1 ? `${row.name}, ` : ''}
            {row.command ?? `${counted(row.runs, 'run')}, first seed ${row.firstSeed}`}
          </small>
        </li>
      ))}
    </ul>
  );
}
