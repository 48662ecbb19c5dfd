/**
 * A validator that is restored from a backup has an old log of votes, so it starts suspended
 * (actors/chain/validator/greeting).
 */
import type { Measure } from '../../authoring/protocols/define.ts';
import {
  recoveryMeasures,
  recoveryProperties,
  type SequenceDefinition,
} from '../../authoring/protocols/recovery-properties.ts';
import type { Property } from '../../kernel/properties.ts';
import { withoutPrefixes, type RecoveryRule } from '../../kernel/storage/recovery.ts';
import { handleOf } from './acts.ts';
import type { Signer } from './vote-log.ts';

const signerHandle = handleOf({}, 'signer');

/** What `chain init`, `deploy --target systemd` and `market join` write beside the nodes' own folders. */
export const chainFolderFiles: readonly string[] = [
  'genesis.json',
  'chain.yaml',
  'roster.json',
  'wallets/*.wallet',
  'keys/*.pem',
  '*/control.token',
  '*/scenario.yaml',
  '*/roster.json',
  'README.txt',
  '.orrery-deploy',
  '.orrery-deploy.json',
  'node.yaml',
  '*/*/node.yaml',
];

export const validatorRecovery: RecoveryRule = {
  folderFiles: chainFolderFiles,
  about:
    'signs nothing until it has caught up with a quorum of the other validators, or with all of them after a rewind',
  atOnceMax: (validators) => Math.floor((validators - 1) / 3),
  // A rewound validator signs in the current view, in which it may have voted unless the others are rewound too.
  rewindsOnlyAll: true,
  amend({ records, vault }, { rewinds }) {
    const suspended: Signer = {
      floor: (vault[signerHandle] as Signer | undefined)?.floor ?? 0,
      isSuspended: true,
      abstainedUntil: null,
    };
    if (!rewinds) return { records, vault: { ...vault, [signerHandle]: suspended } };
    // The backups are of different instants, so one log may certify a block that no other has. Only final blocks are
    // kept.
    const signer: Signer = { ...suspended, floor: 0, isRewound: true };
    return { records, vault: { ...withoutPrefixes(vault, [handleOf({}, 'log/')]), [signerHandle]: signer } };
  },
};

const blocks: SequenceDefinition = {
  record: 'block',
  node: 'validator',
  acknowledged: 'block-finalized',
  position: 'height',
  identity: 'digest',
  abstains: { from: 'signing-suspended', until: 'signing-resumed' },
};

export const chainRecoveryPhrases: readonly Property[] = recoveryProperties(blocks);

/** `chainRpo` and `chainRto`. */
export const chainRecoveryMeasures: readonly Measure[] = recoveryMeasures('chain', 'validator', blocks);
