/** What a member does with each message of a group that it has begun. */
import type { NodeId } from '../../../kernel/ids.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import {
  sketchBuckets,
  weightMax,
  type AllReduceMessage,
  type Mean,
  type AllReducePartOffered,
  type PartPassed,
  type PartReduced,
} from './messages.ts';
import { bytesOfSpan } from './plan.ts';
import { collectDirectly, shareWith } from './reducer.ts';
import { addOwn, confirmSuccessor, hops, passOn } from './ring.ts';
import {
  blame,
  changePart,
  markFirstTime,
  isRobust,
  noMean,
  ownWeight,
  startJob,
  sendToMember,
  type AllReduceStep,
} from './session.ts';
import { countSides } from './spans.ts';
import type { InspectInput, SketchInput } from './tasks.ts';

export function receiveInGroup(step: AllReduceStep, node: NodeId, message: AllReduceMessage): void {
  const session = step.state;
  const from = session.beginning.members.findIndex((member) => member.node === node);
  const drop = (reason: string): void => step.reject(reason, { group: message.group, from: node });
  if (from < 0 || from === session.me) return drop('notInGroup');
  if ('part' in message && !session.plan.spans[message.part]?.length) {
    return blame(step, from, 'unknownPart', `the group has no part ${message.part}`);
  }
  // A reducer may ask twice for its part: once to share the result, and once after the cross-check.
  const name = nameOfMessage(from, message);
  const mayRepeat =
    step.settings.tolerance !== null && (message.kind === 'PartRequested' || message.kind === 'PartOffered');
  if (!markFirstTime(step, name) && !(mayRepeat && markFirstTime(step, `${name} again`))) return drop('repeatedPart');
  if (message.kind === 'PartRequested') return offerPart(step, message.part, from);
  if (message.kind === 'ResultRequested') return shareWith(step, from);
  if (message.kind === 'SketchRequested') return startSketch(step, from, message.seed);
  if (session.phase === 'ended') return;
  if (message.kind === 'HopConfirmed') return confirmSuccessor(step, from);
  if (message.kind === 'SketchOffered') return takeSketches(step, from, message.sketches);
  if (message.kind !== 'PartOffered') return takeMean(step, from, message);
  if (!takeOffer(step, from, message)) drop('latePart');
}

/** The entry of `seen` by which a repeat of this message is recognised. */
function nameOfMessage(from: number, message: AllReduceMessage): string {
  const part = 'part' in message ? ` ${message.part}` : '';
  const route = 'relay' in message && message.relay ? ' ring' : '';
  return `${message.kind} ${from}${part}${route}`;
}

/** Sends this member's values of one part to the member `to`, if it has them. */
export function offerPart(step: AllReduceStep, part: number, to: number): void {
  const {
    parts,
    beginning: { group },
  } = step.state;
  const values = parts[part]!.piece;
  if (values !== null) sendToMember(step, to, { kind: 'PartOffered', group, part, values, weight: ownWeight(step) });
}

/** A member that was refused before it had cut its vector has nothing to sketch. */
function startSketch(step: AllReduceStep, from: number, seed: number): void {
  const {
    parts,
    plan: { spans },
  } = step.state;
  const { compression, tolerance } = step.settings;
  const pieces = parts.map(({ piece }) => piece);
  if (tolerance === null || pieces.every((piece) => piece === null)) return;
  startJob(step, { what: 'sketch', from }, `${from}`, { compression, spans, pieces, seed } satisfies SketchInput);
}

/** Returns whether a blob has the expected length, and blames its sender if it has not. */
function checkLength(step: AllReduceStep, from: number, what: string, values: BlobRef | null, bytes: number): boolean {
  if (values === null || values.bytes === bytes) return true;
  blame(step, from, 'wrongPartLength', `${what} has ${values.bytes} bytes, but should have ${bytes}`);
  return false;
}

const checkPartLength = (
  step: AllReduceStep,
  from: number,
  { part, values }: AllReducePartOffered | PartPassed | PartReduced,
): boolean => checkLength(step, from, `part ${part}`, values, bytesOfSpan(step.settings, step.state.plan.spans[part]!));

function takeSketches(step: AllReduceStep, member: number, sketches: BlobRef): void {
  if (step.state.phase !== 'sketching') return;
  const bytes = 4 * sketchBuckets * countSides(step.state.plan.spans);
  const fits = checkLength(step, member, 'the blob of sketches', sketches, bytes);
  step.set({ sketches: [...step.state.sketches, { member, sketches: fits ? sketches : null }] });
}

/** Adds a member's values to the collection of a part. Returns false if this member does not wait for them. */
function takeOffer(step: AllReduceStep, from: number, message: AllReducePartOffered): boolean {
  const { collection } = step.state.parts[message.part]!;
  if (collection === null || collection.awaitsRing) return false;
  if ([collection.passed ?? noMean, ...collection.offers].some(({ contributors }) => contributors.includes(from))) {
    return false;
  }
  const values = checkPartLength(step, from, message) ? message.values : null;
  const offered = { values, weight: isRobust(step) ? 1 : message.weight, contributors: [from] };
  changePart(step, message.part, { collection: { ...collection, offers: [...collection.offers, offered] } });
  return true;
}

/** Why no honest member sends this; undefined if one might. */
function flawOf(step: AllReduceStep, from: number, message: PartPassed | PartReduced): string | undefined {
  const { part, values, weight, contributors } = message;
  const {
    me,
    parts: { length: size },
  } = step.state;
  const isDirect = message.kind === 'PartReduced' && !message.relay;
  const isRightSender = isDirect ? from === part : step.settings.topology === 'ring';
  if (!isRightSender) {
    return 'it comes from a member that does not reduce it';
  }
  if (new Set(contributors).size < contributors.length || contributors.some((member) => member >= size)) {
    return 'its contributors are not distinct members';
  }
  const most = contributors.length * (isRobust(step) ? 1 : weightMax);
  const hasValues = values !== null;
  const hasContributors = contributors.length > 0;
  if (hasValues !== hasContributors || weight < contributors.length || weight > most) {
    return 'its values, weight and contributors do not fit together';
  }
  if (message.kind === 'PartReduced') {
    return message.relay && (values === null || part === me) ? 'no ring relays it' : undefined;
  }
  return contributors.some((member) => hops(part, member, size) >= hops(part, me, size))
    ? 'it names a member further on'
    : undefined;
}

function takeMean(step: AllReduceStep, from: number, message: PartPassed | PartReduced): void {
  const session = step.state;
  const { compression } = step.settings;
  const { group, part } = message;
  const flaw = flawOf(step, from, message);
  if (flaw !== undefined) blame(step, from, 'malformedPart', `part ${part}: ${flaw}`);
  const isFit = flaw === undefined && checkPartLength(step, from, message);
  if (message.kind === 'PartReduced' && !message.relay) {
    if (from === part) takeResult(step, part, isFit ? message : noMean, !session.seen.includes(`requested ${part}`));
    return;
  }
  if (step.settings.topology !== 'ring') return;
  if (markFirstTime(step, `confirmed ${from}`)) sendToMember(step, from, { kind: 'HopConfirmed', group });
  const taken = isFit ? message : { ...message, ...noMean };
  if (taken.kind === 'PartPassed') {
    if (session.parts[part]!.isPassed) return;
    changePart(step, part, { isPassed: true });
    if (part !== session.me) return addOwn(step, from, taken);
  } else if (part === session.me) return;
  if (taken.values === null) return finishInspection(step, from, taken, null);
  const input: InspectInput = { compression, span: session.plan.spans[part]!, values: taken.values };
  startJob(step, { what: 'inspect', from, message: taken }, `${part}-${from}`, input);
}

const isAwaited = ({ state }: AllReduceStep, part: number): boolean =>
  state.phase === 'reducing' && state.parts[part]!.result === null;

function takeResult(
  step: AllReduceStep,
  part: number,
  { values, weight, contributors }: Mean,
  isDirect: boolean,
): void {
  const isRingMean = step.state.usesRing && !isDirect;
  if (isAwaited(step, part)) {
    changePart(step, part, { result: { values, weight, contributors, isDirect, isRingMean, isPlain: false } });
  }
}

/** Asks the reducer of an awaited part for its result, at most once. */
export function requestResult(step: AllReduceStep, part: number): void {
  if (isAwaited(step, part) && markFirstTime(step, `requested ${part}`)) {
    sendToMember(step, part, { kind: 'ResultRequested', group: step.state.beginning.group });
  }
}

/** A member relays only what it could decode, so the sender of anything else is at fault. */
export function finishInspection(
  step: AllReduceStep,
  from: number,
  message: PartPassed | PartReduced,
  unfit: string | null,
): void {
  const { part } = message;
  if (unfit !== null) blame(step, from, 'unfitPart', `part ${part}: ${unfit}`);
  const { values, weight, contributors } = unfit === null ? message : noMean;
  if (message.kind === 'PartPassed') {
    const { parts, plan } = step.state;
    if (parts[part]!.collection?.awaitsRing) collectDirectly(step, part, { values, weight, contributors }, plan.stepUs);
  } else if (values === null) requestResult(step, part);
  else {
    // Any member can forge a relayed result, so one that has left the ring asks the reducer.
    if (step.state.usesRing) takeResult(step, part, message, false);
    else requestResult(step, part);
    if (markFirstTime(step, `relayed ${part}`)) passOn(step, message);
  }
}
