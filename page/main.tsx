/** The page's entry point: opens what the URL names, and keeps the URL up to date. */
import { effect } from '@preact/signals';
import { render } from 'preact';
import { storyStyle } from '../src/report/story/view.ts';
import { App } from './app.tsx';
import { PageSimulator } from './simulator/simulator.ts';
import { readPlace, writePlace } from './state/address.ts';
import { Client } from './state/client.ts';
import { EventLoader } from './state/event-on-page.ts';
import { Explorer } from './state/explorer.ts';
import { Hunts } from './state/hunts.ts';
import { Jobs } from './state/jobs.ts';
import { PageBranches } from './state/page-branches.ts';
import { installTextHook } from './state/printed-text.ts';
import { Search } from './state/search.ts';
import { followTheme } from './state/theme.ts';

/** Debounces updates of the URL during panning. */
const addressDelayMs = 250;

followTheme();
installTextHook();
const storySheet = new CSSStyleSheet();
storySheet.replaceSync(storyStyle);
document.adoptedStyleSheets.push(storySheet);
const client = new Client(new URL(location.href).searchParams.get('token') ?? '');
const explorer = new Explorer(client, new PageSimulator());
const loader = new EventLoader(explorer);
const jobs = new Jobs(explorer);
const hunts = new Hunts(explorer);
const branches = new PageBranches(explorer, jobs);
const search = new Search(explorer);
render(
  <App explorer={explorer} loader={loader} jobs={jobs} hunts={hunts} branches={branches} search={search} />,
  document.body,
);
loader.follow();
jobs.listen();
void hunts.resume();
await openAddress();
keepAddress();
addEventListener('hashchange', () => void openAddress());

/** Opens what the address names, or else the run that the server was started with. */
async function openAddress(): Promise<void> {
  const place = readPlace(location.hash);
  const { run } = place;
  if (run !== undefined) return explorer.open({ ...place, run });
  const session = await explorer.attempt('Looking for a run', () => client.session());
  if (typeof session?.run === 'string') return explorer.open({ ...place, run: session.run });
  explorer.error.value ??= session?.refusal ?? undefined;
  return undefined;
}

/** A replaced address makes no entry in the history and is no `hashchange`. */
function keepAddress(): void {
  let waiting: ReturnType<typeof setTimeout> | undefined;
  effect(() => {
    const [run, beside, selected, view] = [
      explorer.run.value,
      explorer.beside.value,
      explorer.selected.value,
      explorer.view.value,
    ];
    // A run that the page itself has made cannot be opened by its name.
    if (run === undefined || !explorer.isStored(run)) return;
    const isBesideStored = beside !== undefined && explorer.isStored(beside);
    document.title = `${run.summary.scenario} · Orrery`;
    const hash = writePlace({
      run: run.summary.run,
      view,
      ...(explorer.tab.value === undefined ? {} : { tab: explorer.tab.value }),
      ...(isBesideStored ? { beside: beside.summary.run } : {}),
      ...(selected === undefined || !explorer.isStored(selected.run)
        ? {}
        : { event: selected.event, isBeside: selected.run === beside }),
    });
    clearTimeout(waiting);
    waiting = setTimeout(() => history.replaceState(null, '', hash), addressDelayMs);
  });
}
