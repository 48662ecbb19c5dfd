/**
 * The market as a part of the ledger: its genesis, its calls, and the end of a block. A ledger without the entry
 * `market` has none.
 */
import type { Value } from '../../kernel/codec.ts';
import { digestOf } from '../chain/ledger/blocks.ts';
import type { Draft, Refusal } from '../chain/ledger/draft.ts';
import type { Digest } from '../chain/simplex/votes.ts';
import { advanceBeacon, giveSecret } from './audits/beacon.ts';
import { chooseInDispute, dispute, runReferee, split, witness } from './audits/disputes.ts';
import { drawAuditors } from './audits/draws.ts';
import { revealHidden, seal, show, unseal } from './audits/trials.ts';
import { Books, type MarketRules } from './books.ts';
import type { CallOf, Calls } from './calls.ts';
import { admissionKey, beaconKey, marketKey, pricesKey, type Admission, type Beacon, type Prices } from './entries.ts';
import { grantConsent, revokeConsent } from './jobs/consents.ts';
import { claim, sweep, timeOut } from './jobs/deadlines.ts';
import { cancel, draftJob, endEscrow, fund, moveBaseFee } from './jobs/jobs.ts';
import { approve, attest, commit } from './jobs/leases.ts';
import { accept, declineOffer, makeOffers } from './jobs/offers.ts';
import { renewTicketSeed, ticketTarget } from './members/admission.ts';
import { credit } from './members/credits.ts';
import { join, leave, update, withdraw } from './members/members.ts';
import type { MarketParameters } from './parameters.ts';
import { meetsTarget } from './work-proof/difficulty.ts';
import { refereeStep } from './work-proof/referee.ts';

export const soundRules: MarketRules = {
  calls: {
    'grant-consent': grantConsent,
    'revoke-consent': revokeConsent,
    draft: draftJob,
    beacon: giveSecret,
    join,
    update,
    leave,
    withdraw,
    fund,
    cancel,
    accept,
    decline: declineOffer,
    commit,
    show,
    seal,
    unseal,
    reveal: revealHidden,
    attest,
    approve,
    dispute,
    split,
    choose: chooseInDispute,
    witness,
    claim,
    credit,
  },
  endOfBlock: {
    referee: runReferee,
    beacon: advanceBeacon,
    sweep,
    offers: makeOffers,
    prices: moveBaseFee,
    admission: renewTicketSeed,
  },
  timeOut,
  endEscrow,
  ticketTarget,
  meetsTarget,
  refereeStep,
  drawAuditors,
};

/** `origin` tells one chain from another. It is public, so the first tickets can be made before the chain starts. */
export function marketGenesis(parameters: MarketParameters, origin: Digest): [string, Value][] {
  const value = digestOf('market-genesis', origin);
  return [
    [marketKey, parameters],
    [pricesKey, { baseFee: parameters.baseFee, used: 0, funded: 0 } satisfies Prices],
    [admissionKey, { anchorAt: 0, count: 0, seeds: [value] } satisfies Admission],
    [beaconKey, { round: 0, value, open: null } satisfies Beacon],
  ];
}

/** Undefined on a chain without a market. */
export function booksOf(draft: Draft, caller: string | null): Books | undefined {
  const parameters = draft.get(marketKey);
  if (parameters === undefined) return undefined;
  // Before all other events of the market, whose properties need it.
  if (draft.height === 1 && !draft.events.some(({ kind }) => kind === 'market-opened')) {
    const { rules, plantRateBps = 0, fineBps = 0, witnessBytesMax, ...common } = parameters;
    draft.emit('market-opened', common);
    // The event's frozen schema names the version that added its parameters.
    if (rules !== undefined) draft.emit('market-rules-chosen', { rules: 2, plantRateBps, fineBps });
    if (witnessBytesMax !== undefined) draft.emit('witness-limit-chosen', { witnessBytesMax });
  }
  return new Books(draft, parameters, draft.marketRules ?? soundRules, caller);
}

export function callMarket<Type extends keyof Calls>(draft: Draft, from: string, call: CallOf<Type>): Refusal {
  const books = booksOf(draft, from);
  if (books === undefined) return 'noMarket';
  const type: Type = call.type;
  return books.rules.calls[type](books, from, call);
}

export function endMarketBlock(draft: Draft): void {
  const books = booksOf(draft, null);
  if (books === undefined) return;
  const { referee, beacon, sweep: visit, offers, prices, admission } = books.rules.endOfBlock;
  for (const stage of [referee, beacon, visit, offers, prices, admission]) stage(books);
}
