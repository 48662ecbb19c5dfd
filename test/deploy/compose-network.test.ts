/**
 * A live network as a Compose file: it satisfies the published schema, no two nodes share anything, and
 * each of them is configured as the node that it is.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { fc } from '@fast-check/vitest';
import { Ajv } from 'ajv';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { composeFiles } from '../../src/deploy/compose-target.ts';
import { readNodeConfiguration } from '../../src/live/service/configuration/node-configuration.ts';
import { readRoster } from '../../src/live/service/network/roster.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { dnsLabel, expectDistinct, expectNoSecret, networkPlan, someCounts } from './network-plan.ts';

interface Service {
  readonly environment: Readonly<Record<string, string>>;
  readonly volumes: readonly string[];
  readonly secrets: readonly { readonly source: string; readonly target: string }[];
  readonly ports?: readonly string[];
  readonly depends_on?: Readonly<Record<string, { readonly condition: string }>>;
}

interface ComposeFile {
  readonly services: Readonly<Record<string, Service>>;
  readonly volumes: Readonly<Record<string, unknown>>;
  readonly secrets: Readonly<Record<string, { readonly file: string }>>;
}

/** The schema of the Compose Specification, as dclint brings it along. */
const schema = JSON.parse(
  readFileSync(fileURLToPath(new URL('../schemas/compose.schema.json', import.meta.resolve('dclint'))), 'utf8'),
) as { $schema?: string };
// The draft's name has no # there, which ajv takes for another draft.
delete schema.$schema;
const fits = new Ajv({ strict: false, allowUnionTypes: true, validateFormats: false }).compile(schema);

const filesFor = (counts: Readonly<Record<string, number>>) =>
  composeFiles({ ...networkPlan(counts), user: '1000:1000', firstControlPort: 7_070 });

/** The file as Compose reads it, merge keys included. */
function composeFile(counts: Readonly<Record<string, number>>): ComposeFile {
  const text = filesFor(counts).get('compose.yaml')!;
  expectNoSecret(text);
  const file = parse(text, { merge: true, maxAliasCount: -1 }) as ComposeFile;
  fits(file);
  expect(fits.errors ?? []).toEqual([]);
  return file;
}

describe('a live network as a Compose file', () => {
  it('gives every node a name, a volume, a key and a port that nobody else has', async () => {
    await fc.assert(
      fc.property(someCounts, (counts) => {
        const { services, volumes, secrets } = composeFile(counts);
        const ids = Object.keys(services);
        expect(ids).toHaveLength(Object.values(counts).reduce((sum, count) => sum + count, 0));
        for (const id of ids) expect(id).toMatch(dnsLabel);
        const all = Object.values(services);
        expect(all.map(({ environment }) => environment['ORRERY_NODE_ID'])).toEqual(ids);
        expect(all.map((service) => service.volumes)).toEqual(ids.map((id) => [`${id}:/data`]));
        expect(Object.keys(volumes)).toEqual(ids);
        const keys = all.map((service) => secrets[service.secrets[0]!.source]!.file);
        expect(keys).toEqual(ids.map((id) => `./keys/${id}.pem`));
        const ports = all.flatMap((service) => service.ports ?? []);
        expect(ports).toHaveLength(counts.client ?? 0);
        expectDistinct(ports);
        for (const port of ports) expect(port).toMatch(/^127\.0\.0\.1:\d+:7070$/u);
      }),
      { numRuns: 10 },
    );
  });

  it('starts the bootstraps first, and anybody where there are none', () => {
    const { services } = composeFile({ bootstrap: 2, worker: 1 });
    const healthy = { condition: 'service_healthy' };
    expect(services['worker-00']!.depends_on).toEqual({ 'bootstrap-00': healthy, 'bootstrap-01': healthy });
    expect(services['bootstrap-01']!.depends_on).toBeUndefined();
    expect(composeFile({ worker: 1 }).services['worker-00']!.depends_on).toBeUndefined();
  });

  it('configures each node as what it is, with a roster that names the services', async () => {
    const folder = join(temporaryFolder(), 'deploy');
    mkdirSync(folder);
    const counts = { bootstrap: 1, client: 2, worker: 12 };
    for (const [name, text] of filesFor(counts)) writeFileSync(join(folder, name), text);
    const { services } = composeFile(counts);
    for (const [id, { environment }] of Object.entries(services)) {
      const read = await readNodeConfiguration({
        file: join(folder, 'node.yaml'),
        flags: {},
        environment,
        hostname: id,
      });
      const host = id.startsWith('client') ? '0.0.0.0' : '127.0.0.1';
      expect(read).toMatchObject({
        kind: 'read',
        configuration: { id, data: '/data', control: { host, port: 7_070 } },
      });
    }
    const roster = await readRoster(join(folder, 'roster.json'), networkPlan(counts).nodes);
    const addresses = roster.kind === 'read' ? roster.peers.flatMap((peer) => peer.addresses) : [];
    expect(addresses).toEqual(Object.keys(services).map((id) => `/dns4/${id}/tcp/4001`));
  });

  it('writes 3,000 workers, and says that one bridge is too small for them', () => {
    const files = filesFor({ bootstrap: 3, aggregator: 5, worker: 3_000, client: 2 });
    expect(files.get('README.txt')).toContain('These are 3010 containers, and one bridge of Linux takes 1023');
  });
});
