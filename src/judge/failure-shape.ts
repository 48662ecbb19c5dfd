/**
 * Decides whether two failures have the same cause.
 *
 * Two runs of one bug differ in nodes, times, rounds and events, and shrinking changes all of them. The shape
 * is what stays: the class, the property, the roles concerned, the kinds of the causing events, and which of
 * the named nodes are equal. This module does not decide whether a run failed.
 */
import { compareText, parseNodeId } from '../kernel/ids.ts';
import { printable, truncated } from '../kernel/text/plain-words.ts';
import type { Cause } from './causes.ts';
import { isCausedByItsEvent, type Finding, type VerdictClass } from './verdict.ts';

/** The part of a failure that stays the same when it happens at another node, time or round. */
export interface FailureShape {
  readonly class: VerdictClass;
  /** Empty where the failure concerns no property. */
  readonly property: string;
  /** Roles of the nodes that the finding, its facts and its nearest causes name; sorted, each once. */
  readonly roles: readonly string[];
  /** Kinds of the causing events; sorted, each once. */
  readonly kinds: readonly string[];
  /** The message of a crash, which has no property, with every number and node left open; or a signature. */
  readonly words: string;
  /**
   * The pattern of nodes that the message names more than once: `A, A` where it names one twice, `A, …, A`
   * where it names others in between. Omitted where all nodes differ, however many there are.
   */
  readonly named?: string;
  /** A pattern like `named`, for the nodes whose facts conflict. */
  readonly facts?: string;
}

/** Causal steps that a shape includes: further back, two runs of one bug differ by chance. */
export const shapeDepth = 2;

/** More facts than these are a plain list, whose length differs between two runs of one bug. */
const conflictingMax = 4;

/** Characters of a crash's message that are compared. */
const wordsMax = 160;

/** The shape of a finding; `causes` are its causal ancestors, nearest first. */
export function failureShape(finding: Finding, causes: readonly Cause[]): FailureShape {
  // Which calls show a wrong history, at which nodes and after which events, is a matter of chance.
  if (finding.timeline !== undefined || finding.signature !== undefined) {
    return { class: finding.class, property: finding.property, roles: [], kinds: [], words: finding.signature ?? '' };
  }
  const near = isCausedByItsEvent(finding) ? causes.slice(0, shapeDepth) : [];
  const isLack = finding.class === 'stalled' || finding.class === 'vacuous';
  const nodes = [finding.node, ...finding.facts.map((fact) => fact.node), ...near.map((cause) => cause.node)];
  return {
    class: finding.class,
    property: finding.property,
    roles: sortedOnce(nodes.filter((node) => node !== '').map((node) => parseNodeId(node)?.role ?? node)),
    kinds: sortedOnce(near.map((cause) => cause.happening ?? kindOf(cause.event))),
    words: finding.property === '' && finding.class !== 'stalled' ? openWords(finding.message) : '',
    ...(isLack ? {} : nodePatterns(finding)),
  };
}

/** Ids of nodes as they appear in a sentence. */
const nodeIds = /(?<![\w-])[a-z][a-z0-9]*(?:-[a-z][a-z0-9]*)*-\d{2,6}(?![\w-])/gu;

function nodePatterns(finding: Finding): Pick<FailureShape, 'named' | 'facts'> {
  const named = sameNodes(namedNodes(finding));
  const facts = finding.facts.length > conflictingMax ? '' : sameNodes(finding.facts.map((fact) => fact.node));
  return { ...(named === '' ? {} : { named }), ...(facts === '' ? {} : { facts }) };
}

/** The nodes that a finding's message names or, where it names none, the words of its facts. */
function namedNodes({ message, facts }: Finding): readonly string[] {
  const inMessage = message.split('\n')[0]!.match(nodeIds);
  if (inMessage !== null || facts.length > conflictingMax) return inMessage ?? [];
  return facts.flatMap(({ words }) => words.match(nodeIds) ?? []);
}

/**
 * The pattern of equal and different nodes: equal letters are equal nodes. Nodes that appear once are left
 * open, because shrinking removes nodes. So "worker-01 and worker-01" is another failure than "worker-01 and
 * worker-02".
 */
function sameNodes(nodes: readonly string[]): string {
  const again = [...new Set(nodes.filter((node, place) => nodes.indexOf(node) < place))];
  if (again.length === 0) return '';
  const inOrder = [...new Set(nodes)].filter((node) => again.includes(node));
  const signs = nodes.map((node) =>
    again.includes(node) ? String.fromCharCode(65 + (inOrder.indexOf(node) % 26)) : '…',
  );
  return signs.filter((sign, place) => sign !== '…' || signs[place - 1] !== '…').join(', ');
}

/**
 * The kind of an event. A timer's kind is the name of its delay, in whichever state of a chart it stands
 * (xstate's own type for it is `xstate.after.DELAY.(machine).STATE`), and for whichever copy of a node.
 */
function kindOf(event: string): string {
  const timer = /^(?:[a-z]+\/)?xstate\.after\.(?<delay>[^.]+)\./u.exec(event)?.groups;
  return timer === undefined ? event : `time-out ${timer['delay']}`;
}

/** A message without the parts that differ between two runs of one bug. */
export function openWords(message: string): string {
  const firstLine = printable(message.split('\n')[0]!);
  const general = firstLine
    .replaceAll(/\b[0-9a-f]{12,64}\b/gu, '…')
    .replaceAll(/\b[a-z][a-z-]*-\d+\b/gu, '…')
    .replaceAll(/\d+(?:\.\d+)?/gu, '…');
  return truncated(general, wordsMax);
}

const sortedOnce = (texts: readonly string[]): readonly string[] => [...new Set(texts)].sort(compareText);

/** A finding as a run folder stores it; older folders may lack message and facts. */
export type RecordedFinding = Pick<Finding, 'class' | 'property'> & Partial<Pick<Finding, 'message' | 'facts'>>;

/** Whether a recorded finding happened again, as far as this can be decided without its causing events. */
export function isFoundAgain({ message, facts = [], ...recorded }: RecordedFinding, finding: Finding): boolean {
  if (recorded.class !== finding.class || recorded.property !== finding.property) return false;
  if (message === undefined || finding.timeline !== undefined) return true;
  if (finding.signature !== undefined) return message.startsWith(finding.signature);
  const was = nodePatterns({ ...finding, message, facts });
  const is = nodePatterns(finding);
  return was.named === is.named && was.facts === is.facts;
}

/** Whether two failures count as one. */
export function failsTheSameWay(a: FailureShape, b: FailureShape): boolean {
  return shapeText(a) === shapeText(b);
}

/** A shape on one line; equal lines are equal shapes. */
export function shapeText({ class: verdict, property, roles, kinds, words, named, facts }: FailureShape): string {
  const parts = [verdict, property === '' ? '' : `"${property}"`, words];
  if (roles.length > 0) parts.push(`at ${roles.join(', ')}`);
  if (kinds.length > 0) parts.push(`after ${kinds.join(', ')}`);
  if (named !== undefined) parts.push(`naming ${named}`);
  if (facts !== undefined) parts.push(`by facts of ${facts}`);
  return parts.filter((part) => part !== '').join(' ');
}
