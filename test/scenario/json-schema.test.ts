import { globSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { Ajv2020 } from 'ajv/dist/2020.js';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { systems } from '../../src/actors/systems.ts';
import { scenarioJsonSchema, scenarioJsonSchemaText } from '../../src/scenario/json-schema.ts';
import { createRegistry } from '../../src/scenario/registry.ts';
import { toYaml } from '../../src/scenario/write.ts';
import { baseText, resolved, withFault } from './reading.ts';
import { registry } from './roles.ts';

const root = fileURLToPath(new URL('../../', import.meta.url));
const check = (schema: object) => new Ajv2020({ strict: false, allErrors: true }).compile(schema);

describe('the JSON Schema of scenario files', () => {
  const accepts = check(scenarioJsonSchema(registry));

  it.each([
    ['the base', baseText],
    ['its resolved form', toYaml(resolved(baseText), registry)],
    ['a partition', withFault('{ id: a, at: 3s, partition: [{ worker: 0..9 }, rest], for: 2s }')],
  ])('accepts %s', (_what, text) => {
    accepts(parse(text));
    expect(accepts.errors ?? []).toEqual([]);
  });

  it.each([
    ['an unknown key', baseText.replace('loss:', 'los:')],
    ['a number without unit', baseText.replace('4s', '4')],
    ['an unknown role', baseText.replace('worker: 40', 'wroker: 40')],
    ['an unknown phrase', baseText.replace('one model per round', 'one model a round')],
  ])('refuses %s', (_what, text) => {
    expect(accepts(parse(text))).toBe(false);
  });
});

describe('a scenario with roles of its own', () => {
  const accepts = check(scenarioJsonSchema(registry));
  const own = `
name: own
roles: { auditor: ./auditor.ts, keeper: ./keeper.ts }
nodes: { auditor: 2, keeper: [0, 3], worker: 1 }
keeping: { copies: 3 }
training: { words: of my own }
wrap: { keeper: { count: 1, as: hoarder } }
faults: [{ id: a, at: 3s, kill: { keeper: 1 }, restart: 1s }]
expect:
  - always: nothing is lost
  - eventually: { copies: ">= 3", within: 3s }
`;

  it('may have names of its own wherever roles bring some', () => {
    accepts(parse(own));
    expect(accepts.errors ?? []).toEqual([]);
  });

  it.each([
    ['a fault', own.replace('kill:', 'kil:')],
    ['a key that is no section', own.replace('keeping: { copies: 3 }', 'sed: 5')],
    ['a unit', own.replace('at: 3s', 'at: 3')],
    ['a number of nodes', own.replace('auditor: 2', 'auditor: two')],
  ])('is still held to the words of all scenarios: %s', (_what, text) => {
    expect(text).not.toBe(own);
    expect(accepts(parse(text))).toBe(false);
  });
});

describe('scenario.schema.json', () => {
  const schemaFile = `${root}scenario.schema.json`;

  it('is the one that is generated now (npm run reference)', () => {
    expect(readFileSync(schemaFile, 'utf8')).toBe(scenarioJsonSchemaText(createRegistry(systems)));
  });

  it('becomes the whole schema if its shared definitions are written out, and is under a third of its size', () => {
    const text = readFileSync(schemaFile, 'utf8');
    const { $defs } = JSON.parse(text);
    const writeOut = (_key, part) => {
      const name = /^#\/\$defs\/(shared-.*)/u.exec(part?.$ref)?.[1];
      if (name === undefined) return part;
      const { $ref: _, ...rest } = part;
      return { ...rest, ...JSON.parse(JSON.stringify($defs[name]), writeOut) };
    };
    const written = JSON.parse(text, writeOut);
    for (const name of Object.keys($defs)) if (name.startsWith('shared-')) delete written.$defs[name];
    const whole = JSON.stringify(scenarioJsonSchema(createRegistry(systems)), null, 2);
    expect(written).toEqual(JSON.parse(whole));
    expect(text.length).toBeLessThan(whole.length / 3);
  });

  it('accepts every shipped scenario, with roles of its own or without, and is named by the others', () => {
    const accepts = check(JSON.parse(readFileSync(schemaFile, 'utf8')) as object);
    // A study and the configurations of nodes are no scenarios.
    const exclude = ['examples/settings/rules-against-attacks.yaml', 'examples/settings/nodes'];
    const files = globSync('{scenarios,examples,test/canaries}/**/*.yaml', { cwd: root, exclude });
    expect(files.length).toBeGreaterThan(20);
    for (const file of files) {
      const text = readFileSync(`${root}${file}`, 'utf8');
      const scenario = parse(text) as object;
      expect(text.startsWith('# yaml-language-server: $schema='), file).toBe(!('roles' in scenario));
      accepts(scenario);
      expect(accepts.errors ?? [], file).toEqual([]);
    }
  });
});
