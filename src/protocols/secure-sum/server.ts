/** The server of a secure sum, as a plain value without secrets. The act `closeStep` (server-acts) leads from one step to the next. */
import type { BlobRef } from '../../kernel/blobs.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { SumAnswered, SumAsked, SumStep } from './messages.ts';
import type { SecureSumOptions } from './options.ts';
import { groupsOf, isQuorum, seatsOf } from './rules.ts';
import type { Sum } from './rules.ts';

/** The sum of the vectors of a group's survivors. */
export type GroupTotal = { readonly group: number; readonly survivors: readonly NodeId[]; readonly total: BlobRef };

/** All that a server needs to finish a sum that another one began. The totals are masked. */
export type AgreedSum = { readonly sum: Sum; readonly transcript: BlobRef | null; readonly totals: readonly GroupTotal[] };

export type Bodies = { readonly [client: NodeId]: BlobRef | null };

export type Serving = AgreedSum & { readonly step: SumStep; readonly asked: Bodies; readonly answers: Bodies };

const withoutBodies = (clients: readonly NodeId[]): Bodies => Object.fromEntries(clients.map((client) => [client, null]));

export const openSum = (sum: Sum): Serving =>
  ({ sum, transcript: null, totals: [], step: 'keys', asked: withoutBodies(sum.clients), answers: {} });

/** Begins the consistency round, or begins it again: clients repeat their answers for the same survivors. */
export const confirmSum = ({ sum, transcript, totals }: AgreedSum): Serving =>
  ({ sum, transcript, totals, step: 'confirm', asked: withoutBodies(totals.flatMap(({ survivors }) => survivors)), answers: {} });

export const awaitedClients = ({ sum, asked, answers }: Serving): NodeId[] =>
  sum.clients.filter((client) => client in asked && !(client in answers));

/** The requests that have no answer yet. They may be sent any number of times. */
export function requestsOf(serving: Serving): { readonly to: NodeId; readonly message: SumAsked }[] {
  const { sum: { round, attempt, clients }, step, asked, totals } = serving;
  return awaitedClients(serving).map((to) => {
    const body = asked[to];
    const content = body ? { body } : { clients: totals.find(({ survivors }) => survivors.includes(to))?.survivors ?? clients };
    return { to, message: { kind: 'SumAsked', round, attempt, step, ...content } };
  });
}

/** Returns `serving` itself for an answer that is not awaited. */
export function withAnswer(serving: Serving, from: NodeId, { round, attempt, step, body }: SumAnswered): Serving {
  const { sum, asked, answers } = serving;
  const isAwaited = round === sum.round && attempt === sum.attempt && step === serving.step && from in asked && !(from in answers);
  return isAwaited ? { ...serving, answers: { ...answers, [from]: body } } : serving;
}

/** The groups that can go on with these clients. */
export function viableGroups(options: SecureSumOptions, sum: Sum, clients: readonly NodeId[]): Omit<GroupTotal, 'total'>[] {
  return groupsOf(options, sum).flatMap((group, index) => {
    const seats = seatsOf(group, clients);
    return isQuorum(group, seats) ? [{ group: index, survivors: seats.map((seat) => group.members[seat]!) }] : [];
  });
}
