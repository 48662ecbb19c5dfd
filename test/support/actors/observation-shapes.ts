/** Compares what built-in roles observe with the schemas from which their properties take their types. */
import { globSync } from 'node:fs';
import * as Schema from 'effect/Schema';
import { trainingQueue } from '../../../src/actors/learning/queue/queue.ts';
import { systems } from '../../../src/actors/systems.ts';
import { defineSteward } from '../../../src/authoring/actors/roster/steward.ts';
import type { Observation } from '../../../src/kernel/properties.ts';

type RecordFields = Readonly<Record<string, Schema.Struct.Fields>>;

const sources = new URL('../../../src/', import.meta.url);
const modules = await Promise.all(
  globSync('{,authoring/}protocols/**/observations.ts', { cwd: sources }).map(
    (path) => import(new URL(path, sources).href),
  ),
);

/** The kinds of every export named `…RecordFields`, each with its fields. */
export const declaredKinds = modules
  .flatMap((module) => Object.entries<RecordFields>(module))
  .filter(([name]) => name.endsWith('RecordFields'))
  .flatMap(([, table]) => Object.entries(table));

const checks = new Map(declaredKinds.map(([kind, fields]) => [kind, Schema.is(Schema.Struct(fields))]));

const stewards = ['registrar', 'worker-follower'].map((name) => defineSteward(name, trainingQueue));

/** The kinds that each built-in role says it observes. */
export const kindsByRole = new Map(
  [...systems.flatMap(({ roles }) => roles), ...stewards].map((role) => [
    role.name,
    new Set([role, ...role.protocols].flatMap(({ records = {} }) => Object.keys(records))),
  ]),
);

/** Whether a built-in role made an observation that lacks a declared field, or has one of another type. */
export function breaksItsSchema({ role, kind, data }: Pick<Observation, 'role' | 'kind' | 'data'>): boolean {
  return kindsByRole.get(role)?.has(kind) === true && checks.get(kind)?.(data) === false;
}
