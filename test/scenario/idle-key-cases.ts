/** Small scenarios of each system, with keys that have no effect in them. */
import { systemCases } from '../support/actors/system-cases.ts';
import type { IdleCase } from './idle-case.ts';

export const idleCases: readonly IdleCase[] = systemCases.flatMap((cases) => cases.idleCases ?? []);
