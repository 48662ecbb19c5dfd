/** How a party resumes from a backup. It derives its transactions from proofs, so it drops its wallet's old orders. */
import { withoutPrefixes, type RecoveryRule } from '../../../kernel/storage/recovery.ts';
import { firstOrderHandle, pursePrefix } from '../../../protocols/chain/light-client/wallet-acts.ts';
import { chainFolderFiles } from '../../../protocols/chain/recovery.ts';
import { checkpointRecords } from '../../chain/client/follower.ts';

/** The rule by which a party's backup is restored. */
export const partyRecovery = {
  about: 'goes on from the records of the backup, and reads its tokens and duties from the chain',
  omits: [pursePrefix],
  folderFiles: chainFolderFiles,
  amend: ({ records, vault }, { atUs, rewinds }) => ({
    // A rewound chain may lack the block that the party trusted.
    records: rewinds ? withoutPrefixes(records, checkpointRecords) : records,
    // The wallet numbers new orders from the present time in microseconds. Each earlier order took more than a
    // microsecond, so no number is used twice.
    vault: { ...vault, [firstOrderHandle]: atUs },
  }),
} satisfies RecoveryRule;
