/** The roles and the adversaries of the systems that ship. */
import type { AdversaryDefinition } from '../authoring/actors/adversaries/define.ts';
import { collectAdversaries } from '../authoring/actors/adversaries/general.ts';
import type { RoleDefinition } from '../authoring/actors/define.ts';
import { systems } from './systems.ts';

/** The roles of all systems. */
export const builtinRoles: readonly RoleDefinition[] = systems.flatMap(({ roles }) => roles);

/** The adversaries of all systems, and those that can wrap any role, by name. */
export const builtinAdversaries: ReadonlyMap<string, AdversaryDefinition> = collectAdversaries(systems);
