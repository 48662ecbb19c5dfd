/**
 * What a new worker's identity costs beside stake: a ticket, whose target ASERT lowers while workers join faster than
 * planned.
 */
import { digestOf } from '../../chain/ledger/blocks.ts';
import type { Digest } from '../../chain/simplex/votes.ts';
import type { Books } from '../books.ts';
import type { CallOf } from '../calls.ts';
import { admissionKey, beaconKey, type Admission } from '../entries.ts';
import type { MarketParameters } from '../parameters.ts';
import { asertTarget, ticketDigest } from '../work-proof/difficulty.ts';

/** The challenge of an admission ticket. It includes the account, so a copied ticket is worthless. */
export const ticketChallenge = (seed: Digest, account: string): Digest => digestOf('market-ticket', [seed, account]);

/** The target of a ticket in the block of this height. Time is height, which no proposer can forge. */
export function ticketTarget({ anchorAt, count }: Admission, parameters: MarketParameters, height: number): bigint {
  const { ticketTries, admissionBlocks: spacing, admissionHalfLife: halfLife } = parameters;
  const max = ((1n << 256n) - 1n) / BigInt(ticketTries);
  return asertTarget({ anchor: max, elapsed: height - anchorAt, count: count - 1, spacing, halfLife, max });
}

/** Counts the admission, or gives the reason against it. */
export function admit(
  books: Books,
  account: string,
  ticket: CallOf<'join'>['ticket'],
): { ticket: Digest; target: Digest } | string {
  const { draft, parameters, height } = books;
  const admission = draft.need(admissionKey);
  if (ticket === null) return 'noTicket';
  if (!admission.seeds.includes(ticket.seed)) return 'staleTicket';
  const digest = ticketDigest(ticketChallenge(ticket.seed, account), ticket.nonce);
  const target = books.rules.ticketTarget(admission, parameters, height);
  if (!books.rules.meetsTarget(digest, target)) return 'weakTicket';
  // Quiet blocks are not saved up for a later flood.
  const isBehind = height - admission.anchorAt >= parameters.admissionBlocks * admission.count;
  draft.set(admissionKey, {
    ...admission,
    ...(isBehind ? { anchorAt: height, count: 1 } : { count: admission.count + 1 }),
  });
  return { ticket: digest, target: target.toString(16).padStart(64, '0') };
}

export function renewTicketSeed({ draft, parameters, height }: Books): void {
  if (height % parameters.ticketBlocks !== 0) return;
  const admission = draft.need(admissionKey);
  const seed = digestOf('market-ticket-seed', [draft.need(beaconKey).value, height]);
  draft.set(admissionKey, { ...admission, seeds: [seed, admission.seeds[0]!] });
}
