/** What the tests of all systems need to know of each one. test/actors/SYSTEM/cases.ts exports it as `cases`. */
import { existsSync } from 'node:fs';
import { systems } from '../../../src/actors/systems.ts';
import type { SystemDefinition } from '../../../src/authoring/actors/system.ts';
import type { IdleCase } from '../../scenario/idle-case.ts';
import type { CutNetwork } from '../networks/cut-networks.ts';

export interface SystemCases {
  /** A module that its runs need. Where Python lacks it, they are skipped. */
  readonly pythonModule?: string;
  /** What the tour runs through `orrery run`. */
  readonly tour: PinnedStop | TinyStop;
  /**
   * By section, the keys that live nodes apply as simulated ones do, with white space between them. List a key if
   * actors, their tasks or the section's `prepare` read it. If only a run or its judge does, it belongs in the
   * section's `simulatedKeys`.
   */
  readonly appliedKeys?: Readonly<Record<string, string>>;
  /** Small networks, with the cuts that each must survive. */
  readonly cuts?: readonly CutNetwork[];
  /** The roles that exchange no messages, and so are on no side of a cut. */
  readonly rolesWithoutMessages?: readonly string[];
  /** Scenarios in which its roles write all that the inventory lists: paths from the root, with values for `--set`. */
  readonly storingScenarios?: Readonly<Record<string, readonly string[]>>;
  /** The roles that store nothing on live nodes. */
  readonly rolesWithoutStorage?: readonly string[];
  /** The roles that no network of `orrery soak` has. */
  readonly rolesWithoutSoak?: readonly string[];
  /** Scenarios that meet every rule in the `idleKeys` of its sections. */
  readonly idleCases?: readonly IdleCase[];
}

/** A cheap shipped scenario, with the surrogate under which its trace is pinned. */
interface PinnedStop {
  readonly scenario: string;
  readonly surrogate?: string;
}

/** A scenario's text without a name, ending in its `expect`. The witness is a `sometimes` that no idle run meets. */
interface TinyStop {
  readonly text: string;
  readonly witness: string;
}

/** `file` is for the messages of tests. */
export type FoundCases = SystemCases & { readonly system: SystemDefinition; readonly file: string };

async function casesOf(system: SystemDefinition): Promise<FoundCases> {
  const file = `test/actors/${system.name}/cases.ts`;
  const url = new URL(`../../../${file}`, import.meta.url);
  if (!existsSync(url)) throw new Error(`${file} is missing. Add it, on the model of test/actors/gossip/cases.ts.`);
  const { cases }: { cases: SystemCases } = await import(url.href);
  return { ...cases, system, file };
}

export const systemCases: readonly FoundCases[] = await Promise.all(systems.map(casesOf));

type Exceptions = 'rolesWithoutMessages' | 'rolesWithoutStorage' | 'rolesWithoutSoak';

/** Each role must be either `covered` or listed as an exception. Says what to change for the other roles. */
export function adviceOnRoles(covered: ReadonlySet<string>, exceptions: Exceptions, remedy: string): string[] {
  return systemCases.flatMap(({ system, file, [exceptions]: listed = [] }) =>
    system.roles.flatMap(({ name }) => {
      if (covered.has(name) !== listed.includes(name)) return [];
      if (covered.has(name)) return `${file}: remove "${name}" from ${exceptions}`;
      return `${file}: add "${name}" to ${remedy}, or to ${exceptions}`;
    }),
  );
}
