/** What a member does with each message of a group that it has begun. */
import type { NodeId } from '../../../kernel/ids.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import {
  sketchBuckets,
  weightMax,
  type AllReduceMessage,
  type Mean,
  type PartOffered,
  type PartPassed,
  type PartReduced,
} from './messages.ts';
import { bytesOfSpan } from './plan.ts';
import { collectDirectly, shareWith } from './reducer.ts';
import { addOwn, confirmSuccessor, hops, passOn } from './ring.ts';
import { blame, changePart, isFirst, isRobust, noMean, ownWeight, startJob, tell, type Turn } from './session.ts';
import type { InspectInput, SketchInput } from './tasks.ts';

export function receive(turn: Turn, node: NodeId, message: AllReduceMessage): void {
  const { session } = turn;
  const from = session.beginning.members.findIndex((member) => member.node === node);
  const drop = (reason: string): void =>
    void turn.commands.push({ type: 'reject', reason, data: { group: message.group, from: node } });
  if (from < 0 || from === session.me) return drop('notInGroup');
  if ('part' in message && !session.plan.spans[message.part]?.length) {
    return blame(turn, from, 'unknownPart', `the group has no part ${message.part}`);
  }
  // A reducer may ask twice for its part: once to share the result, and once after the cross-check.
  const name = `${message.kind} ${from}${'part' in message ? ` ${message.part}` : ''}${'relay' in message && message.relay ? ' ring' : ''}`;
  const mayRepeat =
    turn.settings.tolerance !== null && (message.kind === 'PartRequested' || message.kind === 'PartOffered');
  if (!isFirst(turn, name) && !(mayRepeat && isFirst(turn, `${name} again`))) return drop('repeatedPart');
  if (message.kind === 'PartRequested') return offer(turn, message.part, from);
  if (message.kind === 'ResultRequested') return shareWith(turn, from);
  if (message.kind === 'SketchRequested') return sketchFor(turn, from, message.seed);
  if (session.phase === 'ended') return undefined;
  if (message.kind === 'HopConfirmed') return confirmSuccessor(turn, from);
  if (message.kind === 'SketchOffered') return takeSketches(turn, from, message.sketches);
  if (message.kind === 'PartOffered') return takeOffer(turn, from, message) ? undefined : drop('latePart');
  return takeMean(turn, from, message);
}

export function offer(turn: Turn, part: number, to: number): void {
  const {
    parts,
    beginning: { group },
  } = turn.session;
  const values = parts[part]!.piece;
  if (values !== null) tell(turn, to, { kind: 'PartOffered', group, part, values, weight: ownWeight(turn) });
}

/** A member that was refused before it had cut its vector has nothing to sketch. */
function sketchFor(turn: Turn, from: number, seed: number): void {
  const {
    session: {
      parts,
      plan: { spans },
    },
    settings: { compression, tolerance },
  } = turn;
  const pieces = parts.map(({ piece }) => piece);
  if (tolerance === null || pieces.every((piece) => piece === null)) return;
  startJob(turn, { what: 'sketch', from }, `${from}`, { compression, spans, pieces, seed } satisfies SketchInput);
}

function hasLength(turn: Turn, from: number, what: string, values: BlobRef | null, bytes: number): boolean {
  if (values === null || values.bytes === bytes) return true;
  blame(turn, from, 'wrongPartLength', `${what} has ${values.bytes} bytes, but should have ${bytes}`);
  return false;
}

const fitsPart = (turn: Turn, from: number, { part, values }: PartOffered | PartPassed | PartReduced): boolean =>
  hasLength(turn, from, `part ${part}`, values, bytesOfSpan(turn.settings, turn.session.plan.spans[part]!));

function takeSketches(turn: Turn, member: number, sketches: BlobRef): void {
  const { session } = turn;
  if (session.phase !== 'sketching') return;
  const fits = hasLength(turn, member, 'the blob of sketches', sketches, 4 * sketchBuckets * session.parts.length);
  session.sketches = [...session.sketches, { member, sketches: fits ? sketches : null }];
}

/** False if this member does not wait for it. */
function takeOffer(turn: Turn, from: number, message: PartOffered): boolean {
  const { collection } = turn.session.parts[message.part]!;
  if (collection === null || collection.awaitsRing) return false;
  if ([collection.passed ?? noMean, ...collection.offers].some(({ contributors }) => contributors.includes(from))) {
    return false;
  }
  const values = fitsPart(turn, from, message) ? message.values : null;
  const offered = { values, weight: isRobust(turn) ? 1 : message.weight, contributors: [from] };
  changePart(turn, message.part, { collection: { ...collection, offers: [...collection.offers, offered] } });
  return true;
}

/** Why no honest member sends this; undefined if one might. */
function flawOf(turn: Turn, from: number, message: PartPassed | PartReduced): string | undefined {
  const { part, values, weight, contributors } = message;
  const {
    me,
    parts: { length: size },
  } = turn.session;
  const isDirect = message.kind === 'PartReduced' && !message.relay;
  if (isDirect ? from !== part : turn.settings.topology !== 'ring') {
    return 'it comes from a member that does not reduce it';
  }
  if (new Set(contributors).size < contributors.length || contributors.some((member) => member >= size)) {
    return 'its contributors are not distinct members';
  }
  const most = contributors.length * (isRobust(turn) ? 1 : weightMax);
  if ((values === null) !== (contributors.length === 0) || weight < contributors.length || weight > most) {
    return 'its values, weight and contributors do not fit together';
  }
  if (message.kind === 'PartReduced') {
    return message.relay && (values === null || part === me) ? 'no ring relays it' : undefined;
  }
  return contributors.some((member) => hops(part, member, size) >= hops(part, me, size))
    ? 'it names a member further on'
    : undefined;
}

function takeMean(turn: Turn, from: number, message: PartPassed | PartReduced): void {
  const {
    session,
    settings: { compression },
  } = turn;
  const { group, part } = message;
  const flaw = flawOf(turn, from, message);
  if (flaw !== undefined) blame(turn, from, 'malformedPart', `part ${part}: ${flaw}`);
  const isFit = flaw === undefined && fitsPart(turn, from, message);
  if (message.kind === 'PartReduced' && !message.relay) {
    if (from === part) takeResult(turn, part, isFit ? message : noMean, !session.seen.includes(`requested ${part}`));
    return;
  }
  if (turn.settings.topology !== 'ring') return;
  if (isFirst(turn, `confirmed ${from}`)) tell(turn, from, { kind: 'HopConfirmed', group });
  const taken = isFit ? message : { ...message, ...noMean };
  if (taken.kind === 'PartPassed') {
    if (session.parts[part]!.isPassed) return;
    changePart(turn, part, { isPassed: true });
    if (part !== session.me) return addOwn(turn, from, taken);
  } else if (part === session.me) return;
  if (taken.values === null) return finishInspection(turn, from, taken, null);
  const input: InspectInput = { compression, span: session.plan.spans[part]!, values: taken.values };
  startJob(turn, { what: 'inspect', from, message: taken }, `${part}-${from}`, input);
}

const isAwaited = ({ session }: Turn, part: number): boolean =>
  session.phase === 'reducing' && session.parts[part]!.result === null;

function takeResult(turn: Turn, part: number, { values, weight, contributors }: Mean, isDirect: boolean): void {
  const isRingMean = turn.session.usesRing && !isDirect;
  if (isAwaited(turn, part)) {
    changePart(turn, part, { result: { values, weight, contributors, isDirect, isRingMean, isPlain: false } });
  }
}

export function requestResult(turn: Turn, part: number): void {
  if (isAwaited(turn, part) && isFirst(turn, `requested ${part}`)) {
    tell(turn, part, { kind: 'ResultRequested', group: turn.session.beginning.group });
  }
}

/** A member relays only what it could decode, so the sender of anything else is at fault. */
export function finishInspection(
  turn: Turn,
  from: number,
  message: PartPassed | PartReduced,
  unfit: string | null,
): void {
  const { part } = message;
  if (unfit !== null) blame(turn, from, 'unfitPart', `part ${part}: ${unfit}`);
  const { values, weight, contributors } = unfit === null ? message : noMean;
  if (message.kind === 'PartPassed') {
    const { parts, plan } = turn.session;
    if (parts[part]!.collection?.awaitsRing) collectDirectly(turn, part, { values, weight, contributors }, plan.stepUs);
  } else if (values === null) requestResult(turn, part);
  else {
    // Any member can forge a relayed result, so one that has left the ring asks the reducer.
    if (turn.session.usesRing) takeResult(turn, part, message, false);
    else requestResult(turn, part);
    if (isFirst(turn, `relayed ${part}`)) passOn(turn, message);
  }
}
