/**
 * The parts of a role's and a system's definition that swarms, FedBuff and gossip share, because all three train
 * through the local learner (protocols/learning/learner/local-learner.ts).
 */
import type { RoleDefinition } from '../../authoring/actors/define.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import type { TaskDefinition } from '../../kernel/node/tasks.ts';
import type { RecoveryRule } from '../../kernel/storage/recovery.ts';
import { notesOnDeclining, whySiteDeclines } from '../../protocols/learning/learner/site-limit.ts';
import { guardsRows } from '../../protocols/learning/learner/site.ts';
import { learnerActs } from '../../protocols/learning/private-training/learner-acts.ts';
import { lostStepsNotice, workerRecovery } from '../../protocols/learning/private-training/recovery.ts';
import { revocationOperations, revokeSubject } from '../../protocols/personal-data/revocation.ts';
import { makeLearnerAttacks, makeLearnerFileAttack } from './adversaries/local-learners.ts';
import { sumTask } from './sum-task.ts';
import { workerTasks } from './tasks.ts';

export const learnerTasks: readonly TaskDefinition[] = [...workerTasks, sumTask];

type LearnerFields =
  | 'acts'
  | 'operations'
  | 'hasOwnToken'
  | 'needsVault'
  | 'whyUnwilling'
  | 'notesIfUnwilling'
  | 'recovery'
  | 'adaptedAdversaries'
  | 'makeFileAdversary';

/**
 * What the local learner adds to the definition of a role whose options are in the section `sectionKey`. `ownRecovery`
 * concerns the role's own records. The role also lists `learnerTasks` and `localLearnerProtocol`.
 */
export function learnerRole(
  sectionKey: string,
  ownRecovery: Pick<RecoveryRule, 'about' | 'omits'>,
): Pick<RoleDefinition, LearnerFields> {
  return {
    acts: [...learnerActs, revokeSubject],
    operations: revocationOperations,
    hasOwnToken: true,
    adaptedAdversaries: makeLearnerAttacks(sectionKey),
    makeFileAdversary: makeLearnerFileAttack(sectionKey),
    needsVault: (config) => guardsRows((config[sectionKey] ?? {}) as ValueMap),
    whyUnwilling: (config, vault) => whySiteDeclines(config, vault, sectionKey),
    notesIfUnwilling: (config, vault) => notesOnDeclining(config, vault, sectionKey),
    recovery: {
      ...workerRecovery,
      about: `${ownRecovery.about}; it has no enrolled persons, and opens no privacy budget. ${lostStepsNotice}`,
      omits: [workerRecovery, ownRecovery].flatMap(({ omits = [] }) => omits),
    },
  };
}
