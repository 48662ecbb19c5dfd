/** The header: the open run, its verdict, and navigation. */
import type { JSX } from 'preact';
import type { Explorer } from '../state/explorer.ts';
import type { Jobs } from '../state/jobs.ts';
import type { Search } from '../state/search.ts';
import { SearchField } from './search-field.tsx';
import { Verdict } from './verdict.tsx';

interface HeadProps {
  readonly explorer: Explorer;
  readonly jobs: Jobs;
  readonly search: Search;
  readonly openRuns: () => void;
  readonly openHelp: () => void;
}

export function Head({ explorer, jobs, search, openRuns, openHelp }: HeadProps): JSX.Element {
  const summary = explorer.run.value?.summary;
  const error = explorer.error.value ?? (jobs.isLost.value ? 'The server does not answer. Is `orrery ui` still running?' : undefined);
  const running = jobs.running.value.find(({ job }) => job !== jobs.watched.value);
  return (
    <header class="head">
      <h1>{summary?.scenario ?? 'Orrery'}</h1>
      {summary === undefined ? null : <>
        <span class="quiet">seed {summary.seed}</span>
        <Verdict verdict={summary.verdict} />
        {summary.isPartial ? <span class="alert">cut short</span> : null}
      </>}
      {error === undefined ? null : <p class="error" role="alert">{error}</p>}
      <span class="space" />
      {running === undefined ? null : (
        <button type="button" class="link" onClick={() => jobs.watch(running.job)}>{running.scenario} is running</button>
      )}
      <SearchField explorer={explorer} search={search} />
      <button type="button" onClick={openRuns}>Runs</button>
      <button type="button" class="icon" aria-label="Keys" title="Keys (?)" onClick={openHelp}>?</button>
    </header>
  );
}
