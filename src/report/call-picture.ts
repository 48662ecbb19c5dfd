/** The calls that break linearizability as a picture, for the report of a run and for the explorer. */
import { h, type JSX } from 'preact';
import { printable } from '../kernel/text/plain-words.ts';
import {
  describeOmittedCalls,
  outcomeRemarks,
  describeCallSpan,
  type CallTimeline,
  type TimelineCall,
} from '../kernel/verdicts/call-timeline.ts';

const barStyles = {
  answered: { background: 'var(--link)' },
  unexplained: { background: 'var(--bad)' },
  declined: { border: '1px solid var(--quiet)' },
  open: { border: '1px dashed var(--link)', borderRight: 'none' },
} as const;

const note = { color: 'var(--quiet)', fontSize: '12px' };

/** One bar for each call. The styles are inline, because the two pages share only the variables of their theme. */
export function CallPicture({ timeline: { calls, omitted } }: { readonly timeline: CallTimeline }): JSX.Element {
  const last = Math.max(1, ...calls.map(({ to }) => to));
  const style = { display: 'grid', gap: '8px', margin: '10px 0', maxWidth: '720px', overflowWrap: 'anywhere' };
  const rest = omitted === 0 ? '' : `, ${describeOmittedCalls(omitted)} not shown`;
  return h(
    'div',
    { role: 'group', 'aria-label': 'Timeline of the calls that matter', style },
    ...calls.map((call) => rowOf(call, last)),
    h('div', { style: note }, `The calls that matter${rest}. Time runs to the right, in order but not to scale.`),
  );
}

function rowOf(call: TimelineCall, last: number): JSX.Element {
  const { client, node, words, outcome, from, to } = call;
  const share = (places: number): string => `${((100 * places) / last).toFixed(2)}%`;
  const bar = { ...barStyles[outcome], marginLeft: share(from), width: share(to - from), height: '10px' };
  const emphasis = outcome === 'unexplained' ? { color: 'var(--bad)', fontWeight: '600' } : { color: 'var(--ink)' };
  const heading = { display: 'flex', flexWrap: 'wrap', justifyContent: 'space-between', columnGap: '12px' };
  return h(
    'div',
    null,
    h(
      'div',
      { style: heading },
      h('span', { style: { fontSize: '13px', ...emphasis } }, printable(words) + outcomeRemarks[outcome]),
      h('span', { style: note }, printable(`${client} at ${node}, ${describeCallSpan(call)}`)),
    ),
    h('div', { style: { background: 'var(--grid)', marginTop: '2px' } }, h('div', { style: bar })),
  );
}
