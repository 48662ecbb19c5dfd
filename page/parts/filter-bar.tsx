/** Filters by role and event kind; the message kinds are also the diagram's legend. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { Explorer } from '../state/explorer.ts';
import type { KindCount } from '../state/kind-colours.ts';
import { isFiltering, noFilter } from '../trace/event-filter.ts';

const kindsMax = 6;

/** The set with a word put in or taken out. */
function toggled(words: ReadonlySet<string>, word: string): ReadonlySet<string> {
  const next = new Set(words);
  if (!next.delete(word)) next.add(word);
  return next;
}

export function FilterBar({ explorer }: { readonly explorer: Explorer }): JSX.Element | null {
  const [isWhole, setWhole] = useState(false);
  const run = explorer.run.value;
  if (run === undefined) return null;
  const filter = explorer.filter.value;
  const kinds = explorer.kinds.value;
  const [shown, held] = [run.shown.value.count, run.window.value.columns.count];
  const roles = [...Map.groupBy(run.summary.nodes, ({ role }) => role)];
  const change = (part: Partial<typeof filter>): void => {
    explorer.filter.value = { ...filter, ...part };
  };
  return (
    <div class="filters" role="toolbar" aria-label="Filters">
      <div class="group" role="group" aria-label="Roles">
        {roles.map(([role, nodes]) => (
          <button
            key={role}
            type="button"
            class="chip"
            aria-pressed={!filter.hiddenRoles.has(role)}
            onClick={() => change({ hiddenRoles: toggled(filter.hiddenRoles, role) })}
          >
            {role} <small>{nodes.length}</small>
          </button>
        ))}
      </div>
      <div class="group" role="group" aria-label="Kinds of events">
        {kinds.slice(0, isWhole ? kinds.length : kindsMax).map((kind) => (
          <KindChip
            key={kind.kind}
            kind={kind}
            isShown={!filter.hiddenKinds.has(kind.kind)}
            toggle={() => change({ hiddenKinds: toggled(filter.hiddenKinds, kind.kind) })}
          />
        ))}
        {kinds.length <= kindsMax ? null : (
          <button type="button" class="link" onClick={() => setWhole(!isWhole)}>
            {isWhole ? 'fewer' : `${kinds.length - kindsMax} more`}
          </button>
        )}
      </div>
      {isFiltering(filter) ? (
        <button type="button" class="link" onClick={() => change(noFilter)}>
          show all{' '}
          <small>
            {shown.toLocaleString('en')} of {held.toLocaleString('en')}
          </small>
        </button>
      ) : null}
    </div>
  );
}

interface KindChipProps {
  readonly kind: KindCount;
  readonly isShown: boolean;
  readonly toggle: () => void;
}

function KindChip({ kind, isShown, toggle }: KindChipProps): JSX.Element {
  return (
    <button
      type="button"
      class="chip"
      aria-pressed={isShown}
      onClick={toggle}
      title={`${kind.count.toLocaleString('en')} events`}
    >
      <i class={kind.isMessage ? 'dot' : 'tick'} style={{ background: `var(--${kind.colour})` }} />
      {kind.kind}
    </button>
  );
}
