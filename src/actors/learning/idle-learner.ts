/** The role of a node between two trainings, at which enrolled persons can still revoke their consent. */
import { roleSetup, type RoleDefinition, type RoleEvent } from '../../authoring/actors/define.ts';
import { stepActions, type EventOf } from '../../authoring/actors/step-actions.ts';
import { Step } from '../../kernel/step.ts';
import { beginRevocation, finishRevocation } from '../../protocols/learning/learner/row-access.ts';
import { revocationOperations, revokeSubject } from '../../protocols/personal-data/revocation.ts';

type Context = Record<string, never>;

const { actions } = stepActions((context: Context, event: RoleEvent<never>) => new Step(context, event));

/** Hands the operation to the vault, and ends it with the vault's answer. */
function revoke(step: Step<Context>, event: EventOf<'operation' | 'vaultDone' | 'vaultRefused'>): void {
  if (event.type === 'operation') step.issue(beginRevocation(null, event, step.at));
  else step.issue(...finishRevocation(0, event));
}

/** An idle role that also takes revocations and deletions. */
export function withRevocations(idle: RoleDefinition): RoleDefinition {
  const handled = { actions: 'revoke' } as const;
  const on = { operation: handled, vaultDone: handled, vaultRefused: handled };
  const setup = roleSetup<Context, RoleEvent<never>>().extend({ actions: actions({ revoke }) });
  const machine = setup.createMachine({ id: idle.name, context: {}, initial: 'idle', states: { idle: { on } } });
  return { ...idle, machine, acts: [revokeSubject], operations: revocationOperations, hasOwnToken: true };
}
