/** A run in progress: its latest measures and observations, and a cancel button. */
import type { JSX } from 'preact';
import { durationWords, momentWords } from '../diagram/time-scale.ts';
import type { Jobs } from '../state/jobs.ts';

export function JobView({ jobs }: { readonly jobs: Jobs }): JSX.Element | null {
  const job = jobs.job.value;
  if (job === undefined) return null;
  const { scenario, seed, state, message, events, atUs, round, rounds, measures, branchOf, world } = job;
  const cancel = (): void => void jobs.cancel(job.job);
  const isCancelled = jobs.cancelled.value.has(job.job);
  const isUnderWay = state === 'waiting' || state === 'running';
  return (
    <section class="job" aria-label="Run in progress" aria-live="off">
      <header>
        <h3>
          {branchOf === null ? scenario : `Branch of ${branchOf}`} <small>seed {seed}</small>
        </h3>
        {isUnderWay ? (
          <button type="button" disabled={isCancelled} onClick={cancel}>
            {isCancelled ? 'Cancelling…' : 'Cancel'}
          </button>
        ) : (
          <button type="button" onClick={() => jobs.watch(undefined)}>
            Close
          </button>
        )}
      </header>
      {rounds === null ? null : <progress aria-label="Rounds" value={round ?? 0} max={rounds} />}
      {rounds === null && isUnderWay ? <progress aria-label="In progress" /> : null}
      <dl class="facts">
        <div>
          <dt>state</dt>
          <dd>{state}</dd>
        </div>
        {rounds === null ? null : (
          <div>
            <dt>round</dt>
            <dd>
              {round ?? 0} of {rounds}
            </dd>
          </div>
        )}
        <div>
          <dt>events</dt>
          <dd>{events.toLocaleString('en')}</dd>
        </div>
        <div>
          <dt>{world === 'sim' ? 'virtual time' : 'time'}</dt>
          <dd>{durationWords(atUs)}</dd>
        </div>
        {Object.entries(measures).map(([name, value]) => (
          <div key={name}>
            <dt>{name}</dt>
            <dd>{Number(value.toPrecision(4))}</dd>
          </div>
        ))}
      </dl>
      {message === '' ? null : <p class={state === 'refused' ? 'bad' : 'quiet'}>{message}</p>}
      <ol class="observations">
        {jobs.observations.value.map((one, index) => (
          <li key={index}>
            <span class="quiet">{momentWords(one.atUs, 1e3)}</span> <b>{one.node}</b> {one.words}
          </li>
        ))}
      </ol>
    </section>
  );
}
