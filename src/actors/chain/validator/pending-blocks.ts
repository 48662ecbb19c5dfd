/**
 * Blocks that are not final yet: a validator holds them, executes them when it needs to, and asks peers for what it
 * lacks.
 */
import type { Message } from '../../../kernel/contract.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { blockDigest, type Block, type Executed, type Ledger } from '../../../protocols/chain/ledger/blocks.ts';
import { executeBlock } from '../../../protocols/chain/ledger/execution.ts';
import type { BlockFound, BlockWanted } from '../../../protocols/chain/simplex/messages.ts';
import { quorumIn, type Digest, type Member } from '../../../protocols/chain/simplex/votes.ts';
import { slotNumber } from '../../../protocols/chain/vote-log.ts';
import { statusFor } from './greeting.ts';
import type { ValidatorStep } from './step.ts';

const wantedBlocksMax = 8;
/** A validator that is more blocks behind than this also asks for a status, which may start a sync by batches. */
const singleBlocksMax = 4;

export function holdBlock(
  { context }: ValidatorStep,
  digest: Digest,
  block: Block,
  slot: number,
  executed: Executed | null = null,
): void {
  const previous = context.blocks[digest];
  const heldBlock = {
    block,
    slot: Math.max(slot, previous?.slot ?? 0),
    executed: executed ?? previous?.executed ?? null,
  };
  context.blocks = { ...context.blocks, [digest]: heldBlock };
}

/**
 * Asks three nodes for something: the leader, and some of `holders`. The validator asks again after Δ / 2, so a leader
 * has several tries within its turn.
 */
export function want(
  step: ValidatorStep,
  what: string,
  message: (peer: NodeId) => Message,
  holders: readonly Member[] = step.set.members,
): void {
  const { context } = step;
  if (context.asked.includes(what)) return;
  const { simplex, options } = context.profile;
  // The second bound keeps the requests within a peer's allowance.
  if (context.asked.length === 0) step.arm('ask', Math.ceil(Math.max(simplex.delta / 2, options.statusEvery / 16)));
  context.asked = [...context.asked, what];
  const isPeer = (node: NodeId): boolean => context.profile.peers.includes(node) && !(node in context.muted);
  const chosenPeers = [step.leaderOf(context.voter.view)].filter(isPeer);
  while (chosenPeers.length < 3) {
    const nextPeer = step.pick(
      holders.map(({ node }) => node).filter((node) => isPeer(node) && !chosenPeers.includes(node)),
    );
    if (nextPeer === undefined) break;
    chosenPeers.push(nextPeer);
  }
  for (const peer of chosenPeers) step.send(peer, message(peer));
}

function wantBlock(step: ValidatorStep, digest: Digest, distance: number): void {
  const { context } = step;
  if (distance > singleBlocksMax) {
    want(step, 'status', (peer) => statusFor(step, peer, { asks: true }));
    if (context.sync.request !== null) return;
  }
  if (!context.wantedBlocks.includes(digest)) {
    context.wantedBlocks = [...context.wantedBlocks.slice(1 - wantedBlocksMax), digest];
  }
  // The validators that notarized a block have it on their disks.
  const notarization = context.certificates.find(
    ({ ballot }) => ballot.vote === 'notarize' && ballot.digest === digest,
  );
  want(step, digest, () => ({ kind: 'BlockWanted', digest }), notarization && quorumIn(step.set, notarization));
}

export type Branch = readonly { readonly block: Block; readonly executed: Executed }[];

/**
 * The executed blocks from after the tip up to `digest`. Undefined while a block is missing, and a reason if the blocks
 * do not extend the tip.
 */
export function branchTo(step: ValidatorStep, digest: Digest): Branch | string | undefined {
  const { context } = step;
  const digests: Digest[] = [];
  for (let next = digest, height = Infinity; next !== context.tip.digest;) {
    if (height <= context.tip.header.height) return 'conflictsWithFinalBlock';
    const header = context.blocks[next]?.block.header;
    if (header === undefined) {
      return void wantBlock(step, next, height === Infinity ? 0 : height - context.tip.header.height);
    }
    digests.push(next);
    [next, height] = [header.parent, header.height - 1];
  }
  let parent: Ledger = context.tip;
  const branch: Branch[number][] = [];
  for (const branchDigest of digests.toReversed()) {
    const entry = context.blocks[branchDigest]!;
    const executed = entry.executed ?? executeBlock(parent, entry.block);
    if ('refusal' in executed) return executed.refusal;
    if (entry.executed === null) holdBlock(step, branchDigest, entry.block, entry.slot, executed);
    branch.push({ block: entry.block, executed });
    parent = executed;
  }
  return branch;
}

export function giveBlock(step: ValidatorStep, from: NodeId, { digest }: BlockWanted): void {
  if (!step.affords(from, 'block')) return;
  const block = step.context.blocks[digest]?.block;
  step.send(from, block === undefined ? statusFor(step, from, { asks: false }) : { kind: 'BlockFound', block });
}

/**
 * Takes a requested block. It has a certificate, or a descendant has, so honest validators have verified the signatures
 * in it.
 */
export function takeBlock(step: ValidatorStep, from: NodeId, { block }: BlockFound): void {
  const { context } = step;
  if (context.wantedBlocks.length === 0 || !step.affords(from, 'block')) return;
  const digest = blockDigest(block);
  if (digest === null) return step.blame(from, 'badBlock');
  if (!context.wantedBlocks.includes(digest)) return;
  context.wantedBlocks = context.wantedBlocks.filter((wantedDigest) => wantedDigest !== digest);
  holdBlock(step, digest, block, slotNumber(context.voter));
}
