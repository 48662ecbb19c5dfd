/**
 * What users can name of this code, as lists of text. promised.json has the same lists of the commits that are
 * promised, made by these functions; public-surface.test.ts compares them.
 */
import { globSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { Command } from 'commander';
import * as Schema from 'effect/Schema';
import { builtinAdversaries } from '../../src/actors/registry.ts';
import { systems } from '../../src/actors/systems.ts';
import { studyMeasures } from '../../src/analysis/study/measures/registry.ts';
import { studySchema } from '../../src/analysis/study/words.ts';
import { createProgram } from '../../src/cli/program.ts';
import { controlDescription } from '../../src/live/node/control/description.ts';
import { nodeKeyNames, variableOf } from '../../src/live/service/configuration/node-keys.ts';
import { workOf } from '../../src/live/service/control/work.ts';
import { scenarioJsonSchema } from '../../src/scenario/json-schema.ts';
import { createRegistry } from '../../src/scenario/registry.ts';
import { entryPoints } from '../../src/scenario/roles/orrery-imports.ts';
import { exitCodes } from '../../src/terminal/exit-codes.ts';
import type { Surroundings } from '../../src/terminal/surroundings.ts';
import { nameOfReference, type Body, type OpenApi } from '../../tools/contracts/descriptions.ts';
import { keysOfSchema, type JsonSchema } from './keys.ts';
import { exportsOf } from './module-exports.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));

/** By import path: the names that it exports, types among them. */
export function importPaths(): Record<string, string[]> {
  return Object.fromEntries(
    Array.from(entryPoints(), ([path, module]) => [path, [...exportsOf(module).keys()].sort()]),
  );
}

/** Keys and words of scenario, study and node files. */
export function fileWords(): Record<string, string[]> {
  const scenario = scenarioJsonSchema(createRegistry(systems)) as JsonSchema & {
    readonly $defs?: Record<string, JsonSchema>;
  };
  const study = Schema.toJsonSchemaDocument(studySchema as never, { onExcessProperty: 'error' } as never);
  return {
    'scenario files': keysOfSchema(scenario, scenario.$defs),
    'study files': keysOfSchema(study.schema as object, study.definitions as Record<string, object>),
    'node files': nodeKeyNames.toSorted(),
    'environment variables': nodeKeyNames.map(variableOf).toSorted(),
  };
}

/** What scenarios and studies may name besides: everything that built-in systems bring. */
export function vocabulary(): Record<string, string[]> {
  const registry = createRegistry(systems);
  return {
    roles: [...registry.roles.keys()].sort(),
    properties: [...registry.properties.values()].map(({ property }) => `${property.kind}: ${property.name}`).sort(),
    measures: [...registry.measures.keys()].sort(),
    observations: [...registry.records.keys()].sort(),
    adversaries: [...builtinAdversaries.values()]
      .flatMap(({ name, reads }) => [name, ...Object.keys(reads).map((key) => `${name}: ${key}`)])
      .sort(),
    'measures of studies': [...studyMeasures(registry).keys()].sort(),
    'files that ship': globSync(['scenarios/*.yaml', 'sims/*.yaml', 'reports/charts/*.json'], { cwd: root }).toSorted(),
  };
}

/** Verbs with their arguments, flags and choices; exit codes by name. */
export function commandLine(): Record<string, string[]> {
  const flags = verbs(
    createProgram({} as Surroundings, () => {}),
    'orrery',
  );
  return {
    'verbs and flags': flags.sort(),
    'exit codes': Object.entries(exitCodes)
      .map(([name, code]) => `${name} = ${code}`)
      .sort(),
  };
}

function verbs(command: Command, path: string): string[] {
  const flags = command.options.flatMap(({ long, short, required, argChoices = [] }) => [
    ...[long, short].flatMap((name) =>
      typeof name !== 'string' ? [] : [`${path} ${name}${required ? ' VALUE' : ''}`],
    ),
    ...argChoices.map((choice) => `${path} ${long} ${choice}`),
  ]);
  // A list of arguments also takes a single one.
  const given = command.registeredArguments.flatMap(({ variadic }, place) =>
    (variadic ? ['', '…'] : ['']).map((more) => `${path} ARGUMENT-${place + 1}${more}`),
  );
  return [path, ...given, ...flags, ...command.commands.flatMap((verb) => verbs(verb, `${path} ${verb.name()}`))];
}

/** Requests that a live node answers, and the keys of its answers. */
export function nodeRequests(): Record<string, string[]> {
  const { paths, components } = JSON.parse(JSON.stringify(controlDescription(workOf(systems)))) as OpenApi;
  const contentOf = ({ $ref, content }: Body) =>
    ($ref ? components.responses[nameOfReference($ref)]!.content : content) ?? {};
  const lines = Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods).flatMap(([method, { responses }]) => {
      const request = `${method.toUpperCase()} ${path}`;
      return Object.entries(responses).flatMap(([status, body]) =>
        Object.entries(contentOf(body)).flatMap(([type, { schema }]) => [
          `${request} → ${status} ${type}`,
          ...keysOfSchema(schema, components.schemas).map((key) => `${request} → ${status} ${key}`),
        ]),
      );
    }),
  );
  return { 'requests to live nodes': lines.sort() };
}
