/** A role whose death ends a run. Validators never finish, and so a test would otherwise end by the clock. */
import { protocol } from '../../../../src/authoring/actors/handlers/protocol.ts';
import { role } from '../../../../src/authoring/actors/handlers/role.ts';

export const bystander = role('bystander', { protocol: protocol('bystanding', { messages: {} }), concludes: true });
