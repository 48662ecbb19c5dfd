/** The frozen files, as other people's tools and real runs see them. */
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Ajv2020 } from 'ajv/dist/2020.js';
import { expect, it } from 'vitest';
import { jsonOf } from '../../src/platform/json-value.ts';
import { nodeApiFile, peerApiFile, type OpenApi } from '../../tools/contracts/descriptions.ts';
import { frozenVersions } from '../../tools/contracts/event-catalogue.ts';
import { verdictOf } from '../support/simulations/shipped-scenarios.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { repositoryRoot } from '../tidy/sources.ts';
import { additions, breaks, planted } from './planted-changes.ts';
import { needsPython, outputOf, python } from './python.ts';

const frozen = join(repositoryRoot, nodeApiFile);

function fileOf(api: OpenApi): string {
  const file = join(temporaryFolder(), 'api.json');
  writeFileSync(file, JSON.stringify(api));
  return file;
}

it('openapi-spec-validator accepts both descriptions as OpenAPI 3.1, and refuses a spoiled one', async (context) => {
  needsPython(context, 'openapi_spec_validator');
  const spoiled = fileOf(planted((api) => delete api.components.responses['TooLarge']!.description));
  const said = await outputOf(
    python,
    '-c',
    `
import json, sys
from openapi_spec_validator import OpenAPIV31SpecValidator
for file in sys.argv[1:]:
    print(json.dumps(next((str(error) for error in OpenAPIV31SpecValidator(json.load(open(file))).iter_errors()), "valid")))
`,
    frozen,
    join(repositoryRoot, peerApiFile),
    spoiled,
  );
  expect(said.trim().split('\n')).toEqual(['"valid"', '"valid"', expect.stringContaining('description')]);
});

it('oasdiff lets the same additions pass, and finds the same breaks of paths, schemas and credentials', ({ skip }) => {
  skip(
    spawnSync('oasdiff', ['--version']).status !== 0,
    'oasdiff is not on the path: go install github.com/oasdiff/oasdiff@v1.39.0',
  );
  const passes = (change: (api: OpenApi) => unknown): boolean =>
    spawnSync('oasdiff', ['breaking', '--fail-on', 'WARN', frozen, fileOf(planted(change))]).status === 0;
  expect(Object.keys(additions).filter((title) => !passes(additions[title]!))).toEqual([]);
  // It knows nothing of roles and codes, and takes the name of a request and an optional header for no promises.
  expect(Object.keys(breaks).filter((title) => passes(breaks[title]![0]))).toEqual([
    'a request is renamed',
    'a role loses an operation',
    'Retry-After is removed',
    'a code is renamed',
  ]);
});

it.for(['governance-attacks', 'marketplace'])('the events of %s follow the catalogue', async (name) => {
  const ajv = new Ajv2020();
  const checks = new Map(
    frozenVersions().map((one) => [one.name, ajv.compile({ ...one.schema, additionalProperties: false })]),
  );
  const [seen, wrong] = [new Set<string>(), new Set<string>()];
  await verdictOf(`scenarios/${name}.yaml`, 1, 'surrogate', {
    onObservation({ kind, data }) {
      const check = checks.get(kind);
      if (check !== undefined) seen.add(kind);
      if (check?.(jsonOf(data)) === false) wrong.add(`${kind}: ${ajv.errorsText(check.errors)}`);
    },
  });
  expect([...wrong]).toEqual([]);
  expect(seen.size).toBeGreaterThan(8);
});
