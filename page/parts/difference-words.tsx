/** Compares two runs: verdicts, figures, and the first difference of their traces. */
import type { JSX } from 'preact';
import type { RunSummary } from '../../src/server/explorer/api.ts';
import { durationWords, momentWords } from '../diagram/time-scale.ts';
import type { Explorer } from '../state/explorer.ts';
import { SaveScenario } from './save-scenario.tsx';
import { Verdict } from './verdict.tsx';

export function DifferenceWords({ explorer }: { readonly explorer: Explorer }): JSX.Element | null {
  const [run, beside, difference] = [explorer.run.value, explorer.beside.value, explorer.difference.value];
  if (run === undefined || beside === undefined) return null;
  const at = difference?.atUs ?? undefined;
  const [finding] = beside.summary.findings;
  return (
    <section class="difference" aria-label="Two runs">
      <header>
        <h3>Two runs</h3>
        <button type="button" onClick={() => explorer.closeBeside()}>Close comparison</button>
      </header>
      <table><tbody>
        <tr><td>above</td><td>{run.summary.run}</td><td><Verdict verdict={run.summary.verdict} /></td></tr>
        <tr>
          <td>below</td>
          <td>{beside.summary.edits.join('; ') || beside.summary.run}</td>
          <td><Verdict verdict={beside.summary.verdict} /></td>
        </tr>
      </tbody></table>
      <Figures above={run.summary} below={beside.summary} />
      {at === undefined ? <p>{difference === undefined ? 'Traces of different nodes are not compared.' : 'The traces are equal.'}</p> : (
        <p>The traces diverge at <button type="button" class="link" onClick={() => showMoment(explorer, at)}>{momentWords(at)}</button>.</p>
      )}
      {finding === undefined ? null : (
        <button type="button" class="link" onClick={() => explorer.select(beside, finding.event, finding.atUs)}>
          Below: {finding.message}
        </button>
      )}
      {difference === undefined || at === undefined ? null : (
        <details><summary>In the traces</summary>{difference.words.map((line) => <p key={line} class="quiet">{line}</p>)}</details>
      )}
      {explorer.isStored(beside) ? null : <SaveScenario explorer={explorer} run={beside} />}
    </section>
  );
}

const figures: readonly (readonly [string, (summary: RunSummary) => string | number])[] = [
  ['seed', ({ seed }) => seed],
  ['nodes', ({ nodes }) => nodes.length],
  ['faults', ({ faults }) => faults.length],
  ['events', ({ events }) => events.toLocaleString('en')],
  ['messages', ({ messages }) => messages?.toLocaleString('en') ?? '–'],
  ['time', ({ endUs }) => durationWords(endUs)],
  ['findings', ({ findings }) => findings.map((finding) => finding.property || finding.class).join('; ') || 'none'],
];

/** Figures of both runs; equal ones are dimmed. */
function Figures({ above, below }: { readonly above: RunSummary; readonly below: RunSummary }): JSX.Element {
  return (
    <table class="figures">
      <thead><tr><td /><th>above</th><th>below</th></tr></thead>
      <tbody>{figures.map(([name, of]) => (
        <tr key={name} class={of(above) === of(below) ? 'quiet' : ''}><th>{name}</th><td>{of(above)}</td><td>{of(below)}</td></tr>
      ))}</tbody>
    </table>
  );
}

/** Brings a moment into the middle, close enough to tell its events apart. */
function showMoment(explorer: Explorer, at: number): void {
  const half = Math.min(explorer.endUs.value / 100, 250_000);
  explorer.look({ from: at - half, to: at + half });
}
