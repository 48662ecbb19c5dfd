/**
 * What the learners' role gains in a training with sites or privacy, and which features it may not use there.
 *
 * These rules close the documented paths by which a role could reach the rows without a job. They make no sandbox: a
 * role file is code in the node's process, which is why the owner of a site approves it
 * (apps/learning/node/code-approval.ts).
 */
import type { RoleDefinition } from '../../../authoring/actors/define.ts';
import type { Jobs } from '../../../authoring/actors/jobs.ts';
import type { SectionDefinition } from '../../../authoring/protocols/define.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { selectPrefixes, withoutPrefixes, type RecoveryRule } from '../../../kernel/storage/recovery.ts';
import { ownJobPrefix } from '../../../ml/own-jobs/job-input.ts';
import { notesOnDeclining, whySiteDeclines } from '../../../protocols/learning/learner/site-limit.ts';
import { guardsRows } from '../../../protocols/learning/learner/site.ts';
import type { PreparedTraining } from '../../../protocols/learning/own-roles/section.ts';
import { learnerActs } from '../../../protocols/learning/private-training/learner-acts.ts';
import { workerRecovery } from '../../../protocols/learning/private-training/recovery.ts';
import {
  nameBothFiles,
  siteAccountHandle,
  siteScoresHandle,
} from '../../../protocols/learning/private-training/site-budget.ts';
import { stepCountHandle } from '../../../protocols/learning/private-training/step-count.ts';
import { findGuard, hideRows, isGuardedRole } from './guarded-learner.ts';

/** A learner's role as `role` or `chart` has made it. */
interface MadeRole {
  readonly role: RoleDefinition;
  /** The tasks of Orrery's own jobs. */
  readonly libraryTasks: readonly object[];
  /** Which of the parts `acts` and `ciphers` its author has given. */
  readonly vaultParts: readonly string[];
}

/** By their charts, which a copy of a role shares with it. */
const madeRoles = new WeakMap<object, MadeRole>();

/**
 * The parts that Orrery replaces when it loads a role under vitest or as a later version. `tasks` are checked one by one,
 * and the functions in the others get neither the node's context nor its vault.
 */
const replacedParts: ReadonlySet<string> = new Set([
  'protocols',
  'tasks',
  'section',
  'adversaries',
  'invariants',
  'phrases',
  'measures',
  'versionFile',
]);

function listChangedParts(role: object, made: RoleDefinition): string[] {
  const parts = new Set([...Object.keys(made), ...Object.keys(role)]);
  return [...parts].filter((part) => !replacedParts.has(part) && Reflect.get(role, part) !== Reflect.get(made, part));
}

const onlyJobs = 'at a site or under privacy, a learner computes only by jobs';

/** Refuses a role whose code would get the rows or the vault of a guarded learner. */
export const whyRoleIsUnfit: NonNullable<SectionDefinition['whyRoleIsUnfit']> = (role, prepared) => {
  const { name, machine, tasks } = role;
  if (!isGuardedRole(name, prepared as ValueMap & PreparedTraining)) return undefined;
  const made = madeRoles.get(machine);
  if (made === undefined) {
    return `the role ${name} would get the rows in its configuration: write it with role or chart`;
  }

  const hasOwnTasks = tasks.some((task) => !task.name.startsWith(ownJobPrefix) && !made.libraryTasks.includes(task));
  const ownParts = [...(hasOwnTasks ? ['tasks'] : []), ...made.vaultParts];
  if (ownParts.length > 0) {
    return `the role ${name} has ${ownParts.join(' and ')} of its own, and ${onlyJobs}: leave them out`;
  }

  const changed = listChangedParts(role, made.role);
  if (changed.length === 0) return undefined;
  const why = 'a changed copy of a learner could reach the rows';
  return `the role ${name} differs in ${changed.join(' and ')} from what role or chart has returned, and ${why}: use that role as it is`;
};

/** The vault's entries of a site's privacy account. */
const accountHandles: readonly string[] = [siteAccountHandle, siteScoresHandle, stepCountHandle];

/**
 * A backup lacks the charges since, so a restored learner must not spend. The role's own rule cannot undo that: it can
 * neither leave the account out of a backup, nor read or change the vault's entries under the prefixes `hidden`.
 */
function addSiteRecovery(own: RecoveryRule, hidden: readonly string[]): RecoveryRule {
  const { amend, inAnotherNetwork } = own;
  const hide = (vault: ValueMap): ValueMap => withoutPrefixes(vault, hidden);
  const addHidden = (changed: ValueMap, before: ValueMap): ValueMap => ({
    ...hide(changed),
    ...selectPrefixes(before, hidden),
  });
  return {
    ...own,
    omits: [...(own.omits ?? []), ...workerRecovery.omits!],
    keptHandles: accountHandles,
    amend({ records, vault }, restoring) {
      const visibleToRole = { records, vault: hide(vault) };
      const amended = amend?.call(own, visibleToRole, restoring) ?? visibleToRole;
      return workerRecovery.amend!({ ...amended, vault: addHidden(amended.vault, vault) }, restoring);
    },
    ...(inAnotherNetwork && {
      inAnotherNetwork: (vault: ValueMap) => addHidden(inAnotherNetwork.call(own, hide(vault)), vault),
    }),
  };
}

function completeLearnerRole(given: RoleDefinition, library: Pick<Jobs, 'tasks'>): RoleDefinition {
  const hasOwnVault = given.acts !== undefined || given.ciphers !== undefined;
  // Without acts or ciphers of its own, no entry of the vault is the role's.
  const recovery = given.recovery && addSiteRecovery(given.recovery, hasOwnVault ? accountHandles : ['']);
  const role: RoleDefinition = {
    ...given,
    acts: Object.freeze([...(given.acts ?? []), ...learnerActs]),
    needsVault: (config) => hasOwnVault || guardsRows((config['training'] ?? {}) as ValueMap),
    whyUnwilling(config, vault) {
      const reason = whySiteDeclines(config, vault);
      return reason === null ? null : nameBothFiles(reason);
    },
    notesIfUnwilling: (config, vault) => notesOnDeclining(config, vault),
    ...(recovery && { recovery: Object.freeze(recovery) }),
  };
  const vaultParts = (['acts', 'ciphers'] as const).filter((part) => (given[part] ?? []).length > 0);
  madeRoles.set(role.machine, { role, libraryTasks: library.tasks, vaultParts });
  return role;
}

type Library = Pick<Jobs, 'tasks' | 'ignore' | 'completeRole' | 'hideOptions' | 'whyOnlyJobs'>;

/** Completes the library of jobs for a protocol in which the role `learners` has the rows. */
export function addGuardsToLibrary<Plain extends Library>(library: Plain, learners: string): Plain {
  const guards: Omit<Library, 'tasks'> = {
    completeRole: (role) => (role.name === learners ? completeLearnerRole(role, library) : role),
    hideOptions: hideRows,
    whyOnlyJobs: (context) =>
      findGuard(context) && `${onlyJobs}: write a job of your own, as docs/learning/algorithms.md says`,
    ignore(step, end) {
      // A site's refusal is no bug of the role. Without a handler, the site is as silent as one that is down.
      const isRefusal = findGuard(step.state)?.refusals.includes(String(end['reason'])) === true;
      if (!isRefusal) library.ignore(step, end);
    },
  };
  return { ...library, ...guards };
}
