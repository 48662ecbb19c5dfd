/**
 * A system's own view of the open run, in place of the diagram. The system describes its pages
 * (src/authoring/actors/system-view.ts).
 */
import type { JSX } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { OfferedView, ShownPage } from '../../src/explorer/view-api.ts';
import type { Explorer } from '../state/explorer.ts';
import type { RunOnPage } from '../state/run-on-page.ts';
import { secondsText, type Links } from './cells.tsx';
import { columnWidth, Graph } from './graph.tsx';
import { FactsAndTables, Filter, Menu } from './page-parts.tsx';
import { Replay } from './replay.tsx';

/**
 * A run in progress is read from its start for each answer, so the page rests several times as long as an answer took.
 */
const restMsMin = 1_000;
const restPerWork = 4;
const columnsMax = 100;

type Parameters = Readonly<Record<string, string | number>>;

/** The latest answer, or the reason why there is none. Nothing is asked while `parameters` is undefined. */
function usePage(run: RunOnPage, system: string, parameters: Parameters | undefined): ShownPage | string | undefined {
  const [answer, setAnswer] = useState<ShownPage | string>();
  const asked = JSON.stringify(parameters);
  useEffect(() => {
    if (asked === undefined) return undefined;
    const obsolete = new AbortController();
    let again: ReturnType<typeof setTimeout> | undefined;
    const ask = async (): Promise<void> => {
      const beganMs = performance.now();
      const shown = await run.source
        .view(run.summary.run, system, JSON.parse(asked), obsolete.signal)
        .catch(({ message }: Error) => message);
      if (obsolete.signal.aborted) return;
      setAnswer(shown);
      if (!run.hasEnded) again = setTimeout(ask, Math.max(restMsMin, (performance.now() - beganMs) * restPerWork));
    };
    void ask();
    return () => {
      obsolete.abort();
      clearTimeout(again);
    };
  }, [run, system, asked]);
  return answer;
}

/** How many columns of a graph fit into an element; undefined until it has been laid out. */
function useColumns(body: { readonly current: HTMLElement | null }): number | undefined {
  const [columns, setColumns] = useState<number>();
  useEffect(() => {
    const sizes = new ResizeObserver(([size]) =>
      setColumns(Math.min(columnsMax, Math.floor(size!.contentRect.width / columnWidth))),
    );
    sizes.observe(body.current!);
    return () => sizes.disconnect();
  }, []);
  return columns;
}

interface SystemViewProps {
  readonly explorer: Explorer;
  readonly run: RunOnPage;
  readonly view: OfferedView;
}

export function SystemView({ explorer, run: first, view: { system, title, menu } }: SystemViewProps): JSX.Element {
  const [showsSecond, showSecond] = useState(false);
  const second = explorer.beside.value;
  const run = showsSecond ? (second ?? first) : first;
  const page = explorer.tab.value?.page ?? menu[0]!.page;
  const body = useRef<HTMLDivElement>(null);
  const columns = useColumns(body);
  // The filter and the positions belong to one page.
  const [chosen, choose] = useState<Parameters>({ page });
  const parameters = chosen['page'] === page ? chosen : { page };
  const shown = usePage(run, system, columns === undefined ? undefined : { ...parameters, columns });

  const shownPage = typeof shown === 'object' ? shown.page : undefined;
  useLayoutEffect(() => void body.current!.scrollTo(0, 0), [shownPage]);
  const links: Links = {
    toPage: (to) => explorer.openTab({ system, page: to }),
    toEvent: (event, atUs) => explorer.select(run, event, atUs),
  };
  const move = (name: string, from: number): void => choose({ ...parameters, [name]: from });
  return (
    <div class="system-view" role="region" aria-label={title}>
      <nav aria-label={`Pages of ${title}`}>
        <Menu menu={menu} page={page} links={links} />
        {second === undefined ? null : (
          <select
            aria-label="Shown run"
            onChange={({ currentTarget }) => showSecond(currentTarget.selectedIndex === 1)}
          >
            {[first, second].map((one, index) => (
              <option key={index} selected={one === run}>
                {one.summary.run}
              </option>
            ))}
          </select>
        )}
        <Filter text={parameters['filter'] ?? ''} change={(filter) => choose({ page, filter })} />
      </nav>
      <div ref={body} class="pages" tabIndex={0}>
        {typeof shown === 'object' ? (
          <Page shown={shown} run={run} selectedUs={explorer.selectedAt()} links={links} move={move} />
        ) : (
          <p class={shown === undefined ? 'waiting quiet' : 'bad'} role="status">
            {shown ?? 'Reading the observations of the run…'}
          </p>
        )}
      </div>
    </div>
  );
}

interface PageProps {
  readonly shown: ShownPage;
  readonly run: RunOnPage;
  readonly selectedUs: number | undefined;
  readonly links: Links;
  readonly move: (parameter: string, from: number) => void;
}

function Page({ shown, run, selectedUs, links, move }: PageProps): JSX.Element {
  const { page, title, lead, graph, replay, readUntilUs } = shown;
  return (
    <>
      <h2>{title}</h2>
      <p class="quiet">{lead}</p>
      {readUntilUs === null ? null : (
        <p class="alert">The run is too long for this view, which ends at {secondsText(readUntilUs)}.</p>
      )}
      {graph === null ? null : <Graph graph={graph} page={page} links={links} move={(from) => move('column', from)} />}
      {replay === undefined ? null : (
        <Replay replay={replay} run={run} selectedUs={selectedUs} links={links} move={move} />
      )}
      <FactsAndTables shown={shown} links={links} move={move} />
    </>
  );
}
