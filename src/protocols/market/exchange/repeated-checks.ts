/**
 * Shares the finding about an opening between the simulated auditors and the runs that check it, each with its own
 * seed.
 *
 * A true product passes Freivalds' check under every seed, so the finding about an opening of true products does not
 * depend on the seed. Any other opening is checked again each time.
 */
import { memoizeByText } from '../../../authoring/protocols/remembered.ts';
import type { Finding } from '../work-proof/audits.ts';

/** Computing all products costs more than a check, so it waits until an opening has had this many. */
export const checksBeforeSharing = 4;

const historyOf = memoizeByText(1_024, (): { checks: number; finding?: Finding } => ({ checks: 0 }));

/** `subject` names all that `check` depends on, except its seed. */
export function sharedFinding(subject: string, check: () => Finding, hasTrueProducts: () => boolean): Finding {
  const history = historyOf(subject);
  if (history.finding !== undefined) return history.finding;
  const finding = check();
  history.checks += 1;
  if (history.checks === checksBeforeSharing && finding !== 'unreadable' && hasTrueProducts()) {
    history.finding = finding;
  }
  return finding;
}
