/** The operations of a live validator's owner; protocols/chain/operations describes them. */
import { makeValidator } from '../../../authoring/protocols/schemas/acceptance.ts';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { Checkpoint } from '../../../protocols/chain/heads.ts';
import { pausesOf } from '../../../protocols/chain/ledger/clock.ts';
import { partAt } from '../../../protocols/chain/ledger/state-tree.ts';
import type { Transaction } from '../../../protocols/chain/ledger/transactions.ts';
import { sizeOf } from '../../../protocols/chain/mempool.ts';
import { chainOperations, type OperationResults, type Standing } from '../../../protocols/chain/operations.ts';
import { readHandover, readStored } from '../../../protocols/chain/validator-acts.ts';
import { provePossession, slotNumber } from '../../../protocols/chain/vote-log.ts';
import { checkpointOf, proofOf, takeTransaction } from './serving.ts';
import type { Continuation, ValidatorStep } from './step.ts';
import { nearBlocks, trust } from './syncing.ts';

function standingOf({ context: { isHalted, sync, signer, isGreeted, seat, voter, tip } }: ValidatorStep): Standing {
  const ahead = Object.values(sync.claims).filter(({ height }) => height > tip.header.height + nearBlocks);
  if (isHalted) return 'halted';
  if (sync.isExpired) return 'expired';
  if (
    signer.isSuspended ||
    (signer.abstainedUntil !== null && slotNumber(voter) <= slotNumber(signer.abstainedUntil))
  ) {
    return 'suspended';
  }
  if (sync.checkpoint !== null || 2 * ahead.length > Object.keys(sync.claims).length) return 'syncing';
  return !isGreeted ? 'greeting' : seat < 0 ? 'following' : 'voting';
}

function statusOf(step: ValidatorStep): OperationResults['chain.status'] {
  const {
    profile: { self: node, chain, signatures },
    tip,
    voter: { epoch, view },
    archive,
    mempool,
    signer,
  } = step.context;
  // The floor rises when signing resumes, so a later suspension has another cause.
  const mayBeNew = signer.isPresumedLost === true && signer.floor === 0;
  return {
    node,
    chain,
    signatures,
    standing: standingOf(step),
    height: tip.header.height,
    digest: tip.digest,
    epoch,
    view,
    leader: step.leaderOf(view),
    validators: step.set.members.length,
    oldestBlock: archive.blocks[0]?.height ?? null,
    mempool: sizeOf(mempool),
    ...(mayBeNew && { mayBeNew }),
    ...pausesOf(tip.header),
  };
}

const declineOperation = (step: ValidatorStep, id: string, reason: string): void => step.decline(id, reason);

const reading: Continuation<string> = {
  name: 'reading',
  done: (step, id, [stored]) => step.answer(id, stored!),
  refused: declineOperation,
};

const readingFrozen: Continuation<string> = {
  name: 'readingFrozen',
  done(step, id, [stored]) {
    const isFrozen = makeValidator(chainOperations['chain.block'].result, 'refused');
    return isFrozen(stored!) ? step.answer(id, stored!) : step.decline(id, 'laterActions');
  },
  refused: declineOperation,
};

function showBlock(step: ValidatorStep, id: string, height: number, continuation: Continuation<string>): string | void {
  const { archive } = step.context;
  if (height > archive.height) {
    return 'notFinal';
  }
  const ref = archive.blocks.find((block) => block.height === height)?.ref;
  return ref === undefined ? 'pruned' : step.ask(continuation, id, readStored.call({ ref }));
}

const provingPossession: Continuation<string> = {
  name: 'provingPossession',
  done(step, id, [proof]) {
    step.answer(id, { node: step.context.profile.self, key: step.context.profile.key, proof: proof! });
  },
  refused: declineOperation,
};

/** Each gives its result, the reason for which it is declined, or nothing if it ends later. */
const operations: {
  readonly [Name in keyof OperationResults]: (step: ValidatorStep, id: string, input: never) => Value | void;
} = {
  'chain.status': statusOf,
  'chain.block': (step, id, { height }: { height: number }) => showBlock(step, id, height, readingFrozen),
  'chain.anyBlock': (step, id, { height }: { height: number }) => showBlock(step, id, height, reading),
  'chain.handover'(step, id, { epoch }: { epoch: number }) {
    const {
      archive: { handovers },
      writes,
      head,
    } = step.context;
    if (head?.next && head.header.epoch === epoch) return head;
    const ref = handovers.find((handover) => handover.epoch === epoch)?.ref;
    if (ref !== undefined) return step.ask(reading, id, readHandover.call({ ref }));
    return epoch >= step.set.epoch || writes.some(({ what }) => what === 'handover') ? 'notFinal' : 'pruned';
  },
  'chain.prove': (step, _, { key }: { key: string }) => proofOf(step, key) ?? 'noFinalBlock',
  'chain.entries'({ context: { head, tip } }, _, { start }: { start: string }) {
    if (head === null) return 'noFinalBlock';
    return { header: head.header, certificate: head.certificate, start, ...partAt(tip.state, start) };
  },
  'chain.checkpoint': checkpointOf,
  'chain.submit': (step, id, { transaction }: { transaction: Transaction }) =>
    takeTransaction(step, { by: 'owner', id }, transaction),
  'chain.trust': (step, _, { checkpoint }: { checkpoint: Checkpoint }) =>
    trust(step, checkpoint) ?? { height: checkpoint.height },
  'chain.possession': (step, id, { account }: { account: string }) =>
    step.ask(provingPossession, id, provePossession.call({ account })),
};

export function operate(step: ValidatorStep, id: string, name: string, input: ValueMap): void {
  if (!Object.hasOwn(operations, name)) return declineOperation(step, id, 'unknownOperation');
  const known = name as keyof OperationResults;
  const result = makeValidator(chainOperations[known].input, 'refused')(input)
    ? operations[known](step, id, input as never)
    : 'badInput';
  if (typeof result === 'string') declineOperation(step, id, result);
  else if (result !== undefined) step.answer(id, result);
}

export const operationContinuations: readonly Continuation[] = [reading, readingFrozen, provingPossession];
