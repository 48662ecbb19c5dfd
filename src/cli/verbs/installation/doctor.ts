/**
 * `orrery doctor`: checks whether this machine can run scenarios, and lists the vocabulary of scenarios.
 *
 * The findings are results and go to standard output. The exit code is 2 when a required part is missing; a
 * data folder is needed only for scenarios that name its data sets.
 */
import type { AdversaryDefinition } from '../../../authoring/actors/adversaries/define.ts';
import { worldKinds } from '../../../kernel/verdicts/world-kinds.ts';
import { writeResults, type OnKept } from '../../../platform/own-files.ts';
import { scenarioJsonSchemaText } from '../../../scenario/json-schema.ts';
import { loadSystems } from '../../../scenario/needed-systems.ts';
import { readyProperties } from '../../../scenario/properties/ready-properties.ts';
import { createRegistry, type Registry } from '../../../scenario/registry.ts';
import { exitCodes } from '../../../terminal/exit-codes.ts';
import type { DoctorFlags, Surroundings } from '../../../terminal/surroundings.ts';
import { checkMachine } from './machine-checks.ts';

/** Answers `--properties` and `--schema`, or checks the machine. */
export async function doctor(flags: DoctorFlags, { terminal, engine }: Surroundings): Promise<number> {
  if (flags.properties === true || flags.schema !== undefined) {
    const registry = createRegistry(await loadSystems((await engine()).systems));
    if (flags.properties === true) {
      for (const line of vocabularyLines(await withWordsOfStewards(registry))) terminal.result(line);
    }
    if (flags.schema === true) terminal.result(scenarioJsonSchemaText(registry).trimEnd());
    if (typeof flags.schema === 'string') writeSchema(flags.schema, registry, terminal.words);
    return exitCodes.pass;
  }
  const checks = await checkMachine(terminal.environment);
  for (const { name, state, words } of checks) terminal.result(`${state.padEnd(7)} ${name}: ${words}`);
  return checks.some(({ state }) => state === 'missing') ? exitCodes.invalid : exitCodes.pass;
}

function writeSchema(path: string, registry: Registry, onKept: OnKept): void {
  const kind = { name: 'schema', head: /"title": "Orrery scenario"/u };
  writeResults([{ path, kind, content: scenarioJsonSchemaText(registry) }], onKept);
}

/** Adds the properties and observations that a scenario with `invite` may name. */
async function withWordsOfStewards(registry: Registry): Promise<Registry> {
  const { withStewards } = await import('../../../scenario/invitations/stewards.ts');
  const oneOfEach = Object.fromEntries([...registry.roles.keys()].map((role) => [role, 1]));
  const { properties, records } = await withStewards(registry, { nodes: oneOfEach, sections: {} });
  return { ...registry, properties, records };
}

/** All words that are valid under `expect` and `at`, and all sections, one line each. */
function vocabularyLines(registry: Registry): string[] {
  const lines: string[] = [];
  const block = (title: string, items: Iterable<string>): void => {
    lines.push(`${title}:`, ...[...items].map((item) => `  ${item}`));
  };
  const properties = [...registry.properties.values()];
  const standing = (wanted: 'phrase' | 'invariant') =>
    properties
      .filter((entry) => entry.standing === wanted)
      .map(({ property, owner }) => `${property.kind}: ${property.name} (${owner})`);
  const ready = readyProperties.map(({ kind, phrase, about }) => `${kind}: ${phrase} (any role). ${about}`);
  block('Phrases for expect', [...standing('phrase'), 'always: linearizable (any role with operations)', ...ready]);
  block('Invariants, which are always checked', standing('invariant'));
  block(
    'Measures for expect',
    [...registry.measures.values()].map(({ name, about }) => `${name}: ${about}`),
  );
  block(
    'Observations for at',
    [...registry.records].map(([kind, about]) => `${kind}: ${about}`),
  );
  block(
    'Observations of the world, which expectations may watch',
    Object.entries(worldKinds).map(([kind, about]) => `${kind}: ${about}`),
  );
  block(
    'Sections',
    [...registry.sections.values()].map(({ key, about }) => `${key}: ${about}`),
  );
  block('Adversaries for wrap', [...registry.adversaries.values()].map(adversaryLine));
  block(
    'Roles',
    [...registry.roles.values()].map(({ name, about }) => `${name}: ${about}`),
  );
  return lines;
}

/** An adversary with the roles that it can wrap, its access to messages, and its settings. */
function adversaryLine({ name, about, roles, tap, reads }: AdversaryDefinition): string {
  const options = Object.keys(reads);
  const targets = roles === null ? 'any role' : roles.join(', ');
  return `${name}: ${about} (wraps ${targets}; tap: ${tap}${options.length === 0 ? '' : `; options: ${options.join(', ')}`})`;
}
