/**
 * A validator's log of votes, in its vault: the only way to its vote key.
 *
 * One atomic write holds a signature, the certificates that justify it and the block that it is for. So a validator
 * that is killed at any instant cannot contradict itself, and validators that all restart still have every notarized
 * block and every certificate. The log refuses a conflicting vote even if the role asks for one.
 */
import { defineAct, type ActContext } from '../../crypto/acts.ts';
import { toHex } from '../../kernel/encoding/bytes.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { handleOf, secretOf, trustIn, type OfCopy } from './acts.ts';
import type { Block } from './ledger/blocks.ts';
import { possessionBytes } from './ledger/transactions.ts';
import {
  areConflicting,
  ballotBytes,
  isSameBallot,
  viewMax,
  type Ballot,
  type Certificate,
  type SignedBallot,
} from './simplex/votes.ts';

export type Slot = { readonly epoch: number; readonly view: number };

export const slotNumber = ({ epoch, view }: Slot): number => epoch * (viewMax + 1) + view;

export type LogEntry = Slot & {
  readonly votes: readonly SignedBallot[];
  readonly certificates: readonly Certificate[];
  readonly block: Block | null;
};

/**
 * Nothing is signed up to the slot number `floor`, nor while `isSuspended`. `abstainedUntil` is the last slot that the
 * validator may have used before it lost its log. `isRewound` holds from a restore of the whole chain until signing
 * resumes. `mayReplaceLostLog` is set if the log began at a start that is not known to be the key's first, until
 * the validator has judged that start. `isPresumedLost` is set if it then took the log as lost, without any evidence.
 */
export type Signer = {
  readonly floor: number;
  readonly isSuspended: boolean;
  readonly abstainedUntil: Slot | null;
  readonly isRewound?: boolean;
  readonly mayReplaceLostLog?: boolean;
  readonly isPresumedLost?: boolean;
};

type Keys = { readonly secret: Uint8Array; readonly key: Uint8Array };

const keysIn = (vault: ActContext): Keys => vault.get('chain/vote-key') as Keys;
const signerIn = (vault: ActContext, copy: OfCopy): Signer => vault.get(handleOf(copy, 'signer')) as Signer;
const entryHandle = (copy: OfCopy, slot: Slot): string => handleOf(copy, `log/${slotNumber(slot)}`);

function changeSigner(vault: ActContext, copy: OfCopy, change: Partial<Signer>): Signer {
  const signer = { ...signerIn(vault, copy), ...change };
  vault.put(handleOf(copy, 'signer'), signer, 'disk');
  return signer;
}

function entryAt(vault: ActContext, copy: OfCopy, { epoch, view }: Slot): LogEntry {
  const found = vault.get(entryHandle(copy, { epoch, view })) as LogEntry | undefined;
  return found ?? { epoch, view, votes: [], certificates: [], block: null };
}

const entriesIn = (vault: ActContext, copy: OfCopy): LogEntry[] =>
  vault
    .list(handleOf(copy, 'log/'))
    .map((handle) => vault.get(handle) as LogEntry)
    .sort((a, b) => slotNumber(a) - slotNumber(b));

export type OpenedLog = { readonly key: string; readonly signer: Signer; readonly entries: readonly LogEntry[] };

type LogOpening = OfCopy & { readonly self: NodeId; readonly hasRun: boolean; readonly isRestart?: true };

/**
 * Follows `openChain`. A validator that has run before and finds no log has lost it. A run knows each node's first
 * start, but a deployed node loses its count of starts with its folder.
 */
export const openLog = defineAct('chain/open-log', (input: LogOpening, vault): OpenedLog => {
  const secret = secretOf(vault, input.self, 'vote');
  const key = trustIn(vault, input).scheme.publicKey(secret);
  vault.put('chain/vote-key', { secret, key }, 'memory');
  const isInDoubt = !input.hasRun && (input.isRestart === true || vault.primitives.isDeployed === true);
  const first: Signer = { floor: 0, isSuspended: input.hasRun, abstainedUntil: null };
  const signer =
    signerIn(vault, input) ?? changeSigner(vault, input, isInDoubt ? { ...first, mayReplaceLostLog: true } : first);
  return { key: toHex(key), signer, entries: entriesIn(vault, input) };
});

export type VotesToSign = OfCopy & {
  readonly ballots: readonly Ballot[];
  readonly certificates: readonly Certificate[];
  /** For each ballot, the block that it notarizes, or null. */
  readonly blocks: readonly (Block | null)[];
  /** The slot number of the newest final block on the validator's disk. The log up to it is removed. */
  readonly prunedTo: number;
};

/** Gives a signature for each ballot, or null where the log forbids it. */
export const signVotes = defineAct('chain/sign-votes', (input: VotesToSign, vault): readonly (Uint8Array | null)[] => {
  const { scheme, chain } = trustIn(vault, input);
  if (input.prunedTo > signerIn(vault, input).floor) changeSigner(vault, input, { floor: input.prunedTo });
  for (const certificate of input.certificates) {
    const entry = entryAt(vault, input, certificate.ballot);
    if (entry.certificates.some(({ ballot }) => isSameBallot(ballot, certificate.ballot))) continue;
    vault.put(entryHandle(input, entry), { ...entry, certificates: [...entry.certificates, certificate] }, 'disk');
  }
  for (const entry of entriesIn(vault, input)) {
    if (slotNumber(entry) <= input.prunedTo) vault.forget(entryHandle(input, entry));
  }
  const { floor, isSuspended } = signerIn(vault, input);
  return input.ballots.map((ballot, index) => {
    const entry = entryAt(vault, input, ballot);
    if (isSuspended || slotNumber(ballot) <= floor || entry.votes.some((vote) => areConflicting(vote.ballot, ballot))) {
      return null;
    }
    const signature = scheme.sign(keysIn(vault).secret, ballotBytes(chain, ballot));
    const votes = [...entry.votes.filter((vote) => !isSameBallot(vote.ballot, ballot)), { ballot, signature }];
    vault.put(entryHandle(input, entry), { ...entry, votes, block: input.blocks[index] ?? entry.block }, 'disk');
    return signature;
  });
});

/**
 * A vote under this key that the log lacks shows that the vault is an old copy or a new one. Signing is then suspended.
 */
export const compareVote = defineAct('chain/compare-vote', (input: OfCopy & SignedBallot, vault): Signer => {
  const { ballot, signature } = input;
  const signer = signerIn(vault, input);
  const isKnown =
    slotNumber(ballot) <= signer.floor ||
    entryAt(vault, input, ballot).votes.some((one) => isSameBallot(one.ballot, ballot));
  if (isKnown || signer.isSuspended) return signer;
  const { scheme, chain } = trustIn(vault, input);
  const isOwn = scheme.verify(keysIn(vault).key, ballotBytes(chain, ballot), signature);
  return isOwn ? changeSigner(vault, input, { isSuspended: true }) : signer;
});

/** With a slot, signing resumes after it. With null it is suspended. */
export const resumeAfter = defineAct(
  'chain/resume-after',
  (input: OfCopy & { readonly slot: Slot | null }, vault): Signer => {
    const { slot } = input;
    if (slot === null) return changeSigner(vault, input, { isSuspended: true });
    const before = signerIn(vault, input);
    const resumed = { floor: Math.max(before.floor, slotNumber(slot)), isSuspended: false, abstainedUntil: slot };
    return changeSigner(vault, input, before.isRewound === true ? { ...resumed, isRewound: false } : resumed);
  },
);

/** Keeps the judgement of an empty log, because a follower's log is still empty when it is elected. */
export const judgeEmptyLog = defineAct(
  'chain/judge-empty-log',
  (input: OfCopy & { readonly isPresumedLost: boolean }, vault): Signer => {
    const { isPresumedLost } = input;
    const isSuspended = isPresumedLost || signerIn(vault, input).isSuspended;
    return changeSigner(vault, input, { mayReplaceLostLog: false, isPresumedLost, isSuspended });
  },
);

/** Lets an account register this validator's vote key. */
export const provePossession = defineAct(
  'chain/prove-possession',
  (input: OfCopy & { readonly account: string }, vault): Uint8Array => {
    const { scheme, chain } = trustIn(vault, input);
    const { secret, key } = keysIn(vault);
    return scheme.sign(secret, possessionBytes(chain, input.account, toHex(key)));
  },
);

export const voteLogActs = [openLog, signVotes, compareVote, resumeAfter, judgeEmptyLog, provePossession];
