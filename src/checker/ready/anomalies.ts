/** Turns an anomaly into the outcome of a property, with facts and a timeline of its calls. */
import type { Fact, PropertyOutcome } from '../../kernel/properties.ts';
import type { TimelineCall } from '../../kernel/verdicts/call-timeline.ts';
import { tokenWords } from '../history/tokens.ts';
import type { Anomaly, Call } from './calls.ts';
import { isReading } from './mapping.ts';

const shownCallsMax = 8;

/** A call for a message, such as `add("v3") at copy-01`. */
export const describeCall = ({ called, node }: Call): string => `${called.words} at ${node}`;

/** The anomaly of a read that returned an item which none of `writes` can have written. */
export function unexpectedItem(read: Call, item: string, writes: readonly Call[]): Anomaly {
  const declined = writes.findLast(({ status }) => status === 'declined');
  const reason = declined === undefined ? 'no call had written it' : `${describeCall(declined)} was declined`;
  return {
    because: `${item} is unexpected: ${describeCall(read)} returned it, but ${reason}`,
    wrong: read,
    related: declined === undefined ? [] : [declined],
  };
}

/** The violation that reports an anomaly. */
export function reportAnomaly({ because, wrong, related }: Anomaly): PropertyOutcome {
  const all = [...new Set([wrong, ...related])];
  const shown = all.slice(0, shownCallsMax).sort((a, b) => a.beginTick - b.beginTick);
  const facts = shown
    .filter(hasOutcome)
    .sort((a, b) => a.endTick - b.endTick)
    .map(factOfEnd);

  return {
    applies: true,
    holds: false,
    because: tokenWords(because) + describeRetry(shown),
    facts,
    failedAt: facts.at(-1)!,
    timeline: { calls: drawCalls(shown, wrong), omitted: all.length - shown.length },
  };
}

/** Names a write that its system may have got twice. */
function describeRetry(calls: readonly Call[]): string {
  const retried = calls.find(({ verb, retryReason }) => retryReason !== undefined && !isReading(verb));
  return retried === undefined ? '' : `; ${retried.called.words} was retried (${retried.retryReason})`;
}

const hasOutcome = ({ status }: Call): boolean => status === 'acknowledged' || status === 'declined';

function factOfEnd({ called, ended, status }: Call): Fact {
  const answer = ended!.words === '' ? 'was answered' : `returned ${ended!.words}`;
  return { ...ended!, words: `${called.words} ${status === 'declined' ? 'was declined' : answer}` };
}

function drawCalls(calls: readonly Call[], wrong: Call): TimelineCall[] {
  const outcomes = { acknowledged: 'answered', declined: 'declined', open: 'open', pending: 'open' } as const;
  const columns = calls
    .flatMap((call) => (hasOutcome(call) ? [call.beginTick, call.endTick] : [call.beginTick]))
    .sort((a, b) => a - b);

  return calls.map((call) => {
    const { client, node, called, ended } = call;
    return {
      client,
      node,
      words: ended === null || ended.words === '' ? called.words : `${called.words} → ${ended.words}`,
      outcome: call === wrong ? 'unexplained' : outcomes[call.status],
      calledAt: called.at,
      endedAt: hasOutcome(call) ? ended!.at : null,
      from: columns.indexOf(call.beginTick),
      to: hasOutcome(call) ? columns.indexOf(call.endTick) : columns.length,
    };
  });
}
