/** Saves the scenario of a branch that exists only in this page. */
import type { JSX } from 'preact';
import type { Explorer } from '../state/explorer.ts';
import type { RunOnPage } from '../state/run-on-page.ts';

/** What the file is called, here and in the line that runs it (page/simulator/simulated-runs.ts). */
const fileName = 'branch.yaml';

export function SaveScenario({ explorer, run }: { readonly explorer: Explorer; readonly run: RunOnPage }): JSX.Element {
  const save = async (): Promise<void> => {
    const { text } = await run.source.scenario(run.summary.run);
    const link = document.createElement('a');
    link.href = URL.createObjectURL(new Blob([text], { type: 'application/yaml' }));
    link.download = fileName;
    link.click();
    URL.revokeObjectURL(link.href);
  };
  return (
    <p class="quiet">
      This branch is lost when the page closes.{' '}
      <button type="button" class="link" onClick={() => void explorer.attempt(undefined, save)}>
        Save it as {fileName}
      </button>{' '}
      to run it anywhere: <code>{run.summary.replay}</code>
    </p>
  );
}
