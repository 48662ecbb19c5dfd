/** Both APIs and the events are what their frozen files say, and only additions get into those files. */
import { Ajv2020 } from 'ajv/dist/2020.js';
import * as Schema from 'effect/Schema';
import { describe, expect, it } from 'vitest';
import { shippedOperations, NodeClient } from '../../src/apps/launch/node-client.ts';
import { encode, type ValueMap } from '../../src/kernel/codec.ts';
import { fromHex, toHex } from '../../src/kernel/encoding/bytes.ts';
import { refusalStatuses } from '../../src/kernel/network/admission.ts';
import { describeValues } from '../../src/live/node/control/json-schemas.ts';
import { jsonOf, jsonToValue } from '../../src/platform/json-value.ts';
import { AmountSchema } from '../../src/protocols/chain/ledger/amounts.ts';
import { ChainSignatureSchema } from '../../src/protocols/chain/simplex/votes.ts';
import { breakingChanges } from '../../tools/contracts/breaking-changes.ts';
import { frozenIn, nodeApiFile, peerApiFile, requestsOf, textIn } from '../../tools/contracts/descriptions.ts';
import { currentKinds, extendCatalogue, frozenVersions, latestOf } from '../../tools/contracts/event-catalogue.ts';
import { updatedFiles } from '../../tools/contracts/frozen-files.ts';
import { goFile, goStampOf } from '../../tools/contracts/go-client.ts';
import { additions, breaks, planted } from './planted-changes.ts';

const frozen = frozenIn(nodeApiFile);

it('the code breaks nothing that is frozen, and the frozen files, the Python client and the page of events are current', async () => {
  const { files, refusals } = await updatedFiles({});
  expect(refusals).toEqual([]);
  expect(Object.keys(files)).toHaveLength(5);
  expect(
    Object.keys(files).filter((file) => files[file] !== textIn(file)),
    'run `npm run freeze`',
  ).toEqual([]);
});

it('the Go client is generated from the current description', () => {
  expect(textIn(goFile).startsWith(goStampOf(frozen)), 'run `npm run freeze`').toBe(true);
});

describe('the comparison', () => {
  it.for(Object.entries(breaks))('refuses that %s', ([, [change, words]]) => {
    expect(breakingChanges(frozen, planted(change))).toContainEqual(expect.stringMatching(words));
  });

  it.for(Object.entries(additions))('lets %s be added', ([, change]) => {
    expect(breakingChanges(frozen, planted(change))).toEqual([]);
  });

  it('keeps a break of either API out of the files, and takes an addition into the description and the Python client', async () => {
    const peer = frozenIn(peerApiFile);
    delete peer.paths['/v1/proxy/set'];
    const refused = await updatedFiles({ descriptions: { [nodeApiFile]: frozen, [peerApiFile]: peer } });
    expect(refused).toEqual({ files: {}, refusals: ['POST /v1/proxy/set: it is gone'] });
    const { files } = await updatedFiles({ descriptions: { [nodeApiFile]: planted(additions['an optional input']!) } });
    expect(files[nodeApiFile]).toContain('"depth"');
    expect(Object.values(files).join('')).toContain(
      'def chain_block(self, *, height: int, depth: Optional[int] = None)',
    );
  });
});

describe('the description', () => {
  const requests = requestsOf(frozen);

  it('gives each published code its status and Retry-After', () => {
    const { responses } = frozen.paths['/v1/training']!['post']!;
    for (const [code, status] of Object.entries(refusalStatuses)) {
      const response = frozen.components.responses[responses[status]!.$ref!.split('/').at(-1)!];
      expect(response).toMatchObject({ 'x-code': code, headers: { 'Retry-After': {} } });
    }
  });

  it('takes the bytes that the node takes: by their length, and an amount only from 2^53 on', () => {
    const ofAnyLength = Array.from({ length: 99 }, (_, length) => new Uint8Array(length).fill(1));
    const aroundPowers = Array.from({ length: 256 }, (_, bits) => 1n << BigInt(bits))
      .flatMap((power) => [power - 1n, power])
      .map((amount) => fromHex(amount.toString(16).padStart(64, '0')));
    const values: ValueMap[] = [{}, ...[...ofAnyLength, ...aroundPowers].map((field) => ({ field }))];
    for (const field of [
      AmountSchema,
      ChainSignatureSchema,
      Schema.optionalKey(ChainSignatureSchema),
      Schema.Uint8Array,
    ]) {
      const input = Schema.Struct({ field });
      const [isDescribed, isTaken] = [
        new Ajv2020().compile(describeValues({ input }).schemas['input']!),
        Schema.is(input),
      ];
      expect(values.filter((value) => isDescribed(jsonOf(value)) !== isTaken(value))).toEqual([]);
    }
  });

  it('has the operations of the TypeScript client, and each other request is a method of it', () => {
    const namesOf = (some: typeof requests): string[] =>
      some.map(({ operationId }) => operationId!.replace(/^\w+\./u, ''));
    const [operations, others] = [
      requests.filter((one) => 'x-roles' in one),
      requests.filter((one) => !('x-roles' in one)),
    ];
    expect(namesOf(operations).sort()).toEqual(Object.keys(shippedOperations).sort());
    expect(namesOf(others).filter((name) => !(name in NodeClient.prototype))).toEqual([]);
  });
});

describe('events', () => {
  const [versions, kinds] = [frozenVersions(), currentKinds()];
  const ended = kinds.find(({ name }) => name === 'job-ended')!;
  const longer = { ...ended, schema: Schema.Struct({ ...ended.schema.fields, why: Schema.String }) };
  const changed = kinds.map((kind) => (kind === ended ? longer : kind));

  it('the golden value of every version follows its schema, and encodes to its golden bytes', () => {
    const ajv = new Ajv2020({ validateSchema: false, code: { optimize: false } });
    for (const {
      name,
      schema,
      golden: { data, bytes },
    } of versions) {
      expect(ajv.validate(schema, data), name).toBe(true);
      expect(toHex(encode(jsonToValue(JSON.stringify(data))!)), name).toBe(bytes);
    }
    for (const { name, schema } of kinds) {
      expect(Schema.is(schema)(jsonToValue(JSON.stringify(latestOf(versions, name)!.golden.data))), name).toBe(true);
    }
  });

  it('a changed schema is refused without a new version, and so is a removed event', async () => {
    expect((await extendCatalogue(versions, changed, [], 'c0ffee')).refusals).toEqual([
      expect.stringContaining('--new-version job-ended'),
    ]);
    const fewer = kinds.filter((kind) => kind !== ended);
    expect((await extendCatalogue(versions, fewer, [], 'c0ffee')).refusals).toEqual([
      'no protocol has a schema of the event job-ended',
    ]);
  });

  it('a new version leaves the earlier ones as they are', async () => {
    const added = { name: 'job-ended', version: latestOf(versions, 'job-ended')!.version + 1, since: 'c0ffee' };
    expect(await extendCatalogue(versions, changed, ['job-ended'], 'c0ffee')).toEqual({
      refusals: [],
      versions: [...versions, expect.objectContaining(added)],
    });
  });
});
