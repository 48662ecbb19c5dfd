/** Buttons to step through events, go to the next finding, and zoom. */
import type { JSX } from 'preact';
import { momentWords, rangeWords } from '../diagram/time-scale.ts';
import { findingEvents, type Explorer } from '../state/explorer.ts';

export function Transport({ explorer }: { readonly explorer: Explorer }): JSX.Element {
  const findings = findingEvents((explorer.selected.value?.run ?? explorer.run.value)?.summary);
  const at = explorer.selectedAt();
  const { from, to } = explorer.view.value;
  return (
    <div class="transport" role="toolbar" aria-label="Steps">
      <Press name="Previous event" keys="←" press={() => explorer.step(-1)}>
        ◀
      </Press>
      <Press name="Next event" keys="→" press={() => explorer.step(1)}>
        ▶
      </Press>
      <output class="now" aria-label="Moment">
        {at === undefined ? rangeWords(Math.max(from, 0), Math.min(to, explorer.endUs.value)) : momentWords(at)}
      </output>
      {explorer.run.value?.summary.story === undefined ? null : (
        <button type="button" onClick={explorer.showStory}>
          Show the story
        </button>
      )}
      {findings.length === 0 ? null : (
        <button type="button" title="Next finding (N)" onClick={() => explorer.toFinding(1)}>
          Next finding<small>{findings.length}</small>
        </button>
      )}
      <span class="space" />
      <Press name="Zoom out" keys="−" press={() => explorer.zoom(1.6)}>
        −
      </Press>
      <Press name="Zoom in" keys="+" press={() => explorer.zoom(1 / 1.6)}>
        +
      </Press>
      <button type="button" title="Whole run (0)" onClick={explorer.fit}>
        Whole run
      </button>
    </div>
  );
}

interface PressProps {
  readonly name: string;
  readonly keys: string;
  readonly press: () => void;
  readonly children: string;
}

function Press({ name, keys, press, children }: PressProps): JSX.Element {
  return (
    <button type="button" class="icon" aria-label={name} title={`${name} (${keys})`} onClick={press}>
      {children}
    </button>
  );
}
