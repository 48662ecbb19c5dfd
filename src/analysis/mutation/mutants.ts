/**
 * The mutants of a role: its chart with one guard forced, one timer dropped, or one kind of save not waited for. Each
 * has a stable name, which says what was done and where.
 *
 * They follow from the chart alone, so a user's own role has them as well. A chart does not show which kinds of records
 * a role saves; a watched run does (host/intent.ts).
 */
import { alterRole, type ChartChange } from '../../authoring/actors/chart/altered.ts';
import { listChartPlaces } from '../../authoring/actors/chart/places.ts';
import type { RoleDefinition } from '../../authoring/actors/define.ts';
import { roleTitleOf } from '../../kernel/user-code/modules.ts';

/** Which role is altered, and how. */
export interface MutantChange {
  readonly role: string;
  readonly change: ChartChange;
}

export interface Mutant extends MutantChange {
  /** Such as `aggregator: guard forced true: disk.sound → disk.failing on saveFailed if isCommitteeSave`. */
  readonly name: string;
}

/** All mutants of a role, in the order of its chart; `saves` are the kinds of records that it saves. */
export function mutantsOf(role: RoleDefinition, saves: readonly string[]): readonly Mutant[] {
  const { transitions, timers } = listChartPlaces(role.machine);
  const changes: { readonly words: string; readonly change: ChartChange }[] = [];
  for (const { name, guard } of transitions) {
    if (guard === null) continue;
    for (const answer of [true, false]) {
      changes.push({ words: `guard forced ${answer}: ${name}`, change: { kind: 'guard', transition: name, answer } });
    }
  }
  for (const { name } of timers) {
    changes.push({ words: `timer dropped: ${name}`, change: { kind: 'timer', timer: name } });
  }
  for (const records of saves) {
    changes.push({ words: `no wait for saved: ${records}`, change: { kind: 'save', records } });
  }
  return changes.map(({ words, change }) => ({
    name: `${roleTitleOf(role)}: ${words}`,
    role: roleTitleOf(role),
    change,
  }));
}

/** Roles with one of them mutated. */
export function withMutant(
  roles: readonly RoleDefinition[],
  { role, change }: MutantChange,
): readonly RoleDefinition[] {
  return roles.map((one) => (roleTitleOf(one) === role ? mutatedRole(one, change) : one));
}

const latestMutants = new WeakMap<RoleDefinition, { readonly key: string; readonly role: RoleDefinition }>();

/** The latest mutant of a role is kept, so that all scenarios of a hunt share its compiled chart. */
function mutatedRole(role: RoleDefinition, change: ChartChange): RoleDefinition {
  const key = JSON.stringify(change);
  if (latestMutants.get(role)?.key !== key) latestMutants.set(role, { key, role: alterRole(role, change) });
  return latestMutants.get(role)!.role;
}
