/** A value as an expandable tree; bytes and long lists are truncated with a note. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { isBranch, entriesOf, leafText, summaryText, type Json } from './values.ts';

const entriesMax = 200;

interface ValueTreeProps {
  readonly name?: string;
  readonly value: Json;
  /** How many levels are open at first. */
  readonly open?: number;
}

export function ValueTree({ name, value, open = 0 }: ValueTreeProps): JSX.Element {
  const [isOpen, setOpen] = useState(open > 0);
  const label = name === undefined ? null : <span class="key">{name}</span>;
  if (!isBranch(value)) {
    return (
      <div class="leaf">
        {label}
        <span class={`value ${typeof value}`}>{leafText(value)}</span>
      </div>
    );
  }
  const entries = entriesOf(value);
  return (
    <details open={isOpen} onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>
        {label}
        <span class="quiet">{isOpen ? '' : summaryText(value)}</span>
      </summary>
      {isOpen ? (
        <div class="branch">
          {entries.slice(0, entriesMax).map(([key, inner]) => (
            <ValueTree key={key} name={key} value={inner} open={open - 1} />
          ))}
          {entries.length > entriesMax ? <div class="quiet">and {entries.length - entriesMax} more</div> : null}
        </div>
      ) : null}
    </details>
  );
}
