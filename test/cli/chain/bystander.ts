/** A role whose death ends a run. Validators never finish, and so a test would otherwise end by the clock. */
import { protocol, role } from '../../../src/index.ts';

export const bystander = role('bystander', { protocol: protocol('bystanding', { messages: {} }), concludes: true });
