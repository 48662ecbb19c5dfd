/**
 * Enrols persons and revokes their consents at a running owner. After each change the owner has the vault *survey* the
 * rows, which tells what each product holds now, and which leases can no longer go on.
 */
import type { Value } from '../../../kernel/codec.ts';
import { isOpen } from '../../../protocols/market/data-leases/entries.ts';
import { surveyPersons, type Survey } from '../../../protocols/market/home/acts.ts';
import { enrolPersons, type Enrolled } from '../../../protocols/market/home/enrolment.ts';
import type { InputOf } from '../../../protocols/market/home/operations.ts';
import { revocationCall, type Revoked } from '../../../protocols/personal-data/revocation.ts';
import { personalRowsKey } from '../../../protocols/personal-data/store.ts';
import { askVault, type Own } from '../../chain/client/part.ts';
import type { ChainStep } from '../../chain/client/step.ts';
import { giveUpLease } from './runs.ts';
import { answerWhenSaved, finishWork, homeOf, idsOf, postponeWork, tryBeginWork, type OwnerState } from './state.ts';

const surveying = 'survey';

export function beginEnrolment(
  step: ChainStep,
  own: Own<OwnerState>,
  call: string,
  input: InputOf<'market.enrol'>,
): void {
  step.observe('enrolment-begun', { product: input.product });
  askVault(step, `enrol ${call}`, enrolPersons.call({ ...input, ...homeOf(step, own.state) }));
  // Until the new rows are known, a survey or a round would read the old ones.
  own.set({ survey: null, begun: { ...own.state.begun, [surveying]: null } });
}

export function finishEnrolment(
  step: ChainStep,
  own: Own<OwnerState>,
  call: string,
  result: Value,
  refusal?: string,
): void {
  finishWork(own, surveying);
  if (refusal !== undefined) {
    step.decline(call, refusal);
    return renewSurvey(step, own);
  }
  const { held, persons, firstNew, otherBudgets } = result as Enrolled;
  own.set({ held });
  step.observe('persons-enrolled', { persons, firstNew });
  answerWhenSaved(own, call, personalRowsKey, { persons, otherBudgets });
}

export function beginPersonRevocation(
  step: ChainStep,
  own: Own<OwnerState>,
  call: string,
  input: InputOf<'privacy.revoke'>,
): void {
  askVault(step, `revoke ${call}`, revocationCall(input, own.state.held, step.at));
  own.set({ survey: null });
}

export function finishPersonRevocation(
  step: ChainStep,
  _: Own<OwnerState>,
  call: string,
  result: Value,
  refusal?: string,
): void {
  if (refusal !== undefined) return step.decline(call, refusal);
  const { revocations, places, isErased } = result as Revoked;
  step.observe('persons-revoked', { persons: places, ...(isErased && { isErased }) });
  step.answer(call, revocations);
}

/** A survey decrypts all rows, so it is repeated only when something has changed. */
export function renewSurvey(step: ChainStep, own: Own<OwnerState>): void {
  const { survey, offers, runs, leases } = own.state;
  const home = homeOf(step, own.state);
  if (survey !== null && (survey.changesAt === null || home.at < survey.changesAt)) return;
  own.set({ survey: null });
  if (!tryBeginWork(step, own, surveying)) return;
  const open = idsOf(runs).filter((id) => isOpen(leases[id]?.entry.status ?? 'running'));
  const cohorts = Object.fromEntries(open.map((id) => [id, runs[id]!.cohort]));
  const purposes = idsOf(offers).map((id) => [offers[id]!.name, offers[id]!.purpose] as const);
  askVault(step, surveying, surveyPersons.call({ ...home, purposes, cohorts }));
}

export function finishSurvey(step: ChainStep, own: Own<OwnerState>, _: string, result: Value, refusal?: string): void {
  if (refusal !== undefined) return postponeWork(step, own, surveying);
  const survey = result as Survey;
  finishWork(own, surveying);
  own.set({ survey });
  for (const lease of idsOf(survey.faults)) giveUpLease(step, own, lease, survey.faults[lease]!);
}
