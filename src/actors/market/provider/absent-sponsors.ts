/**
 * Remembers the sponsors that do not give the data of their jobs.
 *
 * An offer holds a provider's slot while the provider waits for the data. So the provider stops waiting for a sponsor
 * that has failed repeatedly: it still asks for the data, but declines at once, until that sponsor answers again.
 */
import type { NodeId } from '../../../kernel/ids.ts';
import { toBigInt } from '../../../kernel/numbers/integers.ts';
import type { Own } from '../../chain/client/part.ts';
import { accountOf } from '../../chain/client/wallet.ts';
import { itemOf } from '../party/folders.ts';
import type { JobScopeOf } from '../party/role.ts';
import { jobFolderOf } from '../party/state.ts';
import type { Absence, ProviderState } from './state.ts';

/** One missed offer may be a restart. */
const missesMin = 2;
/** The time until a provider waits for the sponsor again doubles with each further miss, at most so often. */
const doublingsMax = 2;
/** Each decline costs a fee. A provider that cannot pay this many fees declines slowly, to save them for its work. */
const reservedFees = 500n;

/** The blocks for which a provider does not wait. They outlast a sweep, after which declined jobs are offered again. */
function skippedBlocks({ parameters }: ProviderState, misses: number): number {
  if (misses < missesMin) return 0;
  return (2 * (parameters.sweepBlocks + parameters.offerBlocks)) << Math.min(misses - missesMin, doublingsMax);
}

const awaitsData = (scope: JobScopeOf<ProviderState>): boolean =>
  Object.keys(jobFolderOf(scope).asking).some((label) => itemOf(scope, label) === undefined);

function keepAbsences(own: Own<ProviderState>, isKept: (absence: Absence) => boolean): void {
  const { absences } = own.state;
  if (absences === undefined) return;
  own.set({ absences: Object.fromEntries(Object.entries(absences).filter(([, absence]) => isKept(absence))) });
}

/** Whether the provider has asked for the data of the offered job, and should not wait for them. */
export function isSponsorAbsent(scope: JobScopeOf<ProviderState>): boolean {
  const { step, own, job } = scope;
  const absence = own.state.absences?.[job.sponsor];
  if (absence === undefined || step.height >= absence.height + skippedBlocks(own.state, absence.misses)) return false;

  const balance = accountOf(step, step.profile.self).entry?.balance ?? 0;
  return awaitsData(scope) && toBigInt(balance) >= reservedFees * toBigInt(own.state.ledger.minimumFee);
}

/** Notes that the time for an offer has run out. It counts against the sponsor if data are still missing. */
export function noteMissedOffer(scope: JobScopeOf<ProviderState>): void {
  const { step, own, job } = scope;
  if (!awaitsData(scope)) return;

  const rememberedBlocks = 2 * skippedBlocks(own.state, Infinity);
  keepAbsences(own, ({ height }) => step.height < height + rememberedBlocks);

  const { absences } = own.state;
  const misses = (absences?.[job.sponsor]?.misses ?? 0) + 1;
  own.set({ absences: { ...absences, [job.sponsor]: { node: job.node, misses, height: step.height } } });
}

/** Forgets the misses of the sponsor at a node that has given data, even too late. */
export function noteSponsorAnswer(own: Own<ProviderState>, from: NodeId): void {
  keepAbsences(own, ({ node }) => node !== from);
}
