/** What the programs of a run have printed. A line leads to its step. */
import type { JSX } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { ProgramLog } from '../../src/explorer/api.ts';
import type { Explorer } from '../state/explorer.ts';
import type { RunOnPage } from '../state/run-on-page.ts';

const [linesAtFirst, linesMax] = [200, 5_000];

interface LogViewProps {
  readonly explorer: Explorer;
  readonly run: RunOnPage;
}

export function LogView({ explorer, run }: LogViewProps): JSX.Element {
  const [wanted, want] = useState({ node: '', text: '', limit: linesAtFirst });
  const [log, setLog] = useState<ProgramLog>();
  const { node, text, limit } = wanted;
  useEffect(() => {
    let isWanted = true;
    void explorer.attempt('Reading the log', async () => {
      const answer = await run.source.log(run.summary.run, { text, limit, node: node === '' ? undefined : node });
      if (isWanted) setLog(answer);
    });
    return () => void (isWanted = false);
  }, [explorer, run, node, text, limit]);
  return (
    <details class="log" open>
      <summary>
        Log <small>{log === undefined ? '' : `${(log.lines.length + log.earlier).toLocaleString('en')} lines`}</small>
      </summary>
      <div class="log-filter">
        <select aria-label="Log of" onChange={({ currentTarget }) => want({ ...wanted, node: currentTarget.value })}>
          <option value="">all nodes</option>
          {run.summary.nodes.map(({ id }) => (
            <option key={id}>{id}</option>
          ))}
        </select>
        <input
          type="search"
          placeholder="Filter the log"
          aria-label="Filter the log"
          onInput={({ currentTarget }) => want({ ...wanted, text: currentTarget.value })}
        />
      </div>
      {log === undefined ? null : (
        <Lines
          explorer={explorer}
          run={run}
          log={log}
          more={limit < linesMax ? () => want({ ...wanted, limit: linesMax }) : undefined}
        />
      )}
    </details>
  );
}

interface LinesProps extends LogViewProps {
  readonly log: ProgramLog;
  readonly more: (() => void) | undefined;
}

function Lines({ explorer, run, log: { lines, earlier, dropped }, more }: LinesProps): JSX.Element {
  const list = useRef<HTMLOListElement>(null);
  const selected = explorer.selected.value;
  const event = selected?.run === run ? selected.event : undefined;
  // The list shows the last line up to the selected step.
  useLayoutEffect(() => {
    const box = list.current!;
    const row = [...box.querySelectorAll<HTMLElement>('li[data-event]')].findLast(
      ({ dataset }) => Number(dataset['event']) <= (event ?? Infinity),
    );
    const top = row?.offsetTop ?? 0;
    const bottom = top + (row?.offsetHeight ?? 0);
    if (top < box.scrollTop || bottom > box.scrollTop + box.clientHeight) box.scrollTop = bottom - box.clientHeight;
  }, [lines, event]);
  return (
    <ol ref={list} aria-label="Log">
      {dropped === 0 ? null : <li class="quiet">The first {dropped} lines of the run are only in `orrery export`.</li>}
      {earlier === 0 ? null : (
        <li class="quiet">
          {more === undefined ? (
            `${earlier} earlier lines: filter to see them`
          ) : (
            <button type="button" class="link" onClick={more}>
              show {earlier} earlier lines
            </button>
          )}
        </li>
      )}
      {lines.map((one, index) => (
        <li key={index} data-event={one.event}>
          <button
            type="button"
            aria-current={one.event === event}
            onClick={() => explorer.select(run, one.event, one.atUs)}
          >
            <span class="quiet">
              {(one.atUs / 1e6).toFixed(3)} {one.node}
            </span>{' '}
            <span class={one.isError ? 'bad' : undefined}>{one.line}</span>
          </button>
        </li>
      ))}
    </ol>
  );
}
