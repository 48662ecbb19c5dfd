/** The search field: typing filters by kind and node, and Enter searches the contents of events. */
import type { JSX } from 'preact';
import type { Explorer } from '../state/explorer.ts';
import type { Search } from '../state/search.ts';

export function SearchField({
  explorer,
  search,
}: {
  readonly explorer: Explorer;
  readonly search: Search;
}): JSX.Element | null {
  if (explorer.run.value === undefined) return null;
  const { text } = explorer.filter.value;
  const filter = (wanted: string): void => {
    explorer.filter.value = { ...explorer.filter.value, text: wanted };
  };
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    void search.start(text);
    filter('');
  };
  return (
    <form role="search" onSubmit={submit}>
      {text === '' ? null : (
        <button type="submit" class="link">
          search event contents ↵
        </button>
      )}
      <input
        type="search"
        id="filter-text"
        placeholder="Filter by kind or node"
        value={text}
        aria-label="Filter by kind or node"
        onInput={({ currentTarget }) => filter(currentTarget.value)}
      />
    </form>
  );
}
