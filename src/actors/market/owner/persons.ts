/** Enrolments and revocations at a running owner, and the survey by which its products and leases follow them. */
import type { Value } from '../../../kernel/codec.ts';
import { isOpen } from '../../../protocols/market/data-leases/entries.ts';
import { surveyPersons, type Survey } from '../../../protocols/market/home/acts.ts';
import { enrolPersons, type Enrolled } from '../../../protocols/market/home/enrolment.ts';
import type { InputOf } from '../../../protocols/market/home/operations.ts';
import { revocationCall, type Revoked } from '../../../protocols/personal-data/revocation.ts';
import { personalRowsKey } from '../../../protocols/personal-data/store.ts';
import { askVault, type Own } from '../../chain/client/part.ts';
import type { Step } from '../../chain/client/step.ts';
import { giveUp } from './runs.ts';
import { answerWhenSaved, finish, homeOf, idsOf, mayBegin, postpone, type State } from './state.ts';

const surveying = 'survey';

export function enrol(step: Step, own: Own<State>, call: string, input: InputOf<'market.enrol'>): void {
  step.observe('enrolment-begun', { product: input.product });
  askVault(step, `enrol ${call}`, enrolPersons.call({ ...input, ...homeOf(step, own.state) }));
  // Until the new rows are known, a survey or a round would read the old ones.
  own.set({ survey: null, begun: { ...own.state.begun, [surveying]: null } });
}

export function enrolled(step: Step, own: Own<State>, call: string, result: Value, refusal?: string): void {
  finish(own, surveying);
  if (refusal !== undefined) {
    step.decline(call, refusal);
    return renewSurvey(step, own);
  }
  const { held, persons, firstNew, otherBudgets } = result as Enrolled;
  own.set({ held });
  step.observe('persons-enrolled', { persons, firstNew });
  answerWhenSaved(own, call, personalRowsKey, { persons, otherBudgets });
}

export function revoke(step: Step, own: Own<State>, call: string, input: InputOf<'privacy.revoke'>): void {
  askVault(step, `revoke ${call}`, revocationCall(input, own.state.held, step.at));
  own.set({ survey: null });
}

export function revoked(step: Step, _: Own<State>, call: string, result: Value, refusal?: string): void {
  if (refusal !== undefined) return step.decline(call, refusal);
  const { revocations, places, isErased } = result as Revoked;
  step.observe('persons-revoked', { persons: places, ...(isErased && { isErased }) });
  step.answer(call, revocations);
}

/** A survey decrypts all rows, so it is repeated only when something has changed. */
export function renewSurvey(step: Step, own: Own<State>): void {
  const { survey, offers, runs, leases } = own.state;
  const home = homeOf(step, own.state);
  if (survey !== null && (survey.changesAt === null || home.at < survey.changesAt)) return;
  own.set({ survey: null });
  if (!mayBegin(step, own, surveying)) return;
  const open = idsOf(runs).filter((id) => isOpen(leases[id]?.entry.status ?? 'running'));
  const cohorts = Object.fromEntries(open.map((id) => [id, runs[id]!.cohort]));
  const purposes = idsOf(offers).map((id) => [offers[id]!.name, offers[id]!.purpose] as const);
  askVault(step, surveying, surveyPersons.call({ ...home, purposes, cohorts }));
}

export function surveyEnded(step: Step, own: Own<State>, _: string, result: Value, refusal?: string): void {
  if (refusal !== undefined) return postpone(step, own, surveying);
  const survey = result as Survey;
  finish(own, surveying);
  own.set({ survey });
  for (const lease of idsOf(survey.faults)) giveUp(step, own, lease, survey.faults[lease]!);
}
