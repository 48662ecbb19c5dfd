/** A node with enrolled persons between two trainings. */
import { act, roleSetup, type RoleDefinition, type RoleEvent } from '../../authoring/actors/define.ts';
import { beginRevocation, finishRevocation } from '../../protocols/learning/learner/row-access.ts';
import { revocationOperations, revokeSubject } from '../../protocols/personal-data/revocation.ts';

type Context = Record<string, never>;

const revoke = act<Context, RoleEvent<never>>(({ event }) => {
  if (event.type === 'operation') return { commands: [beginRevocation(null, event, event.at)] };
  return event.type === 'vaultDone' || event.type === 'vaultRefused' ? { commands: finishRevocation(0, event) } : {};
});

/** An idle role that also takes revocations and deletions. */
export function takingRevocations(idle: RoleDefinition): RoleDefinition {
  const handled = { actions: 'revoke' } as const;
  const on = { operation: handled, vaultDone: handled, vaultRefused: handled };
  const setup = roleSetup<Context, RoleEvent<never>>().extend({ actions: { revoke } });
  const machine = setup.createMachine({ id: idle.name, context: {}, initial: 'idle', states: { idle: { on } } });
  return { ...idle, machine, acts: [revokeSubject], operations: revocationOperations, hasOwnToken: true };
}
