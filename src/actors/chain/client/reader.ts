/**
 * Reads entries of the state by proof.
 *
 * A proof counts only under the newest header that the client trusts. That header never goes back, so no answer is
 * older than an earlier one, and the client needs no memory for each key.
 */
import type { NodeId } from '../../../kernel/ids.ts';
import { sharedHeaderDigest } from '../../../protocols/chain/ledger/blocks.ts';
import { hashOfValue, sizeOfValue } from '../../../protocols/chain/ledger/state-hashes.ts';
import { verifyProof } from '../../../protocols/chain/ledger/state-tree.ts';
import type { ProofGiven } from '../../../protocols/chain/messages.ts';
import { leaveSource, patienceTicks, takeHead } from './follower.ts';
import type { Read, ChainStep } from './step.ts';

/** Larger values stay out of observations. */
const observedBytesMax = 256;

/** The parts get the notice `proved`. A key that is due already is not asked for twice. */
export function read(step: ChainStep, key: string): void {
  const { reads, ticks } = step.context;
  if (!reads.some((one) => one.key === key)) step.context.reads = [...reads, { key, since: ticks, isAsked: false }];
}

export function askForProofs(step: ChainStep): void {
  const {
    reads,
    follower: { source },
  } = step.context;
  if (source === null || reads.every(({ isAsked }) => isAsked)) return;
  for (const { key, isAsked } of reads) if (!isAsked) step.send(source, { kind: 'ProofWanted', key });
  step.context.reads = reads.map((one) => ({ ...one, isAsked: true }));
}

function renewReads(step: ChainStep, changes: (one: Read) => Partial<Read>): void {
  if (step.context.reads.length > 0) {
    step.context.reads = step.context.reads.map((one) => ({ ...one, ...changes(one) }));
  }
}

/** A new source is asked for every key, and has its own time for them. */
export const restartReads = (step: ChainStep): void =>
  renewReads(step, () => ({ since: step.context.ticks, isAsked: false }));

export function tickReader(step: ChainStep): void {
  const { reads, ticks } = step.context;
  if (reads.some(({ since }) => ticks - since > patienceTicks)) leaveSource(step, 'noProof');
  renewReads(step, ({ since, isAsked }) => ({ isAsked: isAsked && ticks - since < 2 }));
}

function refuse(step: ChainStep, from: NodeId, { key, header }: ProofGiven, reason: string): void {
  step.reject(reason, { from });
  step.observe('proof-refused', { key, height: header.height, root: header.state, reason, from });
}

/**
 * Returns true if the answer has a new header. The vault then verifies that first, and the caller passes the answer in
 * again.
 */
export function takeProof(step: ChainStep, from: NodeId, answer: ProofGiven): boolean {
  const { header, certificate, key, value, proof } = answer;
  const { source, trusted } = step.follower;
  if (from !== source || !step.context.reads.some((one) => one.key === key)) return false;
  if (header.height > trusted.height) {
    // The header of a handover is useless without its set, which comes with the head.
    if (header.next !== null || header.epoch !== step.follower.set.epoch) return false;
    takeHead(step, from, { handovers: [], head: { header, certificate, next: null } });
    return step.follower.checking !== null;
  }
  if (header.height < trusted.height) {
    // An honest source may be behind the witness. One that stays behind runs out of time.
    refuse(step, from, answer, 'staleProof');
    return false;
  }
  const reason =
    sharedHeaderDigest(header) !== trusted.digest
      ? 'wrongHeader'
      : !verifyProof(header.state, key, value, proof, hashOfValue) && 'badProof';
  if (reason !== false) {
    refuse(step, from, answer, reason);
    leaveSource(step, reason);
    return false;
  }
  step.context.reads = step.context.reads.filter((one) => one.key !== key);
  const shown = sizeOfValue(value) <= observedBytesMax && { value };
  step.observe('proof-verified', { key, height: header.height, root: header.state, from, ...shown });
  step.notices.push({ type: 'proved', key, value, answer });
  return false;
}
