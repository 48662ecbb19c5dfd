/**
 * What a worker does after it is restored from a backup.
 *
 * It cannot know who has withdrawn consent, how much budget was spent, or which rounds it has masked since the backup.
 * So it has no enrolled persons, opens no privacy budget, and joins no secure sum with a fixed threshold.
 */
import type { ValueMap } from '../../../kernel/codec.ts';
import { withoutPrefixes, type RecoveryRule } from '../../../kernel/storage/recovery.ts';
import { timestampOf } from '../../personal-data/documents.ts';
import { entriesAfterRestore, personalRowsKey } from '../../personal-data/store.ts';
import { everyRoundMasked, savedSessionHandle } from '../secure-sum/client.ts';
import { siteAccountHandle, siteScoresHandle } from './site-budget.ts';
import { stepCountHandle } from './step-count.ts';

/** Another network counts its trainings and rounds from 1 again. The charges and the limit of the site stay. */
function withoutTrainingNumbers(vault: ValueMap): ValueMap {
  const account = vault[siteAccountHandle] as ValueMap | undefined;
  return {
    ...withoutPrefixes(vault, ['secure-sum/', stepCountHandle, siteScoresHandle]),
    ...(account !== undefined && { [siteAccountHandle]: { ...account, training: 0, chargesOfTraining: [] } }),
  };
}

/** What step-count.ts does about the charges that a backup lacks. */
export const lostStepsNotice = 'The artifacts of its next private training count a whole budget more';

export const workerRecovery: RecoveryRule = {
  about: `trains again, but has no enrolled persons, opens no privacy budget and joins no secure sum with a fixed threshold. ${lostStepsNotice}`,
  // A backup with a person's key would undo the deletion of that person.
  omits: ['personal/', personalRowsKey, savedSessionHandle],
  amend: ({ records, vault }, { atUs }) => ({
    records,
    vault: { ...vault, ...entriesAfterRestore(timestampOf(atUs)), ...everyRoundMasked },
  }),
  inAnotherNetwork: withoutTrainingNumbers,
};
