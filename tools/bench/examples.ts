/** The examples that benchmarks run. They import `orrery` by name, which needs the hook before they are loaded. */
import { resolveOrreryImports } from '../../src/scenario/roles/orrery-imports.ts';

resolveOrreryImports();

export const { default: paxos } = await import('../../examples/paxos.ts');
export const { default: twoPhaseCommit } = await import('../../examples/two-phase-commit.ts');
