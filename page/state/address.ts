/** Encodes runs, selection and view in the URL fragment, so that links can be shared. */
import type { TimeView } from '../diagram/time-scale.ts';

/** A system's own view of the run, and a page of it. */
export interface Tab {
  readonly system: string;
  readonly page?: string;
}

export interface Place {
  readonly run?: string;
  /** The run that is shown beside it. */
  readonly beside?: string;
  /** Sequence number of the selected event. */
  readonly event?: number;
  /** Whether the event belongs to the compared run. */
  readonly isBeside?: boolean;
  readonly view?: TimeView;
  readonly tab?: Tab;
}

/** Reads a hash; what is not understood is left out. */
export function readPlace(hash: string): Place {
  const words = new URLSearchParams(hash.replace(/^#/u, ''));
  const [run, beside] = [words.get('run'), words.get('beside')];
  const event = wholeNumber(words.get('event') ?? words.get('event-beside'));
  const [from, to] = (words.get('time') ?? '').split('-').map(wholeNumber);
  const [system, page] = [words.get('tab'), words.get('page')];
  return {
    ...(run === null ? {} : { run }),
    ...(beside === null ? {} : { beside }),
    ...(event === undefined ? {} : { event, isBeside: words.has('event-beside') }),
    ...(from === undefined || to === undefined || from >= to ? {} : { view: { from, to } }),
    ...(system === null ? {} : { tab: { system, ...(page === null ? {} : { page }) } }),
  };
}

function wholeNumber(text: string | null): number | undefined {
  return text !== null && /^\d{1,15}$/u.test(text) ? Number(text) : undefined;
}

/** Writes a hash that `readPlace` understands. */
export function writePlace({ run, beside, event, isBeside, view, tab }: Place): string {
  const words = new URLSearchParams();
  if (run !== undefined) words.set('run', run);
  if (beside !== undefined) words.set('beside', beside);
  if (event !== undefined) words.set(isBeside === true ? 'event-beside' : 'event', String(event));
  if (view !== undefined) {
    words.set('time', `${Math.max(0, Math.round(view.from))}-${Math.max(1, Math.round(view.to))}`);
  }
  if (tab !== undefined) words.set('tab', tab.system);
  if (tab?.page !== undefined) words.set('page', tab.page);
  // Slashes are valid in a fragment, and keep the names of runs readable.
  return `#${words.toString().replaceAll('%2F', '/')}`;
}
