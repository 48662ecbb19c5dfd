/** Generates the Go client from the node's description, with oapi-codegen. */
import { spawnSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { JsonSchema, OpenApi } from './descriptions.ts';

export const goFile = 'sdk/go/api.go';

const generator = 'github.com/oapi-codegen/oapi-codegen/v2/cmd/oapi-codegen@v2.9.0';
const outputBytesMax = 64 * 1024 * 1024;

/** By default the generator would round numbers to 32 bits. */
const settings = {
  package: 'orrery',
  generate: { models: true, client: true },
  compatibility: { 'always-prefix-enum-values': true },
  'output-options': {
    'type-mapping': { integer: { default: { type: 'int64' } }, number: { default: { type: 'float64' } } },
  },
};

const isBytes = (schema: JsonSchema | undefined): boolean => schema?.properties?.['$bytes'] !== undefined;

const isAmount = ({ anyOf = [] }: JsonSchema): boolean =>
  anyOf.length === 2 && anyOf[0]?.type === 'integer' && isBytes(anyOf[1]);

/** Bytes and amounts get the types of values.go. */
function withGoTypes(_: string, part: JsonSchema | null | undefined): unknown {
  if (!part || !(isBytes(part) || isAmount(part))) {
    return part;
  }
  return { description: part.description, 'x-go-type': isBytes(part) ? 'Bytes' : 'Amount' };
}

/** The description with the names of the other clients, and without the refusals, which connect.go turns into errors. */
function generatorInputOf(description: OpenApi): string {
  const api = structuredClone(description);
  for (const request of Object.values(api.paths).flatMap((methods) => Object.values(methods))) {
    request.operationId = request.operationId!.replace(/^\w+\./u, '');
    request.responses = Object.fromEntries(Object.entries(request.responses).filter(([status]) => status < '300'));
  }
  return JSON.stringify(api, withGoTypes);
}

/** The first line of the generated file. It shows, without Go, whether the file is current. */
export function goStampOf(description: OpenApi): string {
  const digest = hash('sha256', JSON.stringify([generator, settings, generatorInputOf(description)]));
  return `// Written by \`npm run freeze\` from the input ${digest}.\n`;
}

export function goClientOf(description: OpenApi): string {
  const folder = mkdtempSync(join(tmpdir(), 'orrery-go-'));
  try {
    writeFileSync(join(folder, 'settings.json'), JSON.stringify(settings));
    writeFileSync(join(folder, 'api.json'), generatorInputOf(description));
    const words = ['run', generator, '-config', 'settings.json', 'api.json'];
    const ran = spawnSync('go', words, { cwd: folder, encoding: 'utf8', maxBuffer: outputBytesMax });
    if (ran.status !== 0) {
      throw new Error(`${goFile} could not be generated, which takes Go: ${ran.error?.message ?? ran.stderr}`);
    }
    return `${goStampOf(description)}\n${ran.stdout}`;
  } finally {
    rmSync(folder, { recursive: true });
  }
}
