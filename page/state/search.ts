/** Searches the contents of events, one page of results at a time. */
import { signal } from '@preact/signals';
import type { Found } from '../../src/explorer/api.ts';
import type { Explorer } from './explorer.ts';
import type { RunOnPage } from './run-on-page.ts';

const resultsPerPage = 50;

export interface SearchResults {
  readonly run: RunOnPage;
  readonly text: string;
  readonly events: Found['events'];
  /** Where to continue; null when the search is complete. */
  readonly after: number | null;
}

export class Search {
  readonly results = signal<SearchResults | undefined>();
  readonly #explorer: Explorer;

  constructor(explorer: Explorer) {
    this.#explorer = explorer;
  }

  async start(text: string): Promise<void> {
    const run = this.#explorer.run.value;
    this.results.value = undefined;
    if (run !== undefined && text.trim() !== '') await this.#fetch({ run, text: text.trim(), events: [], after: null });
  }

  async more(): Promise<void> {
    if (this.results.value !== undefined) await this.#fetch(this.results.value);
  }

  async #fetch({ run, text, events, after }: SearchResults): Promise<void> {
    await this.#explorer.attempt(`Looking for ${text}`, async () => {
      const wanted = { text, limit: resultsPerPage, ...(after === null ? {} : { after }) };
      const found = await run.source.search(run.summary.run, wanted);
      this.results.value = { run, text, events: [...events, ...found.events], after: found.after };
    });
  }
}
