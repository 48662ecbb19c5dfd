/** A verdict as a word in the colour that reports give it. */
import type { JSX } from 'preact';

/** `good` for pass, `bad` for failures, `alert` for the other verdicts. */
export function verdictTone(verdict: string): 'good' | 'bad' | 'alert' {
  if (verdict === 'pass') return 'good';
  return ['fail', 'crash', 'nondeterministic', 'stalled'].includes(verdict) ? 'bad' : 'alert';
}

/** `verdict` is null for a run in progress. */
export function Verdict({ verdict }: { readonly verdict: string | null }): JSX.Element {
  if (verdict === null) return <strong class="verdict running">running</strong>;
  return <strong class={`verdict ${verdictTone(verdict)}`}>{verdict}</strong>;
}
