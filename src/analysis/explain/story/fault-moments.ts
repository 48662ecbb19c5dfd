/** Describes what each fault did: which nodes it struck and after which step, and which messages it lost or delayed. */
import type { Fault } from '../../../faults/faults.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { counted } from '../../../kernel/text/plain-words.ts';
import { microsPerMs, microsPerSecond, type Micros } from '../../../kernel/time.ts';
import type { FaultNeed } from '../needed-faults.ts';
import { keptBack } from '../step-details.ts';
import type { Disputed } from './disputed.ts';
import type { DisruptedMessage, NodeStrike } from './fault-watch.ts';
import type { Moment, Reason } from './moments.ts';
import { formatShortList, saidWords } from './step-moments.ts';
import type { FullStep } from './step-watch.ts';

/** A fault with what it did up to the failure. */
export interface FaultImpact extends FaultNeed {
  /** Undefined for an adversary. */
  readonly fault: Fault | undefined;
  /** The fault's strikes. If the first stops or pauses a node, it has that node's last step that was not routine. */
  readonly strikes: readonly (NodeStrike & { readonly lastStep: FullStep | undefined })[];
  readonly messages: readonly DisruptedMessage[];
  /** The disputed values in the memory of the nodes that the fault stopped. */
  readonly held: readonly string[];
  /** Whether the fault had more hits than were kept. */
  readonly hasMore: boolean;
}

const groupsMax = 8;
const messageLettersMax = 44;

function durationWords(us: Micros): string {
  const [amount, unit] = us < microsPerSecond ? [us / microsPerMs, 'ms'] : [us / microsPerSecond, 's'];
  return `${Number(amount.toPrecision(3))} ${unit}`;
}

/** What had become of a message by the time of the failure. */
export function fateOf({ fates, arrivals }: DisruptedMessage): string {
  if (fates.has('altered')) return 'altered';
  if (fates.has('duplicated')) return 'duplicated';
  if (arrivals.length > 0) return 'delayed';
  return [...fates].some((fate) => fate !== 'held' && keptBack({ fate })) ? 'lost' : 'held back';
}

/**
 * One phrase for each kind and fate of message. Messages with disputed values come first, and then the rarer kinds. The
 * phrases do not mention `node`.
 */
export function messageWords(messages: readonly DisruptedMessage[], node: NodeId, disputed: Disputed): string[] {
  const groups = Map.groupBy(
    messages,
    (message) => `${fateOf(message)} ${message.kind} ${disputed.areIn(message.fields)}`,
  );
  const weight = ([first]: readonly DisruptedMessage[]): number => Number(disputed.areIn(first!.fields));
  const sorted = [...groups.values()].sort((a, b) => weight(b) - weight(a) || a.length - b.length);
  return sorted.slice(0, groupsMax).map((group) => {
    const first = group[0]!;
    const texts = new Set(group.map((message) => saidWords(message, disputed)));
    const fullText = saidWords(first, disputed);
    const what =
      texts.size === 1 && fullText.length <= messageLettersMax
        ? fullText
        : `${first.kind}${carriedWords(group, disputed)}`;
    const times = group.length === 1 ? '' : `${group.length} × `;
    const lateUs = Math.max(...group.map(({ at, arrivals }) => (arrivals.at(-1)?.at ?? at) - at));
    const late = fateOf(first) === 'delayed' ? ` (took ${times && 'up to '}${durationWords(lateUs)})` : '';
    const ends = (['from', 'to'] as const).map((end) =>
      group.every((message) => message[end] === node)
        ? ''
        : ` ${end} ${formatShortList(group.map((message) => message[end]))}`,
    );
    return `${fateOf(first)} ${times}${what}${ends.join('')}${late}`;
  });
}

function carriedWords(group: readonly DisruptedMessage[], disputed: Disputed): string {
  const carried = disputed.values.filter((value) =>
    group.some(({ fields }) => disputed.within(fields).includes(value)),
  );
  return carried.length === 0 ? '' : ` with ${formatShortList(carried.map(({ words }) => words))}`;
}

export function faultMoment(
  { id, words, need, fault, strikes, messages, held, hasMore }: FaultImpact,
  reason: Reason,
  disputed: Disputed,
): Moment {
  const [strike] = strikes;
  const [message] = messages;
  const plannedAt = fault?.trigger.kind === 'time' ? fault.trigger.atUs : 0;
  const node = strike?.node ?? message?.from ?? '';
  const lasting = fault === undefined ? '' : lastingWords(fault);
  const effects = [
    ...strikeWords(strikes),
    ...(held.length > 0 ? [`it had ${formatShortList(held)}`] : []),
    ...messageWords(messages, node, disputed),
  ];
  if (effects.length === 0) effects.push('hit no node and no message before the failure');
  if (hasMore) effects.push('later hits are not counted');
  return {
    at: strike?.at ?? message?.at ?? plannedAt,
    event: null,
    mark: '!',
    node,
    reason,
    words: `fault ${id}${need === 'spare' ? ' (not needed)' : ''}: ${words}${lasting}`,
    effects,
    fault: id,
  };
}

function lastingWords({ trigger, effect }: Fault): string {
  const forUs = 'forUs' in effect ? effect.forUs : undefined;
  if (forUs === undefined || 'inWrite' in effect) return '';
  const isTimed = trigger.kind === 'time' && forUs > microsPerMs;
  return isTimed
    ? ` until ${Math.round((trigger.atUs + forUs) / microsPerMs) / 1_000} s`
    : ` for ${durationWords(forUs)}`;
}

function strikeWords(strikes: FaultImpact['strikes']): string[] {
  return Array.from(
    Map.groupBy(strikes, ({ what }) => what),
    ([what, alike]) => {
      const { at, isDeath, lastStep } = alike[0]!;
      if (alike.length > 1) {
        return `${what}: ${counted(alike.length, 'time')}, at ${formatShortList(alike.map(({ node }) => node))}`;
      }
      const deed = isDeath ? 'stops it' : `hits it (${what})`;
      if (lastStep === undefined) return deed;
      return `${deed} ${at === lastStep.at ? 'in' : `${durationWords(at - lastStep.at)} after`} step ${lastStep.sequence}`;
    },
  ).slice(0, groupsMax);
}
