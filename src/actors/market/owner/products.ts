/** Keeps an owner's products on the chain equal to its offers and to the persons that it may use. */
import { encode } from '../../../kernel/codec.ts';
import { omitKey } from '../../../kernel/collections/maps.ts';
import { equalBytes } from '../../../kernel/encoding/bytes.ts';
import { forbidsLeases, namedPersonColumn } from '../../../ml/data/sites/site-policy.ts';
import type { Digest } from '../../../protocols/chain/simplex/votes.ts';
import { installedModels } from '../../../protocols/learning/learner/installed-models.ts';
import { defined } from '../../../protocols/learning/round-commit/carried.ts';
import { productIdOf, type Product } from '../../../protocols/market/data-leases/entries.ts';
import type { Listing } from '../../../protocols/market/data-leases/fields.ts';
import {
  offerDefaults,
  productsOfOwnerMax,
  type InputOf,
  type ProductView,
} from '../../../protocols/market/home/operations.ts';
import { limitOfPolicy } from '../../../protocols/market/home/policy.ts';
import type { Own } from '../../chain/client/part.ts';
import type { ChainStep } from '../../chain/client/step.ts';
import { describeRequest, lacksApproval, listPlanned } from './approvals.ts';
import { mayTrade, stakingCall } from './stake.ts';
import { answerWhenSaved, idsOf, offersKey, stockOf, surveyOfProduct, type DueCall, type OwnerState } from './state.ts';

/**
 * The status periods after which an owner offers a displaced product again. Without this pause, owners that displace
 * each other from a full list of products would pay a fee in every block.
 */
const displacedTicks = 600;

/** The largest ε that one lease of an offered product may spend. */
export const epsilonMaxOf = ({ offers, options }: OwnerState, id: Digest): number =>
  Math.min(offers[id]!.epsilonMax, limitOfPolicy(options.policy)?.epsilon ?? Infinity);

/** What the chain should list for a product, or undefined if the product is not to be offered. */
export function productListingOf(step: ChainStep, state: OwnerState, id: Digest): Listing | undefined {
  const offer = state.offers[id];
  const stock = offer && stockOf(state, offer.name);
  if (!stock || offer.isWithdrawn || state.bond?.isLeaving === true) return undefined;
  const { name, price, roundsMin, turnBlocks } = offer;
  const installed = installedModels(state.options);
  const models = installed.length === 0 ? '' : ` Installed models: ${installed.join(', ')}.`;
  const approval = state.options.policy?.approval === 'required' ? ' Leases need approval.' : '';
  return {
    name,
    node: step.profile.self,
    purpose: stock.cohort.purpose,
    price,
    epsilonMaxMilli: Math.round(1_000 * epsilonMaxOf(state, id)),
    roundsMin,
    about: `${stock.about} δ ≤ ${stock.delta}.${models}${approval}`,
    turnBlocks,
    manifests: stock.cohort.manifests.blob,
    shape: stock.shape,
  };
}

/** The call that brings a product's entry in line with its listing. Missing stake is added first. */
export function dueOfProduct(step: ChainStep, state: OwnerState, id: Digest): DueCall | undefined {
  if (!(id in state.products)) return undefined;
  const { entry, at } = state.products[id]!;
  const listing = productListingOf(step, state, id);
  const isOffered = entry?.isOffered === true;
  if (listing === undefined) return isOffered ? { id, at, call: { type: 'withdraw-product', product: id } } : undefined;

  const { bond } = state;
  const staking = bond && stakingCall(step, state, bond);
  if (staking !== undefined) return { id, at: bond!.memberAt, call: staking };
  if (!mayTrade(state)) return undefined;

  if (isOffered && equalBytes(encode(entry), encode({ ...entry, ...listing }))) return undefined;
  return { id, at, call: { type: 'offer-product', ...listing } };
}

/**
 * Handles the proof of a product. If the product has vanished without a call of the owner, another owner's product has
 * displaced it.
 */
export function takeProductProof(step: ChainStep, own: Own<OwnerState>, id: Digest, entry: Product | null): void {
  const { products, refused, ordered } = own.state;
  own.set({ products: { ...products, [id]: { entry, at: step.height } } });
  const hasVanished = entry === null && products[id]?.entry?.isOffered === true;
  const isByOwnOrder = ordered !== '' || own.state.endedAt > (products[id]?.at ?? 0);
  if (!hasVanished || isByOwnOrder) return;
  own.set({
    refused: { ...refused, [id]: { reason: 'displaced', times: 0, until: step.context.ticks + displacedTicks } },
  });
}

/** Whether the owner needs proofs of a product. A withdrawn one that has left the chain needs no more. */
export const isFollowed = ({ offers, products, ordered, endedAt }: OwnerState, id: Digest): boolean =>
  !offers[id]!.isWithdrawn || products[id]?.entry !== null || ordered === id || products[id].at < endedAt;

export function takeProductOffer(
  step: ChainStep,
  own: Own<OwnerState>,
  call: string,
  input: InputOf<'market.offer'>,
): void {
  const { product: name, withdraw: isWithdrawn = false, ...changes } = input;
  const { account, offers, survey, refused } = own.state;
  if (survey === null) return step.decline(call, 'starting');
  const id = productIdOf(account, name);
  const price = changes.price ?? offers[id]?.price;
  if ((isWithdrawn ? offers[id] : surveyOfProduct(own.state, name)) === undefined) {
    return step.decline(call, 'unknownProduct');
  }
  const isForbidden = surveyOfProduct(own.state, name)?.excluded['forbiddenColumns'] !== undefined;
  if (isForbidden && !isWithdrawn) return step.decline(call, 'forbiddenColumns');
  if (forbidsLeases(own.state.options.policy) && !isWithdrawn) return step.decline(call, 'masksRequired');
  if (price === undefined) return step.decline(call, 'noPrice');
  const others = idsOf(offers).filter((other) => other !== id && !offers[other]!.isWithdrawn);
  if (!isWithdrawn && others.length >= productsOfOwnerMax) return step.decline(call, 'tooManyProducts');
  const offer = { ...offerDefaults, purpose: null, ...offers[id], ...changes, name, price, isWithdrawn };
  own.set({ offers: { ...offers, [id]: offer }, survey: null, refused: omitKey(refused, id) });
  answerWhenSaved(own, call, offersKey, { product: id });
}

function viewOf(step: ChainStep, state: OwnerState, id: Digest): ProductView {
  const { purpose: _, isWithdrawn: __, ...offer } = state.offers[id]!;
  const proved = state.products[id];
  const isCurrent = proved !== undefined && proved.at >= state.endedAt && state.ordered !== id;
  const awaitsStake = !mayTrade(state) && productListingOf(step, state, id) !== undefined;
  const isUnbonding = awaitsStake && state.bond?.member?.standing === 'left' && state.bond.member.stake !== 0;
  const shown = proved?.entry?.isOffered === true ? 'offered' : 'withdrawn';
  const waiting = listPlanned(state, offer.name).filter((lease) => lacksApproval(state, lease));
  const unapproved = waiting.map((lease) => describeRequest(state, lease));
  return {
    ...offer,
    ...(state.options.policy?.approval === 'required' && { unapproved }),
    epsilonMax: epsilonMaxOf(state, id),
    product: id,
    status: isCurrent && !awaitsStake && dueOfProduct(step, state, id) === undefined ? shown : 'pending',
    refusal: isUnbonding ? 'stillBonded' : (state.refused[id]?.reason ?? null),
    persons: stockOf(state, offer.name)?.shape.persons ?? 0,
    excluded: surveyOfProduct(state, offer.name)?.excluded ?? {},
  };
}

export function showOffers(step: ChainStep, { state }: Own<OwnerState>, call: string): void {
  if (state.survey === null) return step.decline(call, 'starting');
  const { account, offers, bond } = state;
  const products = idsOf(offers).map((id) => viewOf(step, state, id));
  const { policy } = state.options;
  const columns = defined({ person: namedPersonColumn(policy), consentColumns: policy?.consentColumns });
  step.answer(call, { account, products, ...columns, ...(bond && { stake: bond.member?.stake ?? 0 }) });
}
