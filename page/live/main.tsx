/** A system's view of a running network (src/explorer/live-view.ts). The address names the open page. */
import { effect, signal } from '@preact/signals';
import { render, type JSX } from 'preact';
import type { LiveAnswer } from '../../src/explorer/view-api.ts';
import { Client } from '../state/client.ts';
import { followTheme } from '../state/theme.ts';
import type { Links } from '../system-view/cells.tsx';
import { FactsAndTables, Filter, Menu } from '../system-view/page-parts.tsx';

const refreshMs = 1_000;

const pageInAddress = (): string => new URLSearchParams(location.hash.slice(1)).get('page') ?? '';

const client = new Client(new URL(location.href).searchParams.get('token') ?? '');
/** The page, its filter and the positions in its tables. */
const asked = signal<Readonly<Record<string, string>>>({ page: pageInAddress() });
const answer = signal<LiveAnswer | undefined>(undefined);
/** Why the server gave no answer. */
const failure = signal<string | undefined>(undefined);

const links: Links = {
  toPage(page) {
    location.hash = String(new URLSearchParams({ page }));
  },
  toEvent() {},
};

function move(name: string, from: number): void {
  asked.value = { ...asked.value, [name]: String(from) };
}

function filterBy(filter: string): void {
  asked.value = { page: pageInAddress(), filter };
}

function keepAsking(): () => void {
  const path = `view?${new URLSearchParams(asked.value)}`;
  let isObsolete = false;
  const ask = async (): Promise<void> => {
    if (isObsolete) return;
    const given = await client.json<LiveAnswer>(path).catch(({ message }: Error) => message);
    if (isObsolete) return;
    failure.value = typeof given === 'string' ? given : undefined;
    if (typeof given !== 'string') answer.value = given;
    setTimeout(ask, refreshMs);
  };
  void ask();
  return () => {
    isObsolete = true;
  };
}

function Page(): JSX.Element {
  const shown = answer.value?.reading?.shown;
  if (shown === undefined) return <p class="quiet">Waiting for the network…</p>;
  if (shown === null) return <p class="quiet">The network does not have this, or no longer has it.</p>;
  return (
    <>
      <h2>{shown.title}</h2>
      <p class="quiet">{shown.lead}</p>
      <FactsAndTables shown={shown} links={links} move={move} />
    </>
  );
}

function App(): JSX.Element {
  const { title = 'Orrery', menu = [], reading = null, problem = null } = answer.value ?? {};
  const alert = failure.value ?? problem;
  const hasAge = reading !== null && failure.value === undefined;
  return (
    <>
      <header class="head">
        <h1>{title}</h1>
        <small>{reading?.source}</small>
        {hasAge ? <small>Read {Math.round(reading.ageMs / 1_000)} s ago.</small> : null}
      </header>
      {alert === null ? null : (
        <p class="problem bad" role="alert">
          {alert}
        </p>
      )}
      <main>
        <div class="system-view">
          <nav aria-label="Pages">
            <Menu menu={menu} page={asked.value['page'] || menu[0]?.page} links={links} />
            <Filter text={asked.value['filter'] ?? ''} change={filterBy} />
          </nav>
          <div key={reading?.shown?.page} class="pages" tabIndex={0}>
            <Page />
          </div>
        </div>
      </main>
    </>
  );
}

followTheme();
addEventListener('hashchange', () => {
  asked.value = { page: pageInAddress() };
});
effect(keepAsking);
render(<App />, document.body);
