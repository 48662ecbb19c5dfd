import { systems } from '../../../src/actors/systems.ts';
import type { RoleDefinition } from '../../../src/authoring/actors/define.ts';
import type { SystemDefinition } from '../../../src/authoring/actors/system.ts';

/** Roles of a test in the place of those that ship; what else systems say, they still say. */
export const systemsOf = (roles: readonly RoleDefinition[]): readonly SystemDefinition[] =>
  systems.map((system, index) => ({ ...system, roles: index === 0 ? roles : [] }));
